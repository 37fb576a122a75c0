# Both parts of the demo, and the images of agent and operator: scripts/demo/demo-docker builds and runs them. They are compiled for .NET;
# native programs, as releases have them, would take minutes more.
ARG SDK_IMAGE=mcr.microsoft.com/dotnet/sdk:11.0
ARG RUNTIME_IMAGE=mcr.microsoft.com/dotnet/aspnet:11.0
ARG DEBIAN_IMAGE=debian:12

FROM ${SDK_IMAGE} AS build-agent
ENV DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
WORKDIR /src
COPY Directory.Build.props Directory.Packages.props Operator.sln global.json ./
COPY config config
COPY crds crds
COPY kubectl-peili kubectl-peili
COPY libraries libraries
COPY node-agent node-agent
COPY operator operator
COPY tests tests
COPY scripts/build scripts/build
RUN scripts/build/build-managed Peili.Demo

FROM ${RUNTIME_IMAGE} AS runtime
ENV DOTNET_EnableDiagnostics=0

# Part 1 needs no k3s: three nodes with Debian's containerd, in namespaces of one container.
# It stands before the rest, because Docker without BuildKit builds every stage above its target.
FROM ${DEBIAN_IMAGE} AS nodes
COPY --from=runtime /usr/share/dotnet /usr/share/dotnet
COPY scripts /src/scripts
RUN ln -s /usr/share/dotnet/dotnet /usr/bin/dotnet && /src/scripts/setup/install-packages nodes
COPY --from=build-agent /src/Operator.sln /src/
COPY --from=build-agent /src/artifacts/dotnet/bin/Peili.NodeAgent/release /src/agent
COPY --from=build-agent /src/artifacts/dotnet/bin/Peili.Demo/release /src/demo
ENV PEILI_AGENT=/src/agent/peili-agent
# containerd cannot keep snapshots on the container's overlay.
VOLUME /tmp
ENTRYPOINT ["/src/demo/Peili.Demo", "agent"]

FROM build-agent AS build
RUN scripts/build/build-managed Peili.Demo.K3s

FROM runtime AS agent
COPY --from=build /src/artifacts/dotnet/bin/Peili.NodeAgent/release /usr/local/bin
ENTRYPOINT ["/usr/local/bin/peili-agent"]

FROM runtime AS operator
COPY --from=build /src/artifacts/dotnet/bin/Peili.Operator/release /usr/local/bin
USER 65532
ENTRYPOINT ["/usr/local/bin/peili-operator"]

FROM runtime AS demo
COPY --from=build /src/Operator.sln /src/
COPY --from=build /src/artifacts/dotnet/bin/Peili.Kubectl/release /src/artifacts/bin
COPY --from=build /src/artifacts/dotnet/bin/Peili.Demo.K3s/release /src/demo
ENTRYPOINT ["/src/demo/Peili.Demo.K3s"]
