// SPDX-License-Identifier: Apache-2.0
//
// Merges the shared documents, a service's own and those of its profiles into the one that the service reads. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "skerry/config/formats/schema_set.h"
#include "skerry/config/internal/reader.h"

namespace skerry::config::internal {

struct Composed {
  /// Nullopt without any layer.
  std::optional<std::string> document;
  std::vector<std::string> warnings = {};
};

/// `layers` are served forms, the weakest first. `schema` is null if there is none; a text then hides the layers below.
Result<Composed> compose(const std::vector<std::string>& layers, const boost::json::value& schema,
                         const Reader& reader);

/// Checks a document before it is published. Of Spring's, it checks each section as far as no reader is needed.
SchemaSet::Problems check_served_form(const boost::json::value& served, const std::vector<boost::json::value>& schemas);

}  // namespace skerry::config::internal
