name: deep
on:
  schedule:
  - cron: "17 3 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  deep:
    runs-on: ubuntu-latest
    container: golang:1.26-bookworm # as root on Debian, the script installs the tools that it needs
    timeout-minutes: 120
    steps:
    - uses: actions/checkout@v7
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - run: bash .ci/deep
