name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    name: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 'Gate' || 'All suites' }} on Debian
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: debian:12
      # The tests create network namespaces and mounts, and leave orphaned processes to be reaped.
      options: --privileged --init
    steps:
      - name: Install what the checkout, the SDK and the release need
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates curl git libicu72 procps zip
          git config --global --add safe.directory '*'
      - uses: actions/checkout@v4
        with:
          # The rolling upgrade builds the last release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 26.15.1
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-version: 2.9.0-0
          init-shell: none
      - run: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && '.ci/run' || '.ci/full' }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: |
            artifacts/*.log
            artifacts/test-results

  default-tier:
    name: Default tier on ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet test ActorBroker.sln
      - name: Published programs and an embedded cluster
        if: ${{ !cancelled() }}
        shell: pwsh
        run: |
          $PSNativeCommandUseErrorActionPreference = $true
          dotnet publish src/ActorBroker.Cli
          dotnet publish src/ActorBroker.Node --output artifacts/cli
          dotnet run --project tests/ActorBroker.Platform -- artifacts/cli
