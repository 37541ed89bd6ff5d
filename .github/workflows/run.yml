name: run
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-latest
    container: golang:1.27-bookworm # as root on Debian, the script installs the tools that it needs
    timeout-minutes: 30
    steps:
    - uses: actions/checkout@v7
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - run: bash .ci/run
