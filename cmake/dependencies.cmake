# The libraries that Skerry's libraries are linked with, each as an imported target. The installed package uses this
# file too. If some are missing, it sets skerry_problem to one line that names their Debian packages.

set(skerry_missing "")

# The targets are global, because skerry_proto_library() uses them in the directories of other projects.
macro(skerry_find debian_package name)
  find_package(${name} ${ARGN} QUIET GLOBAL)
  if(NOT ${name}_FOUND)
    list(APPEND skerry_missing ${debian_package})
  endif()
endmacro()

macro(skerry_find_module debian_package name)
  if(PkgConfig_FOUND)
    pkg_check_modules(${name} QUIET IMPORTED_TARGET GLOBAL ${ARGN})
  endif()
  if(PkgConfig_FOUND AND NOT ${name}_FOUND)
    list(APPEND skerry_missing ${debian_package})
  endif()
endmacro()

# For a library without package files: makes the target skerry_NAME.
macro(skerry_find_library debian_package name)
  find_library(SKERRY_${name}_LIBRARY ${name} ${ARGN})
  if(NOT SKERRY_${name}_LIBRARY)
    list(APPEND skerry_missing ${debian_package})
  elseif(NOT TARGET skerry_${name})
    add_library(skerry_${name} UNKNOWN IMPORTED GLOBAL)
    set_target_properties(skerry_${name} PROPERTIES IMPORTED_LOCATION ${SKERRY_${name}_LIBRARY})
  endif()
endmacro()

skerry_find(libc6-dev Threads)
skerry_find("libboost-json1.81-dev (or later)" Boost 1.81 CONFIG COMPONENTS json)
skerry_find(libfmt-dev fmt)
skerry_find(libspdlog-dev spdlog)
# Without a version, because simdjson's package accepts only the minor version that is asked for.
skerry_find(libsimdjson-dev simdjson CONFIG)
skerry_find(libssl-dev OpenSSL 3)
skerry_find(libprotobuf-dev Protobuf)
skerry_find(zlib1g-dev ZLIB)
skerry_find(libsqlite3-dev SQLite3)
skerry_find(libyaml-cpp-dev yaml-cpp)
skerry_find(prometheus-cpp-dev prometheus-cpp CONFIG)
skerry_find(libcli11-dev CLI11 CONFIG)
skerry_find(pkg-config PkgConfig)
skerry_find_module(libbrotli-dev brotli libbrotlienc libbrotlidec)
skerry_find_module(librdkafka-dev rdkafka rdkafka)
skerry_find_module(liblz4-dev lz4 liblz4)
skerry_find_module(libsnappy-dev snappy snappy)
skerry_find_module(libzstd-dev zstd libzstd)
skerry_find_library(libcrypt-dev crypt)
# RE2's own package files add -pthread, which the precompiled headers lack.
skerry_find_library(libre2-dev re2)
# Names and lines for code addresses. It comes with GCC's runtime.
skerry_find_library(g++ backtrace PATHS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES})
if(simdjson_FOUND AND simdjson_VERSION VERSION_LESS 3)
  list(APPEND skerry_missing "libsimdjson-dev (3.0 or later)")
endif()
if(NOT TARGET protobuf::protoc)
  list(APPEND skerry_missing protobuf-compiler)
endif()

if(skerry_missing)
  list(JOIN skerry_missing " " skerry_missing)
  set(skerry_problem " Skerry needs packages that are missing: apt-get install ${skerry_missing}")
  return()
endif()

# yaml-cpp 0.8 renamed its target.
if(NOT TARGET yaml-cpp)
  add_library(yaml-cpp INTERFACE IMPORTED GLOBAL)
  target_link_libraries(yaml-cpp INTERFACE yaml-cpp::yaml-cpp)
endif()
