# Pestle's images. Each holds the static programs /pestle and /pestled, and no shell.
#
#   target              contents
#   prebuilt            the broker and every other command, from programs that you built
#   source              the same, compiled in a container (the default)
#   prebuilt-workload   adds the Antithesis test template; see docs/guides/other-tools.md
#   source-workload
#
# With Go on this machine (this needs no registry):
#   CGO_ENABLED=0 GOOS=linux GOARCH=amd64 go build -o bin/pestle-linux-amd64 ./cmd/pestle
#   CGO_ENABLED=0 GOOS=linux GOARCH=amd64 go build -o bin/linux-amd64/ ./cmd/pestled   # optional
#   docker build --target prebuilt -t pestle:dev .
#
# Without Go:
#   docker build --target source -t pestle:dev .
#
# .ci/release writes the prebuilt image without a Docker engine, and .ci/check-release
# compares it with the one built here.

ARG GO_IMAGE=golang:1.27-alpine

# Builders without BuildKit run every stage before the requested one. So the prebuilt
# stages come first, and need no registry. To compile with such a builder, add
# --build-arg IMAGE_TARGET=source, which gives them a placeholder for the program.
FROM scratch AS programs
# BuildKit sets TARGETARCH from --platform, unless this line gives it a default.
# Other builders need --build-arg TARGETARCH=arm64 for anything but amd64.
ARG TARGETARCH
COPY LICENSE /source/bin/pestle-linux-${TARGETARCH:-amd64}
# A wildcard makes a file optional, if another file is copied with it.
COPY LICENSE bin*/pestle-linux-${TARGETARCH:-amd64} /prebuilt/bin/

FROM scratch AS prebuilt
ARG TARGETARCH
ARG IMAGE_TARGET=prebuilt
COPY --chown=65532:65532 compose/image/data/ /data/
COPY --chown=65532:65532 compose/image/data/ /tmp/
COPY --from=programs /${IMAGE_TARGET}/bin/pestle-linux-${TARGETARCH:-amd64} /pestle
COPY LICENSE bin*/linux-${TARGETARCH:-amd64}/pestled /
USER 65532:65532
VOLUME /data
# Published ports do not reach a container's loopback.
ENV PESTLE_DEFAULT_HOST=0.0.0.0
EXPOSE 4150 4151 4160
ENTRYPOINT ["/pestle"]
CMD ["broker", "--data-path=/data"]

# Antithesis runs test commands in every container that has the template, so the
# brokers' image must not have it.
FROM prebuilt AS prebuilt-workload
COPY compose/image/opt/ /opt/
COPY --chown=65532:65532 compose/image/data/ /run/pestle/
CMD ["antithesis", "setup"]

FROM ${GO_IMAGE} AS build
# go.mod may need a later patch release of Go than a cached image has.
ENV GOTOOLCHAIN=auto
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
# The build context has no .git: --build-arg COMMIT=$(git rev-parse HEAD) names the commit.
ARG COMMIT
RUN CGO_ENABLED=0 go build -trimpath -ldflags "-X pestle/internal/buildinfo.stampedCommit=$COMMIT" -o /out/ ./cmd/pestle ./cmd/pestled

FROM scratch AS compiled
COPY --chown=65532:65532 compose/image/data/ /data/
COPY --chown=65532:65532 compose/image/data/ /tmp/
COPY --from=build /out/pestle /out/pestled /src/LICENSE /
USER 65532:65532
VOLUME /data
# Published ports do not reach a container's loopback.
ENV PESTLE_DEFAULT_HOST=0.0.0.0
EXPOSE 4150 4151 4160
ENTRYPOINT ["/pestle"]
CMD ["broker", "--data-path=/data"]

FROM compiled AS source-workload
COPY compose/image/opt/ /opt/
COPY --chown=65532:65532 compose/image/data/ /run/pestle/
CMD ["antithesis", "setup"]

FROM compiled AS source
