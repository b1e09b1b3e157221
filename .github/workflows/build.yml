# Calls the scripts that a contributor calls. It publishes nothing: signing and uploading stay with the owner.
name: build

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The tests take their servers from Debian's archive, and need root and namespaces.
    container:
      image: debian:12
      options: --privileged --init --shm-size=6g
    steps:
      - name: Install the tools
        run: |
          apt-get update -q
          apt-get install -qy --no-install-recommends bzip2 ca-certificates curl gcc git iproute2 libc6-dev procps unzip
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The released versions are built from their commits.
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - run: .ci/run
        env:
          CI_BASE: ${{ github.event.pull_request.base.sha || github.ref_type == 'branch' && github.event.before || '' }}
      - if: github.ref_type == 'tag'
        run: ./release
      - if: github.ref_type == 'tag'
        uses: actions/upload-artifact@v6
        with:
          name: release
          path: target/release
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs
          path: |
            target/verify/**/*.log
            target/verify/summary*.txt
            target/release-logs
