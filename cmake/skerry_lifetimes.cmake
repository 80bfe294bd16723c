# skerry_check_lifetimes(TARGET)
#
# Makes clang 19 or later warn when a source of TARGET stores or returns a Task that refers to a temporary or a local
# variable. The sources need no annotations. Does nothing with other compilers. See docs/build/coroutine-mistakes.md.
# A std::function with a reference parameter, such as http::Handler, cannot be annotated: if clang reports
# `return handler(std::move(request))`, write `co_return co_await handler(std::move(request))`.
#
# Clang needs a pragma before and after each source, which a unity build with one source per batch provides. The target
# cannot use a precompiled header, because the pragma must also cover the standard library. Sources that CMake leaves
# out of unity builds (those with their own compile options, for example) are compiled without the check.
function(skerry_check_lifetimes target)
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
    return()
  endif()
  set_target_properties(${target} PROPERTIES
    SKERRY_CHECKS_LIFETIMES ON
    UNITY_BUILD ON
    UNITY_BUILD_MODE BATCH
    UNITY_BUILD_BATCH_SIZE 1
    CXX_SCAN_FOR_MODULES OFF
    DISABLE_PRECOMPILE_HEADERS ON
    UNITY_BUILD_CODE_BEFORE_INCLUDE [=[
#ifdef __cplusplus
#define SKERRY_CHECK_LIFETIMES 1
#pragma clang diagnostic ignored "-Wpragma-clang-attribute"
#pragma clang attribute skerry.push([[clang::coro_wrapper]], apply_to = function)
#ifdef SKERRY_HAS_CHECKS
#include "skerry/base/internal/nodiscard_result.h"
#endif
#endif]=]
    UNITY_BUILD_CODE_AFTER_INCLUDE [=[
#ifdef __cplusplus
#pragma clang attribute skerry.pop
#endif]=])
endfunction()
