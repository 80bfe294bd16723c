# Every C++ dependency is a package of the distribution. Each appears here once, as an imported target.

find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(simdjson 3 REQUIRED CONFIG)
find_package(OpenSSL 3 REQUIRED)
find_package(Protobuf REQUIRED)
find_package(ZLIB REQUIRED)
find_package(SQLite3 REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(prometheus-cpp REQUIRED CONFIG)
find_package(CLI11 REQUIRED CONFIG)
find_package(PkgConfig REQUIRED)
pkg_check_modules(brotli REQUIRED IMPORTED_TARGET libbrotlienc libbrotlidec)
pkg_check_modules(rdkafka REQUIRED IMPORTED_TARGET rdkafka)
pkg_check_modules(lz4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(snappy REQUIRED IMPORTED_TARGET snappy)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)

# Names and lines for code addresses: libbacktrace comes with the compiler's runtime, beside headers that are not for
# clang, so that its folder is looked into last.
find_library(SKERRY_BACKTRACE_LIBRARY backtrace PATHS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} REQUIRED)
cmake_path(GET SKERRY_BACKTRACE_LIBRARY PARENT_PATH backtrace_folder)
find_path(SKERRY_BACKTRACE_HEADERS backtrace.h PATHS ${backtrace_folder}/include REQUIRED)
add_library(skerry_backtrace STATIC IMPORTED)
set_target_properties(skerry_backtrace PROPERTIES IMPORTED_LOCATION ${SKERRY_BACKTRACE_LIBRARY}
  INTERFACE_COMPILE_OPTIONS -idirafter${SKERRY_BACKTRACE_HEADERS})

if(SKERRY_BUILD_TESTS)
  find_package(GTest REQUIRED)
  # The reference that our HTTP/2 is tested against.
  pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET libnghttp2)
  include(GoogleTest)
endif()
