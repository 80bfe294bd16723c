# A toolchain file that cross-compiles for arm64 with clang, against Debian's arm64 packages. SKERRY_ARM64_GCC is
# the folder with the libstdc++ of a GCC 16 for arm64. See docs/reference/platforms.md.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(CMAKE_CXX_COMPILER clang++-22)
set(CMAKE_CXX_COMPILER_TARGET aarch64-linux-gnu)
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES SKERRY_ARM64_GCC)
set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${SKERRY_ARM64_GCC})
set(CMAKE_BUILD_RPATH ${SKERRY_ARM64_GCC})
set(PKG_CONFIG_EXECUTABLE aarch64-linux-gnu-pkg-config)
# Runs the tests, and the gRPC generator during the build.
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-aarch64)
