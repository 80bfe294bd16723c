# skerry_library(NAME SRCS ... [DEPS ...] [TESTS ...] [TEST_DEPS ...])
#
# One folder, one library: target skerry_NAME, alias skerry::NAME, and, where TESTS are given, one test program
# NAME_test with a ctest entry for each test case. A library without SRCS is an interface library.
#
# skerry_misuse_test(NAME SRC FILE [OPTIONS ...])
#
# Tests the compiler errors for misuse of the module NAME: the source lists them in expected-error comments, and the
# test fails if clang reports others, or fewer.
#
# skerry_header_samples(NAME SRC header_samples.cc)
#
# Tests that the samples in the module's public headers compile. tests/tidy/samples.py keeps the copies identical.
#
# skerry_long_tests(NAME...)
#
# Starts these tests before all others, so that the short ones fill the time in which they wait.
#
# skerry_fuzzer(NAME SRC DEPS ... [CORPUS DIR])
#
# One libFuzzer target. In an ordinary build it is linked with a driver that runs over its seed corpus and over random
# mutations of it, as a test; with SKERRY_BUILD_FUZZERS it becomes a libFuzzer program (./dev fuzz NAME SECONDS).

include(GNUInstallDirs)
include(${CMAKE_CURRENT_LIST_DIR}/build_time.cmake)

if(SKERRY_BUILD_TESTS)
  file(WRITE ${CMAKE_BINARY_DIR}/test_programs.txt "")
  add_library(skerry_fuzz_driver OBJECT ${CMAKE_CURRENT_LIST_DIR}/../tests/fuzz/driver.cc)
endif()

# What ThreadSanitizer has to be told of librdkafka: part of every program that links it.
if(SKERRY_SANITIZE STREQUAL "thread")
  add_library(skerry_tsan_librdkafka OBJECT ${CMAKE_CURRENT_LIST_DIR}/tsan_librdkafka.cc)
endif()

# Goes before the command of a test that only computes, such as a compilation, so that tests with deadlines come first.
set(SKERRY_IN_BACKGROUND nice -n 5)

function(skerry_long_tests)
  set_tests_properties(${ARGN} PROPERTIES COST 60)
endfunction()

# The test programs whose cases neither wait nor share anything. Starting a process would be most of such a case, so a
# run of all tests starts each program once (the label `program`) and leaves out its single cases (the label `case`).
set(SKERRY_PURE_TESTS base disk resilience sim etcd nacos auth discovery sql_mysql testing_sql_scan protoc_gen_skerry
  "collector_(logs|series|metrics|promql|storage|traces|jaeger|anomalies|analysis|log_summaries|requests)"
  "platform_(settings|watch|etcd|kafka|kafka_errors|kafka_sasl|kafka_log|scaling|terminal|mcp|project|deploy)"
  "platform_(release|regression|data_move|hosts|database|control|scaffold)")
list(JOIN SKERRY_PURE_TESTS "|" SKERRY_PURE_TESTS)

