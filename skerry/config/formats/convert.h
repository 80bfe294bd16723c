// SPDX-License-Identifier: Apache-2.0
//
// Converts a document to the form that readers get from the registry: JSON, or the text itself for Format::kText.
#pragma once

#include <string>

#include "skerry/config/document.h"
#include "skerry/config/formats/schema_set.h"

namespace skerry::config::internal {

/// Returns the document as UTF-8 without a byte order mark, and with LF line endings unless it is plain text.
/// `is_spring` stands in for the mark of Spring's documents, whose comments may have another encoding.
Result<Document> normalize(Document document, bool is_spring = false);

/// Precondition: the document is normalized. Where YAML and properties leave the type of a value open, the schemas
/// decide it: `zip: 01234` is a string for a string field.
Result<std::string> served_form(const Document& document, const SchemaSet& schemas);

}  // namespace skerry::config::internal
