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
      - uses: actions/checkout@v7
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
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/tools
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache
            ~/go/pkg/mod
          key: ${{ matrix.check }}-${{ hashFiles('**/go.sum', 'scripts/*') }}
      - run: sudo -E env "PATH=$PATH" "HOME=$HOME" .ci/run "$CHECK"
        env:
          CHECK: ${{ matrix.check }}
          AFTER_TEST: 1 # the job "test" runs the tests that test-all then omits
      - run: sudo chown -R "$USER" ~/.cache ~/go

  # A job may take six hours, which a slow runner could need for the evidence. So each step is a
  # job, except that the parts of the seeds share one. The two scores are no steps.
  list-evidence:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/tools
      - id: list
        shell: bash # with pipefail
        run: |
          steps=$(make -s evidence EVIDENCE="--new --list" | grep -oE '^[a-z][a-z0-9-]*' |
            sed 's/^seeds-[0-9]*$/seeds/' | uniq | jq -cnR '[inputs]')
          echo "steps=$steps" >>"$GITHUB_OUTPUT"

  evidence:
    needs: list-evidence
    name: evidence (${{ matrix.steps }})
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        steps: ${{ fromJSON(needs.list-evidence.outputs.steps) }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/tools
      - run: sudo -E env "PATH=$PATH" "HOME=$HOME" make evidence
        timeout-minutes: 340 # leaves time for the upload
        env:
          EVIDENCE: >-
            --new --only ${{ matrix.steps }} --work ${{ runner.temp }}/evidence
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: evidence-${{ strategy.job-index }}
          path: |
            docs/evidence.md
            docs/records
            ${{ runner.temp }}/evidence/*/*.out
            ${{ runner.temp }}/evidence/*/*.err
