# The tests that take too long for every change. docs/contributing/testing.md describes them.
name: scheduled

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash # with pipefail, so that tee hides no failure

jobs:
  seeds:
    name: seeds (${{ matrix.name }})
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: random, target: simulate, faults: 20000 }
          - { name: repeats, target: simulate-twice, seeds: 40 }
          - { name: failovers, target: simulate-failovers, faults: 1500 }
          - { name: impairments, target: simulate-impairments, faults: 1000 }
          - { name: cuts, target: simulate-cuts, seeds: 96 }
    env:
      FAULTS: ${{ matrix.faults }}
      SEEDS: ${{ matrix.seeds }}
      SEED: ${{ github.run_number }}00000 # a run needs fewer seeds than faults, so none repeats
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: make ${{ matrix.target }} 2>&1 | tee /tmp/holdline-sim-output.txt
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: simulation-${{ matrix.name }}
          path: |
            /tmp/holdline-sim-*
            bin/simulate/*.log

  histories:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: IDENTITY_SEEDS=200 go test ./fsm/internal/calls/tracks -run 'TestRandomHistories.*Gap'

  sites:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - name: Allow user namespaces, without which the tests are skipped
        run: |
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
          unshare --net --map-root-user true
      - run: make test-sites

  page:
    runs-on: ubuntu-latest
    timeout-minutes: 70
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - name: Find the browser, without which the tests are skipped
        run: command -v google-chrome
      - run: CHROMIUM=google-chrome make test-page

  packages:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: sudo apt-get update -q && sudo apt-get install -qy mmdebstrap debian-archive-keyring systemd-container
      - run: sudo env "PATH=$PATH" make test-packages
