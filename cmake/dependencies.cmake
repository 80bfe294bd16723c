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

# Makes `name` another name for a target, if that exists.
function(skerry_stand_in name target)
  if(TARGET ${target} AND NOT TARGET ${name})
    add_library(${name} INTERFACE IMPORTED GLOBAL)
    target_link_libraries(${name} INTERFACE ${target})
  endif()
endfunction()

macro(skerry_name_missing)
  list(JOIN skerry_missing " " skerry_missing)
  if(EXISTS /etc/debian_version)
    set(skerry_problem " Skerry needs packages that are missing: apt-get install ${skerry_missing}")
  else()
    string(CONCAT skerry_problem " Skerry needs packages that are missing; ./dev --toolchain conda brings them all. "
      "On Debian it would be: apt-get install ${skerry_missing}")
  endif()
endmacro()

skerry_find(libc6-dev Threads)
set(skerry_boost_package libboost-json-dev)
cmake_host_system_information(RESULT skerry_release QUERY DISTRIB_VERSION_CODENAME)
if(skerry_release STREQUAL "bookworm")
  set(skerry_boost_package libboost-json1.81-dev)
endif()
skerry_find(${skerry_boost_package} Boost 1.81 CONFIG COMPONENTS json)
skerry_find(libfmt-dev fmt)
# Without a version, because simdjson's package accepts only the minor version that is asked for.
skerry_find(libsimdjson-dev simdjson CONFIG)
skerry_find(libssl-dev OpenSSL 3)
# Only protobuf's own package file brings the Abseil that it needs from version 22 on, and Debian's 3.21 has none.
# The installed package asks for the version that its generated code needs.
set(skerry_projects_preference ${CMAKE_FIND_PACKAGE_PREFER_CONFIG})
set(CMAKE_FIND_PACKAGE_PREFER_CONFIG ON)
skerry_find(libprotobuf-dev Protobuf ${skerry_protobuf_version})
set(CMAKE_FIND_PACKAGE_PREFER_CONFIG ${skerry_projects_preference})
skerry_find(zlib1g-dev ZLIB)
skerry_find(libsqlite3-dev SQLite3)
skerry_find(libyaml-cpp-dev yaml-cpp)
skerry_find(prometheus-cpp-dev prometheus-cpp CONFIG)
skerry_find(libcli11-dev CLI11 CONFIG)
skerry_find(libsnappy-dev Snappy CONFIG)
skerry_find(pkg-config PkgConfig)
skerry_find_module(libbrotli-dev brotli libbrotlienc libbrotlidec)
skerry_find_module(librdkafka-dev rdkafka rdkafka)
skerry_find_module(liblz4-dev lz4 liblz4)
skerry_find_module(libzstd-dev zstd libzstd)
skerry_find_library(libcrypt-dev crypt)
# Under the name re2, the result would mislead the package file of grpc++.
skerry_find_module(libre2-dev regex re2)

if(simdjson_FOUND AND simdjson_VERSION VERSION_LESS 3)
  set(skerry_problem " Skerry needs simdjson 3, and this is ${simdjson_VERSION}; ./dev --toolchain conda brings it")
  return()
endif()
if(NOT TARGET protobuf::protoc)
  list(APPEND skerry_missing protobuf-compiler)
endif()

if(skerry_missing)
  skerry_name_missing()
  return()
endif()

# RE2 asks for -pthread, which the precompiled headers lack.
set_property(TARGET PkgConfig::regex PROPERTY INTERFACE_COMPILE_OPTIONS "")
skerry_stand_in(skerry_re2 PkgConfig::regex)
# yaml-cpp 0.8 renamed its target.
skerry_stand_in(yaml-cpp yaml-cpp::yaml-cpp)
skerry_stand_in(skerry_sqlite SQLite3::SQLite3)
