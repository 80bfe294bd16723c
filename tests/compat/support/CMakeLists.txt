# Builds the programs of the commit RELEASE against the installed package. The repository's own headers are not on the
# include path.
cmake_minimum_required(VERSION 3.25)
project(compat LANGUAGES CXX)

set(SKERRY_BUILD_TESTS ON)
set(SKERRY_UNITY_BUILD ON)
set(SKERRY_WARNINGS_AS_ERRORS ON)
include(../../../cmake/toolchain.cmake)
cmake_path(SET released NORMALIZE ${CMAKE_CURRENT_SOURCE_DIR}/../${RELEASE})
cmake_path(SET first_release NORMALIZE ${CMAKE_CURRENT_SOURCE_DIR}/../9174211)
# Copying the libraries' line tables would be much of each link.
add_link_options(-Wl,--strip-debug)

# The consumer finds the package itself. It is copied because it writes its contract beside its sources.
if(released STREQUAL first_release)
  file(COPY ${released}/tests/install/consumer/ DESTINATION consumer_source)
  add_subdirectory(${CMAKE_BINARY_DIR}/consumer_source consumer)
endif()

find_package(skerry 0.1 CONFIG REQUIRED)
find_package(GTest REQUIRED)
include(GoogleTest)
set(PROJECT_SOURCE_DIR ${released})
include(../../../cmake/skerry.cmake)
include_directories(${released} ${CMAKE_CURRENT_SOURCE_DIR})

skerry_proto_library(echo_proto ROOT skerry/grpc/testing PROTOS skerry/grpc/testing/echo.proto GRPC)
skerry_proto_library(grpc_guide_proto
  ROOT ${first_release}/skerry/grpc/testing PROTOS ${first_release}/skerry/grpc/testing/guide.proto GRPC)
skerry_proto_library(events_guide_proto
  ROOT ${first_release} PROTOS ${first_release}/skerry/events/testing/guide.proto)

# Every library target of the first release.
set(libraries async base config discovery disk etcd events google_api grpc grpc_services http kafka net otlp proto_etcd
  proto_otlp resilience saga service sim sql telemetry)
list(TRANSFORM libraries PREPEND skerry::)

# guide(NAME SRCS file ... [DEPS target ...] [ONLY case ...]): the program NAME_guide_test. ONLY runs these cases, in one
# process, and fails if none of them exists.
function(guide name)
  cmake_parse_arguments(arg "" "" "SRCS;DEPS;ONLY" ${ARGN})
  list(TRANSFORM arg_SRCS PREPEND ../${RELEASE}/)
  if(NOT arg_ONLY)
    skerry_test(${name}_guide_test SRCS ${arg_SRCS} DEPS support ${arg_DEPS})
    return()
  endif()
  skerry_test(${name}_guide_test ONE_PROCESS TIMEOUT 600 SRCS ${arg_SRCS} DEPS support ${arg_DEPS})
  list(JOIN arg_ONLY : filter)
  set_tests_properties(${name}_guide_test PROPERTIES
    ENVIRONMENT GTEST_FILTER=${filter} FAIL_REGULAR_EXPRESSION "Running 0 tests;SKIPPED")
endfunction()

enable_testing()
include(${RELEASE}.cmake)
