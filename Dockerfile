# Images of agent and operator, from the programs, notices and base that `make programs` leaves in artifacts/bin:
#   docker build --target agent --tag registry.example/team/peili-agent .
#   docker build --target operator --tag registry.example/team/peili-operator .
# `make images` packs the same without Docker, and only those images are released.
# The base is made on Debian or Ubuntu. Elsewhere, name one with glibc and OpenSSL:
#   --build-arg BASE_IMAGE=mcr.microsoft.com/dotnet/runtime-deps:11.0
ARG BASE_IMAGE=debian-packages

FROM scratch AS debian-packages
ARG PROGRAMS=artifacts/bin
ADD ${PROGRAMS}/base.tar /

FROM ${BASE_IMAGE} AS base
ENV DOTNET_EnableDiagnostics=0

FROM base AS agent
ARG PROGRAMS=artifacts/bin
COPY ${PROGRAMS}/doc/peili-agent /usr/share/doc/peili-agent
COPY ${PROGRAMS}/peili-agent /usr/local/bin/peili-agent
# Reads containerd's content store and writes its certs.d.
USER 0
ENTRYPOINT ["/usr/local/bin/peili-agent"]

FROM base AS operator
ARG PROGRAMS=artifacts/bin
COPY ${PROGRAMS}/doc/peili-operator /usr/share/doc/peili-operator
COPY ${PROGRAMS}/peili-operator /usr/local/bin/peili-operator
USER 65532
ENTRYPOINT ["/usr/local/bin/peili-operator"]
