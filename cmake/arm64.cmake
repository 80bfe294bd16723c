# A toolchain file that cross-compiles for arm64 with clang, against Debian's arm64 packages.
# See docs/reference/platforms.md.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(CMAKE_CXX_COMPILER clang++-19)
set(CMAKE_CXX_COMPILER_TARGET aarch64-linux-gnu)
set(PKG_CONFIG_EXECUTABLE aarch64-linux-gnu-pkg-config)
# Runs the tests, and the gRPC generator during the build.
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-aarch64)
