name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
  schedule:
    - cron: '17 */4 * * *'

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    # A tag gets all stages, and its packages are a build of their own.
    timeout-minutes: ${{ github.ref_type == 'tag' && 180 || 90 }}
    env:
      CCACHE_DIR: /cache/ccache
      XDG_CACHE_HOME: /cache
    container:
      # A tarball from a later release would not run on RHEL 9.
      image: debian:12
      # The tests make namespaces, mounts and interfaces.
      options: --privileged --init --shm-size 8g
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends git ca-certificates zstd bzip2
      - uses: mamba-org/setup-micromamba@v2
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none}
      - name: Make GCC 16 and CMake 4.4 the defaults, with Debian's headers and libraries
        run: |
          micromamba create -y -p /opt/gcc -c conda-forge gxx_impl_linux-64=16
          micromamba create -y -p /opt/cmake -c conda-forge cmake=4.4
          for name in cc gcc c++ g++; do
            printf '#!/bin/sh\nexec /opt/gcc/bin/x86_64-conda-linux-gnu-%s --sysroot=/ "$@"\n' $name >/usr/local/bin/$name
            chmod 755 /usr/local/bin/$name
          done
          ln -s /opt/cmake/bin/cmake /usr/local/bin
          # Programs get no run path into /opt/gcc, and the linker searches Debian's folders.
          specs=$(gcc -print-file-name=specs)
          { gcc -dumpspecs; printf '*multilib:\n.:../lib:x86_64-linux-gnu ;\n\n'; } >/tmp/specs && mv /tmp/specs "$specs"
          echo /opt/gcc/lib >/etc/ld.so.conf.d/00-gcc.conf && ldconfig
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --system safe.directory '*'
      - uses: actions/cache/restore@v4
        with: {path: /cache/ccache, key: 'compiler-${{ github.run_id }}', restore-keys: compiler-}
      - if: github.event_name != 'schedule' && github.ref_type != 'tag'
        run: .ci/run
      - if: github.ref_type == 'tag'
        run: scripts/test --all
      - if: github.event_name == 'schedule'
        uses: actions/cache/restore@v4
        with: {path: "/cache/fulmar/passes\n/cache/fulmar/tidy", key: 'passes-${{ github.run_id }}', restore-keys: passes-}
      - if: github.event_name == 'schedule'
        run: scripts/setup --checks --platforms && scripts/check next
      - if: always() && github.event_name == 'schedule'
        uses: actions/cache/save@v4
        with: {path: "/cache/fulmar/passes\n/cache/fulmar/tidy", key: 'passes-${{ github.run_id }}'}
      - if: always()
        uses: actions/cache/save@v4
        with: {path: /cache/ccache, key: 'compiler-${{ github.run_id }}'}
      - if: github.ref_type == 'tag'
        run: scripts/package --no-debian
      - if: github.ref_type == 'tag'
        uses: actions/upload-artifact@v4
        with:
          name: packages
          path: packages

  release:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - run: gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --verify-tag --notes ''
      - run: gh release upload "$GITHUB_REF_NAME" --clobber ./*.tar.gz ./*.whl ./*.jar ./*.pom
