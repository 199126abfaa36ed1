# SPDX-License-Identifier: Apache-2.0
# A Tidemark cluster in one container: see docs/start/install.md.
# /opt/tidemark runs in any image that copies it: see docs/guides/containers.md.
FROM debian:12-slim AS build
WORKDIR /source
COPY .ci/packages.sh .ci/
RUN bash -c '. .ci/packages.sh && install_missing /tmp/packages.log "${build_packages[@]}" "${deb_packages[@]}" \
    "${portable_packages[@]}" "${postgresql_packages[@]}" musl-tools \
    && mkdir /opt/tools && install_toolchain /opt/tools'
ENV CC=clang-22 PATH=/opt/tools/cmake/bin:$PATH
COPY . .
RUN cmake --preset portable && cmake --build build/portable --target package \
    && mkdir /opt/tidemark && tar -xf build/portable/tidemark-*.tar.gz --strip-components=1 -C /opt/tidemark \
    && chaos/package/standalone.sh /opt/tidemark
# The same objects, linked with Debian's shared libraries.
RUN cmake --preset portable -DTIDEMARK_PORTABLE=OFF && cmake --build build/portable --target package

FROM debian:12-slim
COPY --from=build /opt/tidemark /opt/tidemark
COPY --from=build /source/build/portable/tidemark_*.deb /tmp/
RUN apt-get update \
    && apt-get install -y --no-install-recommends /tmp/tidemark_*.deb libpq5 \
    && apt-get clean \
    && rm -rf /tmp/tidemark_*.deb /var/lib/apt/lists/* \
    && useradd --uid 10001 --user-group --home-dir /data --no-create-home tidemark \
    && install -d -o tidemark -g tidemark /data
USER 10001:10001
WORKDIR /data
# Other containers must reach the ports. None asks for a password, so publish them as -p 127.0.0.1:8000:8000.
ENV TIDEMARK_UP_LISTEN=0.0.0.0 TIDEMARK_UP_CONTROL=0.0.0.0:8474
# The front door, the three default Regions, their endpoints with TIDEMARK_UP_ENDPOINT_PORT=8100, and the console.
EXPOSE 8000-8003 8100-8102 8474
HEALTHCHECK --interval=2s --timeout=10s --start-period=30s CMD ["tidemark", "health"]
ENTRYPOINT ["tidemark"]
CMD ["up"]
