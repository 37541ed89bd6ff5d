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
  sweep:
    runs-on: ubuntu-latest
    timeout-minutes: 350 # a hosted job may take six hours
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-go@v7
      with:
        go-version-file: go.mod
    - name: Sweep seeds that no earlier night has used
      run: |
        first=$((GITHUB_RUN_NUMBER * 1000000000))
        go run ./sim sweep stress -seeds "$first-$((first + 99999999))" -budget 5h -q -junit report.xml
    - uses: actions/upload-artifact@v7
      if: failure()
      with:
        name: failures
        path: |
          results
          report.xml
