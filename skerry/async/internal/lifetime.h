// SPDX-License-Identifier: Apache-2.0
//
// Attributes that let the compiler report misused tasks. They do not affect the generated code.
#pragma once

/// After a parameter or a member function: the result refers to that argument, or to the object.
#if __has_cpp_attribute(clang::lifetimebound)
#define SKERRY_LIFETIME_BOUND [[clang::lifetimebound]]
#else
#define SKERRY_LIFETIME_BOUND
#endif

/// On Task: a task refers to the reference arguments of the function that returned it. Enabled by the CMake function
/// skerry_check_lifetimes; docs/adr/0020-lifetime-checks-are-opt-in.md explains why this is not the default.
#if defined(SKERRY_CHECK_LIFETIMES)
#define SKERRY_TASK_LIFETIME [[clang::coro_return_type, clang::coro_lifetimebound]]
#else
#define SKERRY_TASK_LIFETIME
#endif
