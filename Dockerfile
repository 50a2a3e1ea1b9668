# An image for all processes of vedette: brokers, dashboards and agents.
#
#   npm run package                 makes the archive that this unpacks
#   docker build -t vedette .
FROM debian:bookworm-slim AS base
# `vedette prometheus serve` keeps the user of the Prometheus that it replaces, so any user can make its folder in /var/lib/vedette.
# With the capability only permitted, ping still starts in a container that has dropped it, and uses the sockets that Docker allows to everybody.
RUN apt-get update \
  && apt-get install -y --no-install-recommends ca-certificates iputils-ping libatomic1 libstdc++6 sqlite3 \
  && setcap cap_net_raw=p /usr/bin/ping \
  && rm -rf /var/lib/apt/lists/* \
  && groupadd --system --gid 999 vedette \
  && useradd --system --uid 999 --gid 999 --home-dir /data vedette \
  && install -d -m 700 -o vedette -g vedette /data \
  && install -d -m 1777 /var/lib/vedette

# Unpacks the newest archive for the processor of the image. A stage keeps the archives out of the image, and needs no BuildKit.
FROM base AS unpacked
COPY dist/archives /tmp/archives
RUN processor=$(dpkg --print-architecture | sed s/amd64/x64/) \
  && tar -xzf "$(ls -v /tmp/archives/vedette-*-linux-$processor.tar.gz | tail -n 1)" -C /opt

FROM base
COPY --from=unpacked /opt/vedette /opt/vedette
RUN ln -s /opt/vedette/bin/vedette /usr/local/bin/vedette
# Kubernetes can tell only from a number that the user is not root. Existing volumes belong to these ids, so they must not change.
USER 999:999
WORKDIR /data
VOLUME /data
ENTRYPOINT ["vedette"]
CMD ["--help"]
