name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

# The checks run as root, because some mount file systems or make network namespaces. They need
# the whole history, because some build released commits.
jobs:
  list:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    outputs:
      checks: ${{ steps.list.outputs.checks }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "checks=$(make -s checks | jq -cR 'split(" ")')" >>"$GITHUB_OUTPUT"

  check:
    needs: list
    name: ${{ matrix.check }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        check: ${{ fromJSON(needs.list.outputs.checks) }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: ./.github/actions/tools
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache
            ~/go/pkg/mod
          key: ${{ matrix.check }}-${{ hashFiles('**/go.sum', 'scripts/*') }}
      - run: sudo -E env "PATH=$PATH" "HOME=$HOME" .ci/run "$CHECK"
        env:
          CHECK: ${{ matrix.check }}
      - run: sudo chown -R "$USER" ~/.cache ~/go

  evidence:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    name: evidence (${{ matrix.steps }})
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        steps:
          - seeds,double-faults,mutants-a
          - chaos,release,package,cluster,image,engine,kubernetes,rebalance,tiered,kafka-backup
          - compatibility,scoreboard
          - bench
          - mutants-b
          - mutants-c
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: ./.github/actions/tools
      - run: sudo -E env "PATH=$PATH" "HOME=$HOME" make evidence
        timeout-minutes: 340 # leaves time for the upload
        env:
          EVIDENCE: >-
            --new --only ${{ matrix.steps }} --work ${{ runner.temp }}/evidence
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: evidence-${{ strategy.job-index }}
          path: |
            docs/evidence.md
            docs/records
            ${{ runner.temp }}/evidence/*/*.out
            ${{ runner.temp }}/evidence/*/*.err
