if(CMAKE_VERSION VERSION_LESS 3.25)
  message(FATAL_ERROR " Skerry needs CMake 3.25, and this is ${CMAKE_VERSION}; pip install cmake gets a newer one")
endif()
cmake_minimum_required(VERSION 3.25...4.4)

# Skerry needs clang 19 or GCC 16, which may not be the system's default compiler.
if(NOT CMAKE_CXX_COMPILER AND NOT DEFINED ENV{CXX} AND NOT CMAKE_TOOLCHAIN_FILE)
  find_program(SUITABLE_COMPILER NAMES clang++-19 g++-16)
  if(SUITABLE_COMPILER)
    set(CMAKE_CXX_COMPILER ${SUITABLE_COMPILER})
  endif()
endif()
project(my-events LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
# In the debug build, an index out of range or an empty optional aborts instead of returning garbage.
add_compile_definitions($<$<CONFIG:Debug>:_GLIBCXX_ASSERTIONS>)
option(BUILD_TESTING "Build the tests" ON)
option(CHECK_LIFETIMES "Warn about tasks that refer to temporaries (clang only)" OFF)

# The installed Skerry of this version or a later one; otherwise Skerry is built from its repository.
set(SKERRY_PINNED_VERSION 0.3.0)
set(SKERRY_GIT_URL "" CACHE STRING "The git repository of Skerry")
set(SKERRY_GIT_TAG "" CACHE STRING "The tag or commit of Skerry")
find_package(skerry ${SKERRY_PINNED_VERSION} CONFIG QUIET)
if(NOT skerry_FOUND)
  if(skerry_NOT_FOUND_MESSAGE)
    message(FATAL_ERROR "${skerry_NOT_FOUND_MESSAGE}")
  endif()
  if(NOT SKERRY_GIT_URL OR NOT SKERRY_GIT_TAG)
    message(FATAL_ERROR "Skerry ${SKERRY_PINNED_VERSION} is not installed. Install it, set CMAKE_PREFIX_PATH to its "
      "prefix, or configure with -DSKERRY_GIT_URL=URL -DSKERRY_GIT_TAG=TAG.")
  endif()
  include(FetchContent)
  FetchContent_Declare(skerry GIT_REPOSITORY ${SKERRY_GIT_URL} GIT_TAG ${SKERRY_GIT_TAG})
  FetchContent_MakeAvailable(skerry)
endif()

# lld links several times faster than the default linker.
find_program(LLD NAMES ld.lld-19 ld.lld NAMES_PER_DIR)
if(LLD AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_link_options(--ld-path=${LLD})
endif()

enable_testing()

# The services; `skerry add NAME` appends one. Each has the targets NAME, NAME_lib and NAME_test.
# To call another service, add the library of its .proto file to DEPS.

skerry_add_service(my-events EDITION 2027
  MAIN src/main.cc SOURCES src/service.cc TESTS tests/service_test.cc SQL_TEST tests/sql_test.cc
  DEPS skerry::service_events)
skerry_add_simulation(SOURCES tests/simulation_test.cc DEPS my-events_lib EDITION 2027)
