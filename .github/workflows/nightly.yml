# Runs the long suites, which "make check" leaves out.
name: Nightly
on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  simulate:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      # Fails if a price of the fixed seeds has risen, or if too many new seeds violate an invariant.
      # The new seeds follow from the time. The log shows them, and the stories of the violations.
      - run: make simulate SIMULATE="-for 1h -stories 20"

  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: make micromamba
      - run: chmod o+rx "$HOME" # for tests that drop the capabilities of root
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" make check

  suite-names:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - id: list
        run: make suite-names >>"$GITHUB_OUTPUT"

  # Each suite has a machine of its own, and a failure stops no other.
  suite:
    needs: suite-names
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.suite-names.outputs.suites) }}
        exclude:
          - suite: bonds # needs Debian
          - suite: kernels # needs Debian
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          fetch-depth: 0 # the tests of upgrades build earlier releases
          persist-credentials: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: make micromamba
      - run: chmod o+rx "$HOME" # for tests that drop the capabilities of root
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" make test-all "SUITE=$SUITE"
        env:
          SUITE: ${{ matrix.suite }}

  conformance:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: make micromamba
      - run: chmod o+rx "$HOME" # for tests that drop the capabilities of root
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" make conformance
