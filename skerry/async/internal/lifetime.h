// SPDX-License-Identifier: Apache-2.0
//
// Attributes that let clang report dangling references. They do not affect the generated code.
#pragma once

/// After a parameter or a member function: the result refers to that argument, or to the object.
#if __has_cpp_attribute(clang::lifetimebound)
#define SKERRY_LIFETIME_BOUND [[clang::lifetimebound]]
#else
#define SKERRY_LIFETIME_BOUND
#endif
