# A private repository has 2,000 free minutes a month, in which a minute on macOS counts as 10 and one on
# Windows as 2. It therefore runs only on Sundays, with a short sweep. If .ci/deep takes two hours, that is
# at most 5 x (120 + 15 + 200 + 30) minutes.
name: deep
on:
  schedule:
  - cron: "17 3 * * 0"
  - cron: "17 3 * * 1-6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  deep:
    if: github.event.repository.visibility == 'public' || github.event.schedule != '17 3 * * 1-6'
    runs-on: ubuntu-latest
    container: golang:1.27-bookworm # as root on Debian, the script installs the tools that it needs
    timeout-minutes: 300
    steps:
    - uses: actions/checkout@v7
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - run: bash .ci/deep
  sweep:
    if: github.event.repository.visibility == 'public' || github.event.schedule != '17 3 * * 1-6'
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event.repository.visibility == 'public' && 350 || 15 }} # a hosted job may take six hours
    env:
      BUDGET: ${{ github.event.repository.visibility == 'public' && '5h' || '10m' }}
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-go@v7
      with:
        go-version-file: go.mod
    - name: Sweep seeds that no earlier night has used
      run: |
        first=$((GITHUB_RUN_NUMBER * 1000000000))
        go run ./sim sweep stress -seeds "$first-$((first + 99999999))" -budget "$BUDGET" -q -junit report.xml
    - uses: actions/upload-artifact@v7
      if: failure()
      with:
        name: failures
        path: |
          results
          report.xml
  macos:
    if: github.event.repository.visibility == 'public' || github.event.schedule != '17 3 * * 1-6'
    runs-on: macos-latest
    timeout-minutes: 20
    defaults:
      run:
        working-directory: with space
    steps:
    - uses: actions/checkout@v7
      with:
        path: with space
    - uses: actions/setup-go@v7
      with:
        go-version-file: with space/go.mod
        cache-dependency-path: with space/go.sum
    - run: go test ./...
  windows:
    if: github.event.repository.visibility == 'public' || github.event.schedule != '17 3 * * 1-6'
    runs-on: windows-latest
    timeout-minutes: 15
    defaults:
      run:
        working-directory: with space
    steps:
    - uses: actions/checkout@v7
      with:
        path: with space
    - uses: actions/setup-go@v7
      with:
        go-version-file: with space/go.mod
        cache-dependency-path: with space/go.sum
    - run: go test ./raft ./kv --rapid.seed=1
    - run: go build -o sim.exe ./sim
    - run: bash .ci/readme "$PWD/sim.exe"
      shell: bash
