# Pestle's images. Each holds the static programs /pestle and /pestled, and no shell.
#
#   target              contents
#   prebuilt            the broker and every other command, from programs that you built
#   source              the same, compiled in a container (the default)
#   prebuilt-workload   adds the Antithesis test template; see docs/guides/antithesis.md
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
# The prebuilt stages come first because builders without BuildKit run every
# stage before the requested one. .ci/release writes the prebuilt image without a
# Docker engine, and .ci/check-release compares it with the one built here.

FROM scratch AS prebuilt
# BuildKit sets TARGETARCH from --platform, unless this line gives it a default.
# Other builders need --build-arg TARGETARCH=arm64 for anything but amd64.
ARG TARGETARCH
COPY --chown=65532:65532 compose/image/data/ /data/
COPY --chown=65532:65532 compose/image/data/ /tmp/
COPY bin/pestle-linux-${TARGETARCH:-amd64} /pestle
# The wildcard makes pestled optional.
COPY LICENSE bin/linux-${TARGETARCH:-amd64}*/pestled /
USER 65532:65532
VOLUME /data
EXPOSE 4150 4151 4160
ENTRYPOINT ["/pestle"]
CMD ["broker", "--data-path=/data"]

# Antithesis runs test commands in every container that has the template, so the
# brokers' image must not have it.
FROM prebuilt AS prebuilt-workload
COPY compose/image/opt/ /opt/
COPY --chown=65532:65532 compose/image/data/ /run/pestle/
CMD ["antithesis", "setup"]

FROM golang:1.26-alpine AS build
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
EXPOSE 4150 4151 4160
ENTRYPOINT ["/pestle"]
CMD ["broker", "--data-path=/data"]

FROM compiled AS source-workload
COPY compose/image/opt/ /opt/
COPY --chown=65532:65532 compose/image/data/ /run/pestle/
CMD ["antithesis", "setup"]

FROM compiled AS source
