# What keeps a whole build short: precompiled headers and unity builds. Without them, the compiler spends most of its
# time on the same headers and the templates that they instantiate.
#
# skerry_use_pch(TARGET) gives a target both. skerry_share_headers(TARGET) gives it only the headers.

# Each set of headers extends an earlier one. A change to a header rebuilds every target that has it.
set(SKERRY_HEADERS_standard
  <algorithm> <atomic> <charconv> <chrono> <cmath> <coroutine> <cstdint> <deque> <expected> <filesystem> <functional>
  <map> <memory> <mutex> <optional> <set> <span> <string> <string_view> <thread> <unordered_map> <utility> <variant>
  <vector> <fmt/core.h>)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND SKERRY_HEADERS_standard <cmake/without_std_format.h>)
endif()
set(SKERRY_HEADERS_network ${SKERRY_HEADERS_standard}
  <fstream> <random> <ranges> <unordered_set> <boost/json/value.hpp> <fmt/format.h> <fmt/ranges.h>
  <google/protobuf/extension_set.h> <google/protobuf/message.h> <google/protobuf/wire_format.h>
  <skerry/async/race.h> <skerry/async/runtime.h> <skerry/async/scope.h> <skerry/grpc/server.h> <skerry/grpc/stub.h>
  <skerry/http/client.h> <skerry/http/routes.h> <skerry/http/server.h> <skerry/telemetry/telemetry.h>)
# Only clang keeps instantiated templates in a precompiled header. GCC would make them again for every source.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  list(APPEND SKERRY_HEADERS_network <cmake/common_templates.h>)
endif()
set(SKERRY_HEADERS_service ${SKERRY_HEADERS_network}
  <skerry/events/service_bus.h> <skerry/service/service.h> <skerry/sql/database.h>)
set(SKERRY_HEADERS_platform ${SKERRY_HEADERS_network}
  <list> <skerry/async/blocking.h> <skerry/async/channel.h> <skerry/async/finally.h> <skerry/async/sleep.h>
  <skerry/discovery/directory.h> <skerry/discovery/registry.h> <skerry/disk/posix_disk.h> <skerry/etcd/client.h>
  <platform/settings/fields.h>)

# The folders whose code no request, event or sample passes through. An optimised build compiles them for size, which
# takes a quarter less time. The developers' build does not optimise them, which takes half.
set(SKERRY_RARELY_RUN_OPTION -Oz CACHE STRING "How an optimised build compiles the code that is rarely run")
set(SKERRY_RARELY_RUN cmd/skerry skerry/config skerry/nacos skerry/schedule skerry/testing "skerry/[a-z]+/testing"
  "platform/(backup|check|dashboard|data_move|deploy|dev|hosting|identity|image|mcp|operations|project|release)"
  "platform/(control|database|scaffold|scaling|settings|standalone|supervisor|collector/alerts|collector/profiles)"
  "examples/(conduit|gateway|greeter|mailer|spring|todo)" tests/conformance tests/compat)
list(JOIN SKERRY_RARELY_RUN "|" SKERRY_RARELY_RUN)

# The set for the current folder.
function(skerry_choose_headers result)
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE folder)
  if(NOT TARGET skerry_network_pch
    OR folder MATCHES "^(skerry/(base|disk|async)|cmd/protoc|bench|tests/conformance/grpc)")
    set(${result} standard PARENT_SCOPE)
  elseif(folder MATCHES "^(skerry/(events|saga|queue|schedule|service|testing)|examples|tests/e2e)"
    OR folder MATCHES "^platform/(operations|simulator_engine)")
    set(${result} service PARENT_SCOPE)
  elseif(folder MATCHES "^(platform|cmd/skerry)")
    set(${result} platform PARENT_SCOPE)
  else()
    set(${result} network PARENT_SCOPE)
  endif()
endfunction()

# Writes the sum by which ccache knows the precompiled header of `target`: that of all headers which it holds.
function(skerry_sum_pch target)
  list(TRANSFORM ARGN PREPEND "#include ")
  list(JOIN ARGN "\n" source)
  set(folder ${PROJECT_BINARY_DIR}/CMakeFiles/${target}.dir)
  file(WRITE ${folder}/headers.cc "${source}\n")
  # A package manager keeps its headers where the compiler does not look by itself.
  find_path(SKERRY_FMT_HEADERS fmt/core.h)
  find_path(SKERRY_GTEST_HEADERS gtest/gtest.h)
  set(folders ${SKERRY_FMT_HEADERS} ${SKERRY_GTEST_HEADERS} ${SKERRY_PROTOBUF_HEADERS} ${Boost_INCLUDE_DIRS})
  list(REMOVE_ITEM folders ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES})
  list(TRANSFORM folders PREPEND -isystem)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} -std=c++23 -I${PROJECT_SOURCE_DIR} ${folders} -M headers.cc
    WORKING_DIRECTORY ${folder} OUTPUT_VARIABLE headers RESULT_VARIABLE failed ERROR_QUIET)
  # Without a sum, ccache reads the precompiled header itself.
  file(REMOVE ${folder}/cmake_pch.hxx${CMAKE_PCH_EXTENSION}.sum)
  if(failed)
    return()
  endif()
  string(REGEX MATCHALL "/(\\\\ |[^ \n])+" headers "${headers}")
  string(REPLACE "\\ " " " headers "${headers}")
  set(sums)
  foreach(header IN LISTS headers)
    if(NOT EXISTS ${header})
      return()
    endif()
    file(SHA256 ${header} sum)
    string(APPEND sums "${sum}\n")
    cmake_path(IS_PREFIX PROJECT_SOURCE_DIR ${header} NORMALIZE is_own)
    if(is_own)
      cmake_path(NORMAL_PATH header)
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${header})
    endif()
  endforeach()
  file(WRITE ${folder}/cmake_pch.hxx${CMAKE_PCH_EXTENSION}.sum "${sums}")
