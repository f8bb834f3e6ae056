name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The reference implementation beside the specification: random search, jqwik properties and counterexamples.
  implementation:
    name: verify the implementation
    runs-on: ubuntu-24.04
    container:
      image: debian:12
    timeout-minutes: 90
    steps:
      # Without git, actions/checkout leaves no .git. The workspace has another owner than the container's user.
      - &git
        name: Install git
        run: |
          apt-get update -qq
          apt-get install -qq -y --no-install-recommends git ca-certificates
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v7
      - uses: ./.github/actions/java
      - run: .ci/run implementation
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: counterexamples
          path: |
            target/pagetwin
            checker/jqwik/target/pagetwin

  # Tools are fetched from the Debian mirror in apt's sources, and bubblewrap needs namespaces.
  tests:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged
    timeout-minutes: 90
    steps:
      - *git
      - uses: actions/checkout@v7
      - uses: ./.github/actions/java
      - run: .ci/run tests

  # The Checker Framework, format, style, javadoc and dependencies; and Spark, which only a profile builds.
  static:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
    timeout-minutes: 90
    steps:
      - *git
      - uses: actions/checkout@v7
      - uses: ./.github/actions/java
      - run: .ci/run static

  # The first program without checker/linux. Then a planted and a harmless patch under QEMU, each compared with its
  # base.
  kernel:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged
    timeout-minutes: 90
    steps:
      - *git
      - uses: actions/checkout@v7
      - uses: ./.github/actions/java
      # A fork's pull request can read this cache. The other directories hold failures of released kernels, and the
      # indexes of searches.
      - uses: actions/cache@v6
        with:
          path: |
            ~/.cache/pagetwin/kernel/qemu
            ~/.cache/pagetwin/kernel/cross
            ~/.cache/pagetwin/kernel/bubblewrap
            ~/.cache/pagetwin/kernel/sources
            ~/.cache/pagetwin/kernel/ci-tree
            ~/.cache/pagetwin/kernel/builds/workspaces
          key: kernel-objects-${{ hashFiles('checker/linux/qemu/src/main/resources/**') }}
      - run: .ci/run kernel

  # The libraries and the modules that they need. This job has not run yet: we have had neither system.
  core:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/java
      - run: mvn -B -ntp '-P!full' -DexcludedGroups=nightly,qemu,tree,browser -pl checker/jqwik,checker/linux/jqwik -am verify
        shell: bash

  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged
    timeout-minutes: 360
    steps:
      - *git
      - uses: actions/checkout@v7
      - uses: ./.github/actions/java
      - uses: gradle/actions/setup-gradle@v6
        with:
          gradle-version: 9.9.2
          # The default provider is proprietary, with terms of its own.
          cache-provider: basic
      - run: .ci/nightly
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: nightly-counterexamples
          path: target/pagetwin
