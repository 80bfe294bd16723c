# The conda recipe, for rattler-build. See packaging/README.md.
context:
  # "None" builds without optimisation, which is faster.
  build_type: ${{ env.get("SKERRY_BUILD_TYPE", default="Release") }}

package:
  name: skerry
  version: 0.4.0

source:
  path: ../..

build:
  skip: not linux
  script:
    # The build does not inherit the variable that names the CA of a proxy.
    - export NODE_EXTRA_CA_CERTS='${{ env.get("NODE_EXTRA_CA_CERTS", default="") }}'
    - (cd web && npm ci --no-audit --no-fund && npm run build)
    - >-
      cmake -B build/conda -G Ninja -DCMAKE_BUILD_TYPE=${{ build_type }} -DCMAKE_CXX_COMPILER=g++
      -DCMAKE_PREFIX_PATH="$PREFIX" -DCMAKE_INSTALL_PREFIX="$PREFIX" -DCMAKE_INSTALL_LIBDIR=lib
      -DCMAKE_INSTALL_RPATH="$PREFIX/lib" -DSKERRY_BUILD_TESTS=OFF -DSKERRY_BUILD_EXAMPLES=OFF -DSKERRY_UNITY_BUILD=ON
    - ninja -C build/conda -j "$CPU_COUNT" skerry_installable
    - cmake --install build/conda

requirements:
  build:
    - cmake >=4.4
    - gxx 16.*
    - ninja
    - nodejs 26.*
    - pkg-config
    - sysroot_linux-64 2.28.*
  # The versions of packaging/toolchain/build.txt.
  host:
    - brotli 1.2.*
    - cli11 2.7.*
    - fmt 12.1.*
    - libabseil 20260526.0.*
    - libboost-devel 1.91.*
    - libpq 18.6.*
    - libprotobuf 7.35.*
    - librdkafka 2.14.*
    - libsqlite 3.54.*
    - libxcrypt 4.4.*
    - lz4-c 1.10.*
    - openssl 3.6.*
    - prometheus-cpp 1.3.*
    - re2 2025.11.*
    - simdjson 4.6.*
    - snappy 1.2.*
    - yaml-cpp 0.8.*
    - zlib 1.3.*
    - zstd 1.5.*
    - jemalloc
    - tomlplusplus
  # Each library above adds itself to this list. These packages have the headers and package files of some.
  run:
    - brotli
    - cli11
    - libboost-devel
    - re2
    - zlib
    - __glibc >=2.28
    - libstdcxx >=16
    - pkg-config

tests:
  - requirements:
      run: [cmake >=4.4, gxx 16.*, ninja, sysroot_linux-64 2.28.*]
    files:
      source: [tests/install/consumer/]
    script:
      - skerry --version
      - cmake -S tests/install/consumer -B build -G Ninja -DCMAKE_CXX_COMPILER=g++
      - ninja -C build greeter_proto_contract
      - ninja -C build
      - build/consumer data.db
      - build/greeter --help

about:
  summary: "A microservices platform for C++: the library and the skerry program"
  license: Apache-2.0
  license_file: LICENSE
