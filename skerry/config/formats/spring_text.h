// SPDX-License-Identifier: Apache-2.0
//
// Reads a document as Spring Boot's loaders do. Its meaning depends on the reader's profiles, environment and struct,
// so it is served as {"$spring": [SECTION, ...]}. A section is an object of strings with whole keys, such as "a.b[0]",
// and overrides the sections before it.
#pragma once

#include <boost/json/value.hpp>

#include <string>
#include <string_view>

#include "skerry/config/document.h"

namespace skerry::config::internal {

inline constexpr std::string_view kSpringMark = "# skerry: spring";
inline constexpr std::string_view kSpringField = "$spring";
/// In a section with this key, the settings are below the prefix that it names. The rest is there for placeholders.
inline constexpr std::string_view kSpringPrefixKey = "$prefix";

inline bool is_spring_form(std::string_view served) { return served.starts_with(R"({"$spring")"); }

/// Whether it is YAML or properties with kSpringMark among its leading comments.
bool has_spring_mark(const Document& document);

/// Precondition: the document is normalized, and is not plain text.
Result<std::string> spring_form(const Document& document);
std::string spring_form_of(boost::json::array sections);

/// Null if `served` does not have that form.
const boost::json::array* spring_sections(const boost::json::value& served);

/// Turns a tree into a section. Fails if that exceeds kMaxYamlBytes.
Result<boost::json::object> flatten(const boost::json::value& tree);

}  // namespace skerry::config::internal
