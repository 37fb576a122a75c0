# Tests every push. A tag vX.Y.Z is released only if every job has passed.
name: ci
on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  # All tests, and the pull tests once more on the long-term release of containerd.
  test:
    strategy:
      fail-fast: false
      matrix:
        containerd: [debian, 2.3.4]
    runs-on: ubuntu-24.04
    # The tests install packages of Debian 12, for which .NET has no image, and run containerd in network namespaces.
    container:
      image: debian:12
      options: --privileged --cgroupns=host
      volumes:
      - /tmp # containerd cannot keep snapshots on the container's overlayfs
    timeout-minutes: 90
    steps:
    - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl git libicu72 make
    - uses: actions/checkout@v5
      with:
        fetch-depth: 0 # the upgrade tests build earlier releases from their commits
    - uses: actions/setup-dotnet@v5
      with:
        dotnet-version: 10.0.x
    - uses: azure/setup-kubectl@v4
    - uses: mamba-org/setup-micromamba@v2 # setup fetches Kubernetes, Helm and other clients by it
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - name: All tests
      if: matrix.containerd == 'debian'
      # Without the runner's engine the tests start their own, which can mount this container's files into the stand-in for k3s.
      run: umount /var/run/docker.sock && .ci/run test-all
    - name: Pull tests on containerd's official release
      if: matrix.containerd != 'debian'
      env:
        VERSION: ${{ matrix.containerd }}
        PEILI_CONTAINERD: /opt/containerd/bin
      run: |
        archive=containerd-$VERSION-linux-amd64.tar.gz
        url=https://github.com/containerd/containerd/releases/download/v$VERSION/$archive
        mkdir -p /opt/containerd
        cd /opt/containerd
        curl --fail --silent --show-error --location --retry 3 --remote-name-all "$url" "$url.sha256sum"
        sha256sum --check "$archive.sha256sum"
        tar --extract --file "$archive"
        cd "$GITHUB_WORKSPACE"
        make setup native
        pulls=artifacts/dotnet/bin/Peili.Pulls.Tests/release/Peili.Pulls.Tests
        "$pulls" -class '*2_1' -failSkips
        "$pulls" -namespace Peili.Pulls.Tests.Outages -failSkips

  k3s:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
    - uses: actions/checkout@v5
    - uses: actions/setup-dotnet@v5
      with:
        dotnet-version: 10.0.x
    - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends clang lld zlib1g-dev
    - name: Pull the images of k3s and the registry
      shell: bash
      run: grep --only-matching 'docker\.io/[^"]*' tests/Peili.Demo.K3s/K3sImages.cs | xargs --max-args=1 docker pull
    - run: make programs
    - run: dotnet run --project tests/Peili.K3s.Tests --configuration Release -- -failSkips

  demo:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
    - uses: actions/checkout@v5
    - run: make demo ARGS=--docker

  release:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: [test, k3s, demo]
    uses: ./.github/workflows/release.yaml
    permissions:
      contents: write
      packages: write
      id-token: write