# The test program of a folder. Each case is a ctest entry, called NAME.Suite.case.
# With ONE_PROCESS the whole program is one entry, called NAME, so that its cases can share a server that starts slowly.
# ON_POSTGRES is a filter for the cases that run again on PostgreSQL (skerry/sql/testing/test_databases.h), in the one
# entry NAME.postgres. Suites whose names end in OnPostgres then run only there.
# LONG_FORM marks a program whose cases do more in `./dev conformance long`, which sets SKERRY_LONG_TESTS.
function(skerry_test name)
  cmake_parse_arguments(arg "ONE_PROCESS;LONG_FORM" "TIMEOUT;ON_POSTGRES" "SRCS;DEPS" ${ARGN})
  add_executable(${name} ${arg_SRCS})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  target_link_libraries(${name} PRIVATE ${arg_DEPS} GTest::gtest GTest::gtest_main)
  target_compile_options(${name} PRIVATE ${SKERRY_TEST_OPTIONS})
  skerry_join_sources(${name} 8)
  skerry_share_headers(${name} TEST)
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()
  if(arg_ONE_PROCESS)
    add_test(NAME ${name} COMMAND ${name})
    set_tests_properties(${name} PROPERTIES TIMEOUT ${arg_TIMEOUT})
    skerry_long_tests(${name})
    return()
  endif()
  # `./dev test NAME` looks up test names in these sources, to build only the programs that contain them.
  file(APPEND ${CMAKE_BINARY_DIR}/test_programs.txt "${name};${CMAKE_CURRENT_SOURCE_DIR};${arg_SRCS}\n")
  set(filter "")
  if(arg_ON_POSTGRES)
    add_test(NAME ${name}.postgres COMMAND ${name} --gtest_filter=*OnPostgres.*:${arg_ON_POSTGRES})
    set_tests_properties(${name}.postgres PROPERTIES TIMEOUT 600 ENVIRONMENT SKERRY_TEST_ENGINE=postgres)
    skerry_long_tests(${name}.postgres)
    set(filter TEST_FILTER -*OnPostgres.*)
  endif()
  set(labels "")
  if(arg_LONG_FORM)
    set(labels LABELS long)
  elseif(name MATCHES "^(${SKERRY_PURE_TESTS})_test$")
    set(labels LABELS case)
    add_test(NAME ${name} COMMAND ${name} --gtest_brief=1)
    set_tests_properties(${name} PROPERTIES TIMEOUT 600 LABELS program)
  endif()
  gtest_discover_tests(${name} TEST_PREFIX ${name}. DISCOVERY_MODE PRE_TEST ${filter}
    PROPERTIES TIMEOUT ${arg_TIMEOUT} ${labels})
endfunction()

# Runs the cases of NAME_test that match the filter again, without the system calls that Linux 4.18 lacks.
function(skerry_test_on_old_kernel name filter)
  if(NOT SKERRY_BUILD_TESTS)
    return()
  endif()
  add_dependencies(${name}_test old_kernel)
  foreach(error ENOSYS EPERM EINVAL)
    add_test(NAME ${name}_test.old_kernel.${error}
      COMMAND old_kernel ${error} $<TARGET_FILE:${name}_test> --gtest_filter=${filter})
    set_tests_properties(${name}_test.old_kernel.${error} PROPERTIES TIMEOUT 120 SKERRY_NEEDS ${name}_test
      FAIL_REGULAR_EXPRESSION "Running 0 tests")
  endforeach()
endfunction()

# For tests that expect a file and line of the target in a report, which the tests of an optimised build and
# a build without a type leave out.
function(skerry_keep_lines_for_tests target)
  if(SKERRY_BUILD_TESTS AND (NOT CMAKE_BUILD_TYPE OR ("-g0" IN_LIST SKERRY_TEST_OPTIONS AND target MATCHES "_test$")))
    # GCC then reads the headers themselves, since the precompiled ones have no debug information.
    target_compile_options(${target} PRIVATE -g1)
    set_target_properties(${target} PROPERTIES PCH_WARN_INVALID OFF)
  endif()
endfunction()

