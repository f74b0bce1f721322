# The platforms that .ci/run does not cover.
name: Platforms

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ubuntu:
    name: Everything on Ubuntu 24.04, ${{ matrix.runner }}
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container: swift:6.3-noble
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: .ci/setup --tests
      - run: .ci/run build
      - run: .ci/run tests

  oldest:
    name: The library on Ubuntu 22.04
    runs-on: ubuntu-24.04
    container: swift:6.3-jammy
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update && apt-get install --yes pkg-config libuv1-dev libssl-dev liblz4-dev
      - run: swift run --disable-default-traits Embedded
      - run: swift run --disable-default-traits VirtualCluster

  macos:
    name: The library on macOS
    runs-on: macos-26
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: maxim-lobanov/setup-xcode@v1
        with:
          xcode-version: latest-stable
      - run: brew install pkgconf libuv openssl@3 lz4
      - run: swift run Embedded
      - run: swift run VirtualCluster
