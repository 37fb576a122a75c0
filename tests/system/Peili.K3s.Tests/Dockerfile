# The k3s tests, and the images of agent and operator that they install: `make test-k3s` builds and runs them.
# They do not share the demo's Dockerfile, because Docker without BuildKit would also build the demo's stages.
ARG SDK_IMAGE=mcr.microsoft.com/dotnet/sdk:11.0
ARG RUNTIME_IMAGE=mcr.microsoft.com/dotnet/aspnet:11.0

FROM ${SDK_IMAGE} AS build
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
RUN scripts/build/build-managed Peili.K3s.Tests

FROM ${RUNTIME_IMAGE} AS runtime
ENV DOTNET_EnableDiagnostics=0

FROM runtime AS agent
COPY --from=build /src/artifacts/dotnet/bin/Peili.NodeAgent/release /usr/local/bin
ENTRYPOINT ["/usr/local/bin/peili-agent"]

FROM runtime AS operator
COPY --from=build /src/artifacts/dotnet/bin/Peili.Operator/release /usr/local/bin
USER 65532
ENTRYPOINT ["/usr/local/bin/peili-operator"]

FROM runtime AS k3s-tests
COPY --from=build /src/Operator.sln /src/
COPY --from=build /src/artifacts/dotnet/bin/Peili.Kubectl/release /src/artifacts/bin
COPY --from=build /src/artifacts/dotnet/bin/Peili.K3s.Tests/release /src/tests
ENV PEILI_K3S=real
# The other classes test the harness, with programs that this image lacks.
ENTRYPOINT ["/src/tests/Peili.K3s.Tests", "-noLogo", "-failSkips", "-class", "Peili.K3s.Tests.K3sTests"]
