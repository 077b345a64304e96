---
# Calls the jobs of .ci/run, which install their own tools.
# actionlint accepts this file, but it has not run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    name: ${{ matrix.job }}
    strategy:
      fail-fast: false
      matrix:
        job: [quick, engine, cluster, deploy]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The jobs need root on Debian, and make namespaces, mounts and machines. The init reaps killed nodes.
    # /tmp is a volume because podman can't put its overlays on the container's own.
    container:
      image: debian:12
      options: --privileged --init --volume /tmp
    env:
      LANG: C.UTF-8
    steps:
      - name: Prepare the container
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
          # Ubuntu's kernel would deny the sandbox its user namespaces.
          sysctl --write kernel.apparmor_restrict_unprivileged_userns=0
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0  # tests run the code of earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run ${{ matrix.job }}
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: reports-${{ matrix.job }}
          path: build/reports
