# Runs the targets lint, test, test-e2e and package for machines that cannot. scripts/setup/in-container builds and runs it.
ARG SDK_IMAGE=mcr.microsoft.com/dotnet/sdk:11.0
ARG DEBIAN_IMAGE=debian:12

FROM ${SDK_IMAGE} AS sdk

FROM ${DEBIAN_IMAGE}
COPY --from=sdk /usr/share/dotnet /usr/share/dotnet
RUN ln -sf /usr/share/dotnet/dotnet /usr/bin/dotnet \
    && apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl git libicu72 make \
    && git config --system safe.directory /src
ARG PACKAGE_GROUPS
COPY scripts/setup/install-packages /usr/local/bin/
RUN [ -z "$PACKAGE_GROUPS" ] || install-packages $PACKAGE_GROUPS
# containerd cannot keep snapshots on the container's overlay.
VOLUME /tmp
WORKDIR /src