endfunction()

# Makes skerry_SET_pch, skerry_SET_test_pch for test programs, and skerry_SET_rare_pch for rarely run code, because
# Clang refuses a header that was optimised otherwise. The other arguments are the headers' libraries.
function(skerry_precompile set)
  set(targets skerry_${set}_pch)
  if(SKERRY_BUILD_TESTS)
    list(APPEND targets skerry_${set}_test_pch)
  endif()
  if(CMAKE_BUILD_TYPE MATCHES "^Rel" AND NOT SKERRY_SANITIZE AND NOT set STREQUAL "standard")
    list(APPEND targets skerry_${set}_rare_pch)
  endif()
  foreach(target IN LISTS targets)
    set(headers ${SKERRY_HEADERS_${set}})
    add_library(${target} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/pch.cc)
    target_link_libraries(${target} PRIVATE fmt::fmt ${ARGN})
    if(target MATCHES "_test_")
      list(APPEND headers <gtest/gtest.h>)
      target_link_libraries(${target} PRIVATE GTest::gtest)
      target_compile_options(${target} PRIVATE ${SKERRY_TEST_OPTIONS})
    elseif(target MATCHES "_rare_")
      target_compile_options(${target} PRIVATE ${SKERRY_RARELY_RUN_OPTION})
    endif()
    target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
    # The file holds the absolute paths of Skerry's headers, so ccache must not hand it to another clone. The seed
    # has no other effect. A macro would make GCC refuse the header in a source that lacks it.
    string(MD5 place "${PROJECT_SOURCE_DIR};${PROJECT_BINARY_DIR}")
    target_compile_options(${target} PRIVATE -frandom-seed=${place})
    target_precompile_headers(${target} PRIVATE ${headers})
    if(SKERRY_CCACHE)
      skerry_sum_pch(${target} ${headers})
    endif()
  endforeach()
endfunction()

function(skerry_share_headers target)
  cmake_parse_arguments(arg "TEST" "" "" ${ARGN})
  skerry_choose_headers(set)
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE folder)
  if(arg_TEST)
    string(APPEND set _test)
  elseif(TARGET skerry_${set}_rare_pch AND folder MATCHES "^(${SKERRY_RARELY_RUN})")
    string(APPEND set _rare)
    target_compile_options(${target} PRIVATE ${SKERRY_RARELY_RUN_OPTION})
  endif()
  target_precompile_headers(${target} REUSE_FROM skerry_${set}_pch)
  # GCC takes a precompiled header only with the same macros. Otherwise it reads the headers, and must find them.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_compile_definitions(${target} PRIVATE $<TARGET_PROPERTY:skerry_${set}_pch,COMPILE_DEFINITIONS>)
    target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  endif()
endfunction()

# With SKERRY_UNITY_BUILD, compiles `size` files of a target as one; generated ones, which have absolute paths, alone.
# CMAKE_UNITY_BUILD would do it by absolute paths, so that ccache finds nothing in another clone.
function(skerry_join_sources target size)
  get_target_property(sources ${target} SOURCES)
  list(LENGTH sources count)
  if(NOT SKERRY_UNITY_BUILD OR count EQUAL 1)
    return()
  endif()
  set(joined ${sources})
  list(FILTER joined INCLUDE REGEX "^/")
  list(FILTER sources EXCLUDE REGEX "^/")
  set(index 0)
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    math(EXPR number "${index} / ${size}")
    math(EXPR index "${index} + 1")
    string(APPEND text_${number} "#include \"${source}\"\n")
  endforeach()
  foreach(index RANGE ${number})
    set(file ${CMAKE_CURRENT_BINARY_DIR}/${target}_${index}.cc)
    file(GENERATE OUTPUT ${file} CONTENT "${text_${index}}")
    list(APPEND joined ${file})
  endforeach()
  set_target_properties(${target} PROPERTIES SOURCES "${joined}")
endfunction()

function(skerry_use_pch target)
  skerry_join_sources(${target} 24)
  skerry_share_headers(${target})
endfunction()

# The tests themselves are not optimised: what they test is, and optimising them would be much of what a build does.
set(SKERRY_TEST_OPTIONS -O0)
if(CMAKE_BUILD_TYPE MATCHES "^Rel" AND NOT SKERRY_SANITIZE)
  list(APPEND SKERRY_TEST_OPTIONS -g0)
endif()
# CMake would mark the headers as the system's, and so hide the warnings in Skerry's own.
set(CMAKE_PCH_PROLOGUE "")

skerry_precompile(standard)
if(PROJECT_NAME STREQUAL "skerry" AND SKERRY_UNITY_BUILD)
  skerry_precompile(network Boost::json protobuf::libprotobuf)
  skerry_precompile(service Boost::json protobuf::libprotobuf)
  skerry_precompile(platform Boost::json protobuf::libprotobuf)
endif()
