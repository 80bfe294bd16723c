// SPDX-License-Identifier: Apache-2.0
//
// Rails, Laravel, Symfony, Spring and Express can take the method of a POST from a field `_method` in its query or
// body. Whoever restricts methods in front of such a program must read that field as loosely as any of them.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "skerry/http/head.h"

namespace skerry::http::internal {

/// Stands for every method, where a field cannot be read.
inline constexpr std::string_view kAnyMethod = "*";

/// Whether the body is a form or JSON.
bool body_may_name_method(const Headers& headers);

/// The standard methods that the `_method` fields name, in upper case.
std::set<std::string> methods_in_fields(const RequestHead& request, std::string_view body);

}  // namespace skerry::http::internal
