# SPDX-License-Identifier: Apache-2.0
name: toolchain
description: Installs the compilers and runtimes that Debian has too old.
runs:
  using: composite
  steps:
    - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates libc6-dev
      shell: bash
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-root-path: /opt/mamba
        environment-name: tools
        create-args: gcc_impl_linux-64=16 cmake=4.4 nodejs=26 go=1.27 openjdk=25 maven python=3.15
        init-shell: none
    - name: Put the tools on the PATH, and let gcc use Debian's headers and libraries
      shell: bash
      run: |
        tools=/opt/mamba/envs/tools
        for name in cmake cpack ctest node npm npx go gofmt jar java javac mvn python3; do
          ln -s "$tools/bin/$name" /usr/local/bin
        done
        rm "$tools"/lib/gcc/*/*/specs # it would make each program look for libraries in that folder
        printf '#!/bin/sh\nexec %s --sysroot=/ -idirafter %s -B%s "$@"\n' "$tools/bin/x86_64-conda-linux-gnu-gcc" \
          /usr/include/x86_64-linux-gnu /usr/lib/x86_64-linux-gnu >/usr/local/bin/gcc
        chmod +x /usr/local/bin/gcc
        ln -s gcc /usr/local/bin/cc
