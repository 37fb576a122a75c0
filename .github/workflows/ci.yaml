# Pull requests and main get lint and the short tests first, and then the long ones. All tests run at night, and for a tag vX.Y.Z,
# which is released only if every job has passed.
name: ci
on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
  - cron: "23 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  short:
    runs-on: ubuntu-24.04
    # The tests install packages of Debian 12, for which .NET has no image, and run containerd in network namespaces.
    container:
      image: debian:12
      options: --privileged --cgroupns=host
      volumes:
      - /tmp # containerd cannot keep snapshots on the container's overlayfs
    timeout-minutes: 30
    outputs:
      all: ${{ github.ref_type == 'tag' || github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' }}
    steps:
    - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl git libicu72 make zstd
    - uses: actions/checkout@v7
      with:
        fetch-depth: 0 # the upgrade tests build the last release from its commit
    - uses: ./.github/actions/setup
    - run: .ci/run lint test
    - uses: actions/upload-artifact@v7
      if: ${{ failure() }}
      with:
        name: logs-short
        path: artifacts/test-logs

  long:
    needs: short
    if: needs.short.outputs.all == 'false'
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --cgroupns=host
      volumes:
      - /tmp # containerd cannot keep snapshots on the container's overlayfs
    timeout-minutes: 60
    steps:
    - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl git libicu72 make zstd
    - uses: actions/checkout@v7
      with:
        fetch-depth: 0 # the upgrade tests build the last release from its commit
    - uses: ./.github/actions/setup
    # Without the runner's engine the tests start their own, which can mount this container's files into the stand-in for k3s.
    - run: umount /var/run/docker.sock && .ci/run test-e2e SHARD=${{ matrix.shard }}/${{ strategy.job-total }}
    - uses: actions/upload-artifact@v7
      if: ${{ failure() }}
      with:
        name: logs-long-${{ matrix.shard }}
        path: artifacts/test-logs

  # All tests on Debian's containerd, and the pull tests once more on the containerd of EKS and Talos, and on its long-term and newest release.
  all:
    needs: short
    if: needs.short.outputs.all == 'true'
    strategy:
      fail-fast: false
      matrix:
        containerd: [debian, "2.2", "2.3", "2.4"] # https://containerd.io/releases/
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --cgroupns=host
      volumes:
      - /tmp # containerd cannot keep snapshots on the container's overlayfs
    timeout-minutes: 120
    steps:
    - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl git libicu72 make zstd
    - uses: actions/checkout@v7
      with:
        fetch-depth: 0 # the upgrade tests build the last release from its commit
    - uses: ./.github/actions/setup
    - name: All tests, with the walk on kubeadm and minikube
      if: matrix.containerd == 'debian'
      run: umount /var/run/docker.sock && .ci/run test-all
    - name: Fetch the newest official release of containerd ${{ matrix.containerd }}
      if: matrix.containerd != 'debian'
      shell: bash
      env:
        LINE: ${{ matrix.containerd }}
      run: |
        repository=https://github.com/containerd/containerd
        version=$(git ls-remote --tags --refs "$repository" "v$LINE.*" | sed 's#.*/v##; /-/d' | sort --version-sort | tail -n 1)
        archive=containerd-${version:?containerd has no release $LINE}-linux-amd64.tar.gz
        url=$repository/releases/download/v$version/$archive
        mkdir -p /opt/containerd
        cd /opt/containerd
        curl --fail --silent --show-error --location --retry 3 --remote-name-all "$url" "$url.sha256sum"
        sha256sum --check "$archive.sha256sum"
        tar --extract --file "$archive"
        bin/containerd --version
    - name: Pull tests on that release
      if: matrix.containerd != 'debian'
      env:
        PEILI_CONTAINERD: /opt/containerd/bin # replaces containerd 2.1
        ONLY: pulls.tests+2.1,pulls.tests+outages,pulls.tests+rest,pulls.tests+once
      run: .ci/run test-e2e
    - uses: actions/upload-artifact@v7
      if: ${{ !cancelled() }}
      with:
        name: logs-all-${{ matrix.containerd }}
        path: artifacts/test-logs

  # The walk on clusters whose images only the internet has.
  walk:
    needs: short
    if: needs.short.outputs.all == 'true'
    strategy:
      fail-fast: false
      matrix:
        cluster: [k3s, kind]
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-dotnet@v6
      with:
        dotnet-version: 11.0.x
    - uses: mamba-org/setup-micromamba@v3
    - name: Install kind
      if: matrix.cluster == 'kind'
      run: |
        program=kind-linux-$(dpkg --print-architecture)
        url=https://github.com/kubernetes-sigs/kind/releases/download/v0.32.0/$program
        cd "$RUNNER_TEMP"
        curl --fail --silent --show-error --location --retry 3 --remote-name-all "$url" "$url.sha256sum"
        sha256sum --check "$program.sha256sum"
        sudo install "$program" /usr/local/bin/kind
    - run: .ci/run test-all
      env:
        ONLY: walk
        PEILI_WALK: ${{ matrix.cluster }}
    - uses: actions/upload-artifact@v7
      if: ${{ !cancelled() }}
      with:
        name: logs-walk-${{ matrix.cluster }}-${{ matrix.runner }}
        path: artifacts/test-logs

  k3s:
    needs: short
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
    - uses: actions/checkout@v7
    - run: make test-k3s

  demo:
    needs: short
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
    - uses: actions/checkout@v7
    - run: make demo ARGS=--docker

  release:
    if: github.event_name == 'push' && github.ref_type == 'tag'
    needs: [all, walk, k3s, demo]
    uses: ./.github/workflows/release.yaml
    permissions:
      contents: write
      packages: write
      id-token: write
