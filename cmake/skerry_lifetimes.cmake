# skerry_check_lifetimes(TARGET)
#
# Makes clang warn when a source of TARGET stores or returns a Task that refers to a temporary or a local variable. The
# sources need no annotations. Does nothing with GCC. See docs/build/coroutine-mistakes.md.
# A std::function with a reference parameter, such as http::Handler, cannot be annotated: if clang reports
# `return handler(std::move(request))`, write `co_return co_await handler(std::move(request))`.
#
# Clang needs a pragma before and after each source, which a unity build with one source per batch provides. The target
# cannot use a precompiled header, because the pragma must also cover the standard library. Sources that CMake leaves
# out of unity builds (those with their own compile options, for example) are compiled without the check.
function(skerry_check_lifetimes target)
  set_target_properties(${target} PROPERTIES
    UNITY_BUILD_CODE_BEFORE_INCLUDE [=[
#if defined(__cplusplus) && defined(__clang__)
#define SKERRY_CHECK_LIFETIMES 1
#pragma clang diagnostic ignored "-Wpragma-clang-attribute"
#pragma clang attribute skerry.push([[clang::coro_wrapper]], apply_to = function)
#endif]=]
    UNITY_BUILD_CODE_AFTER_INCLUDE [=[
#if defined(__cplusplus) && defined(__clang__)
#pragma clang attribute skerry.pop
#endif]=])
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE BATCH UNITY_BUILD_BATCH_SIZE 1
      CXX_SCAN_FOR_MODULES OFF DISABLE_PRECOMPILE_HEADERS ON)
  endif()
endfunction()

# skerry_add_lifetimes_test(NAME TARGET)
#
# The same check as a test, with either compiler: clang parses the sources of TARGET, and fails at such a Task. With
# GCC, that is the program in SKERRY_CLANG, and it reads GCC's standard library. Call this when TARGET has its sources.
function(skerry_add_lifetimes_test name target)
  _skerry_clang_command(clang)
  if(NOT clang)
    add_custom_target(${name} COMMAND ${CMAKE_COMMAND} -E echo "The lifetime check needs clang 22. Install it \
(apt-get install clang-22) and configure again, or set SKERRY_CLANG to its clang++." COMMAND false VERBATIM)
  else()
    add_custom_target(${name})
    skerry_check_lifetimes(${name})
    # The target's build generates the headers.
    add_dependencies(${name} ${target})
    get_target_property(sources ${target} SOURCES)
    list(FILTER sources INCLUDE REGEX "\\.(cc|cpp|cxx)$")
    foreach(source IN LISTS sources)
      _skerry_parse_for_lifetimes(${name} ${target} ${source} ${clang})
    endforeach()
  endif()
  add_test(NAME ${name} COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target ${name})
  # `ctest --parallel` must not run two builds in one folder.
  set_tests_properties(${name} PROPERTIES RESOURCE_LOCK skerry_build_folder)
endfunction()

# A clang that sees the same headers as the project's compiler, or nothing.
function(_skerry_clang_command result)
  separate_arguments(flags NATIVE_COMMAND "${CMAKE_CXX_FLAGS}")
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    set(${result} ${CMAKE_CXX_COMPILER} ${flags} PARENT_SCOPE)
    return()
  endif()
  find_program(SKERRY_CLANG NAMES clang++-22 clang++ VALIDATOR _skerry_is_recent_clang DOC "For the lifetime check")
  if(NOT SKERRY_CLANG)
    set(${result} "" PARENT_SCOPE)
    return()
  endif()
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-libgcc-file-name OUTPUT_VARIABLE libgcc)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  list(FILTER flags INCLUDE REGEX "^-([DUIm]|isystem).")
  # A compiler from a package manager has folders of headers that clang does not know.
  list(TRANSFORM CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES PREPEND -idirafter OUTPUT_VARIABLE folders)
  list(FILTER folders EXCLUDE REGEX "/lib/gcc/|/c[+][+]/")
  set(${result} ${SKERRY_CLANG} --gcc-install-dir=${gcc_folder} ${flags} ${folders} PARENT_SCOPE)
endfunction()

function(_skerry_is_recent_clang result program)
  execute_process(COMMAND ${program} -dumpversion OUTPUT_VARIABLE version)
  if(NOT version VERSION_GREATER_EQUAL 22)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()

# Makes the target `check` parse one source of `target`. The other arguments are clang's command.
function(_skerry_parse_for_lifetimes check target source)
  cmake_path(ABSOLUTE_PATH source NORMALIZE)
  get_target_property(before ${check} UNITY_BUILD_CODE_BEFORE_INCLUDE)
  get_target_property(after ${check} UNITY_BUILD_CODE_AFTER_INCLUDE)
  string(MD5 name ${source})
  set(wrapper ${CMAKE_CURRENT_BINARY_DIR}/generated/${check}/${name}.cc)
  file(CONFIGURE OUTPUT ${wrapper} CONTENT "@before@\n#include \"@source@\"\n@after@\n" @ONLY)

  foreach(property INCLUDE_DIRECTORIES COMPILE_DEFINITIONS COMPILE_OPTIONS)
    get_property(of_source SOURCE ${source} PROPERTY ${property})
    set(${property} "$<FILTER:$<TARGET_PROPERTY:${target},${property}>;${of_source},INCLUDE,.>")
  endforeach()
  add_custom_command(OUTPUT ${wrapper}.passed
    COMMAND ${ARGN} -std=gnu++23 -fsyntax-only -Wno-everything -Werror=dangling -Werror=return-stack-address
      "$<LIST:TRANSFORM,${INCLUDE_DIRECTORIES},PREPEND,-I>" "$<LIST:TRANSFORM,${COMPILE_DEFINITIONS},PREPEND,-D>"
      "$<FILTER:${COMPILE_OPTIONS},INCLUDE,^-([DUIm].|isystem.|fopenmp)>"
      -MD -MF ${wrapper}.d -MQ ${wrapper}.passed ${wrapper}
    COMMAND ${CMAKE_COMMAND} -E touch ${wrapper}.passed
    DEPENDS ${wrapper} DEPFILE ${wrapper}.d COMMENT "Checking the lifetimes in ${source}" COMMAND_EXPAND_LISTS VERBATIM)
  target_sources(${check} PRIVATE ${wrapper}.passed)
endfunction()
