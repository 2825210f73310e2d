name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  verify:
    # A change runs the first part. The weekly run, and one that is started by hand, run all.
    strategy:
      fail-fast: false
      matrix:
        part: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '["change"]'
          || '["change", "turn-1", "turn-2", "turn-3", "turn-4", "turn-5", "turn-6", "turn-7", "turn-8",
          "turn-9", "turn-10", "turn-11", "turn-12", "repeats", "kills", "measures", "platforms"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # .ci/run installs Debian's packages, as root. The init process reaps what the kill tests leave.
    container:
      image: debian:12
      options: --init --shm-size=1g
    env:
      LANG: C.UTF-8
    steps:
      - name: Install the tools
        run: |
          apt-get update
          apt-get install -y --no-install-recommends \
            bzip2 ca-certificates curl git libc6-dev procps unzip
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4.2.2
        with:
          fetch-depth: 0 # tests build the old releases from their commits
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2.0.5
        with:
          environment-name: ci
          create-args: openjdk=25 python=3.14 nodejs=26 gxx=16
      - run: |
          ./mvnw --version
          PATH=$(echo ~/.m2/wrapper/dists/*/*/bin):$PATH .ci/run --all ${{ matrix.part }}
        shell: bash -el {0}
