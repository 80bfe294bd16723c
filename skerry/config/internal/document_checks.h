// SPDX-License-Identifier: Apache-2.0
//
// What `skerry ctl config` needs to know about a document before it publishes it, and a service before it starts.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/config/document.h"

namespace skerry::config::internal {

/// The format that the end of a name stands for.
std::optional<Format> format_by_extension(std::string_view name);

/// Normalizes the document, and returns what its readers get. `schema` is null if there is none. `is_spring` stands in
/// for the mark of Spring's documents.
Result<std::string> prepare_document(Document& document, const boost::json::value& schema, bool is_spring);

/// Fails if the JSON of a project file's `config` has a field that none of the service's schemas has.
Result<> refuse_unknown_fields(std::string_view section, const std::vector<std::string>& schemas);

/// The keys of a YAML document that are served as numbers without their leading zero or plus sign.
std::vector<std::string> respelled_keys(const Document& document, std::string_view served);

}  // namespace skerry::config::internal
