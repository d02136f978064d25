# Two images with only static binaries: docker build --target controller . and docker build --target speaker .
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=devel
ARG COMMIT=unknown
RUN CGO_ENABLED=0 go build -trimpath -buildvcs=false -o / \
    -ldflags "-s -w -X github.com/herald-lb/herald/internal/process/version.Version=${VERSION} \
    -X github.com/herald-lb/herald/internal/process/version.Commit=${COMMIT}" \
    ./controller ./speaker ./cmd/herald-filter

FROM scratch AS controller
ARG VERSION=devel
ARG COMMIT=unknown
LABEL org.opencontainers.image.version=${VERSION} org.opencontainers.image.revision=${COMMIT}
COPY --from=build /controller /controller
USER 65534:65534
ENTRYPOINT ["/controller"]

# The speaker runs as root, because container runtimes do not give NET_RAW to other users. The manifest drops all other capabilities.
FROM scratch AS speaker
ARG VERSION=devel
ARG COMMIT=unknown
LABEL org.opencontainers.image.version=${VERSION} org.opencontainers.image.revision=${COMMIT}
COPY --from=build /speaker /herald-filter /
USER 0:0
ENTRYPOINT ["/speaker"]
