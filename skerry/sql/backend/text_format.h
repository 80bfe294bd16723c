// SPDX-License-Identifier: Apache-2.0
//
// PostgreSQL's text form of values, as used in parameters, results, arrays and COPY. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "skerry/sql/types.h"

namespace skerry::sql::internal {

/// Returns how to parse a column with this type OID.
TextKind kind_of_type(unsigned oid);
/// Text that is not of the given kind, such as a numeric with a fraction, stays text. A boolean becomes 0 or 1.
Value parse_text(std::string_view text, TextKind kind);
/// Appends nothing for NULL.
void append_text(std::string& out, const Value& value);
/// Like append_text(), but a real has no exponent unless it is huge or tiny, so that 100000.0 is also an integer.
void append_plain_text(std::string& out, const Value& value);
/// Whether a parameter of this type takes the value as it is, so that nothing is lost if its column has another type.
bool holds_unchanged(unsigned oid, const Value& value);
/// Says how a parameter of this type alters the value and what to do instead. Empty if nothing is known against it.
std::string_view surprising_conversion(unsigned oid, const Value& value);
bool is_timestamp_without_zone(unsigned oid);
/// Appends one line of COPY's text format.
void append_copy_row(std::string& out, std::span<const Value> row);
std::string quote_identifier(std::string_view name);

}  // namespace skerry::sql::internal