function(skerry_library name)
  cmake_parse_arguments(arg "" "ON_POSTGRES" "SRCS;DEPS;PRIVATE_DEPS;TESTS;TEST_DEPS" ${ARGN})
  set(target skerry_${name})
  if(arg_SRCS)
    add_library(${target} STATIC ${arg_SRCS})
    target_include_directories(${target} PUBLIC
      $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}> $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}>
      $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
    target_link_libraries(${target} PUBLIC ${arg_DEPS} PRIVATE ${arg_PRIVATE_DEPS})
    target_compile_features(${target} PUBLIC cxx_std_23)
    skerry_use_pch(${target})
  else()
    add_library(${target} INTERFACE)
    target_include_directories(${target} INTERFACE
      $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
    target_link_libraries(${target} INTERFACE ${arg_DEPS})
  endif()
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
  add_library(skerry::${name} ALIAS ${target})
  if(SKERRY_BUILD_TESTS AND arg_TESTS)
    skerry_test(${name}_test SRCS ${arg_TESTS} DEPS skerry::${name} ${arg_TEST_DEPS} ON_POSTGRES ${arg_ON_POSTGRES})
  endif()
endfunction()

# A test that only parses a source file, with the include directories of NAME_test. Sanitizers would add nothing to it.
function(skerry_syntax_test name source)
  if(NOT SKERRY_BUILD_TESTS OR SKERRY_SANITIZE)
    return()
  endif()
  # ccache turns colours on, which changes the messages that -verify compares. With -MD, it need not preprocess.
  if("-verify" IN_LIST ARGN)
    set(CMAKE_CXX_COMPILER_LAUNCHER "")
  endif()
  cmake_path(GET source STEM stem)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
  # This Ninja target generates headers without compiling the test program.
  set(needs cmake_object_order_depends_target_${name}_test)
  # Reading the headers would be most of the work. A file that is included first must also come before them.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT "-include" IN_LIST ARGN)
    skerry_choose_headers(set)
    list(APPEND needs skerry_${set}_test_pch)
    list(APPEND flags -fPIC -Xclang -include-pch
      -Xclang ${PROJECT_BINARY_DIR}/CMakeFiles/skerry_${set}_test_pch.dir/cmake_pch.hxx.pch)
  endif()
  add_test(NAME ${name}_test.${source} COMMAND_EXPAND_LISTS
    COMMAND ${SKERRY_IN_BACKGROUND} ${CMAKE_CXX_COMPILER_LAUNCHER} ${CMAKE_CXX_COMPILER} -std=c++23 -Wall -Werror
      -fsyntax-only -MD -MF ${name}_${stem}.d ${flags} ${ARGN}
      "-I$<JOIN:$<TARGET_PROPERTY:${name}_test,INCLUDE_DIRECTORIES>,;-I>" ${CMAKE_CURRENT_SOURCE_DIR}/${source})
  set_tests_properties(${name}_test.${source} PROPERTIES SKERRY_NEEDS "${needs}")
endfunction()

function(skerry_misuse_test name)
  cmake_parse_arguments(arg "" "SRC" "OPTIONS" ${ARGN})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    skerry_syntax_test(${name} ${arg_SRC} -ferror-limit=0 -Xclang -verify -Xclang -verify-ignore-unexpected=note
      ${arg_OPTIONS})
  endif()
endfunction()

function(skerry_header_samples name)
  cmake_parse_arguments(arg "" "SRC" "" ${ARGN})
  skerry_syntax_test(${name} ${arg_SRC}
    -Wno-unused-variable -Wno-unused-but-set-variable -Wno-unused-function -Wno-unused-local-typedefs)
endfunction()

function(skerry_fuzzer name)
  cmake_parse_arguments(arg "" "SRC;CORPUS" "DEPS" ${ARGN})
  if(NOT SKERRY_BUILD_TESTS AND NOT SKERRY_BUILD_FUZZERS)
    return()
  endif()
  add_executable(${name}_fuzzer ${arg_SRC})
  target_include_directories(${name}_fuzzer PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name}_fuzzer PRIVATE ${arg_DEPS})
  if(SKERRY_BUILD_FUZZERS)
    target_link_options(${name}_fuzzer PRIVATE -fsanitize=fuzzer)
  else()
    target_link_libraries(${name}_fuzzer PRIVATE skerry_fuzz_driver fmt::fmt GTest::gtest)
    target_compile_options(${name}_fuzzer PRIVATE ${SKERRY_TEST_OPTIONS})
    skerry_share_headers(${name}_fuzzer TEST)
    add_test(NAME fuzz.${name} COMMAND ${name}_fuzzer ${arg_CORPUS})
    set_tests_properties(fuzz.${name} PROPERTIES TIMEOUT 120 LABELS long)
  endif()
endfunction()
