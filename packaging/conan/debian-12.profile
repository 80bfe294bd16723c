# Debian 12's compiler and libraries (./dev packages build) in place of ConanCenter's. For another system, change the
# versions.
[settings]
os=Linux
arch={{ detect_api.detect_arch() }}
build_type=Release
compiler=clang
compiler.version=19
compiler.cppstd=23
compiler.libcxx=libstdc++11

[conf]
tools.build:compiler_executables={"c": "clang-19", "cpp": "clang++-19"}
tools.cmake.cmaketoolchain:generator=Ninja

[platform_requires]
boost/1.81.0
brotli/1.0.9
cli11/2.1.2
fmt/9.1.0
jemalloc/5.3.0
libpq/15
librdkafka/2.0.2
libxcrypt/4.4.33
lz4/1.9.4
openssl/3.0
prometheus-cpp/1.0.2
protobuf/3.21.12
re2/20220601
simdjson/3.0.1
snappy/1.1.9
spdlog/1.10.0
sqlite3/3.40.1
tomlplusplus/3.3.0
yaml-cpp/0.7.0
zlib/1.2.13
zstd/1.5.4
