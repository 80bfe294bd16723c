// SPDX-License-Identifier: Apache-2.0
//
// Turns a section of a Spring document into the JSON that a schema describes, as Spring Boot's Binder fills a class
// with @ConfigurationProperties. Properties that match no field are ignored.
#pragma once

#include <boost/json/value.hpp>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::config::internal {

/// Returns nullopt for a value that is not known yet, which then becomes null.
using ResolveText = std::function<Result<std::optional<std::string>>(std::string_view)>;

/// Leaves out what `stronger` overrides. `schema` is null if there is none. A text that does not convert to its field's
/// type stays a string, for the JSON mapping to reject.
Result<boost::json::value> bind_section(const boost::json::object& section, const boost::json::value& schema,
                                        const boost::json::value& stronger, const ResolveText& resolve);

}  // namespace skerry::config::internal
