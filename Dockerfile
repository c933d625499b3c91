# Builds Covey from source (docs/operate/install.md).
#
#   docker build -t covey .                           the container image
#   docker build --target files --output build/out .  the archive and the Python wheel
ARG BASE=docker.io/library/debian:13-slim

FROM ${BASE} AS build
WORKDIR /covey
COPY deploy/apt deploy/install-deps deploy/
RUN deploy/install-deps && deploy/install-deps --deb
COPY . .
RUN --mount=type=cache,target=/root/.cache/ccache deploy/build release node/covey
RUN deploy/package built

FROM build AS archive
RUN deploy/package archive

FROM scratch AS files
COPY --from=archive /covey/build/package/built/*.tar.gz /covey/build/package/built/*.whl /

FROM ${BASE}
RUN --mount=type=bind,from=build,source=/covey,target=/mnt /mnt/deploy/packaging/image-setup /mnt/build/package/built/covey_*.deb
USER covey
WORKDIR /data
VOLUME /data
EXPOSE 3900 3901 3901/udp 3902 3903 9000
ENTRYPOINT ["covey-entrypoint"]
CMD ["covey-start"]
