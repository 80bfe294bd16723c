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

/// Fixed entries of the pg_type catalog.
enum class TypeOid : unsigned {
  kNone = 0,
  kBool = 16,
  kBytea = 17,
  kInt8 = 20,
  kInt2 = 21,
  kInt4 = 23,
  kText = 25,
  kOid = 26,
  kJson = 114,
  kFloat4 = 700,
  kFloat8 = 701,
  kByteaArray = 1001,
  kInt2Array = 1005,
  kInt4Array = 1007,
  kTextArray = 1009,
  kVarcharArray = 1015,
  kInt8Array = 1016,
  kChar = 1042,
  kVarchar = 1043,
  kDate = 1082,
  kTime = 1083,
  kTimestamp = 1114,
  kTimeArray = 1183,
  kTimestampTz = 1184,
  kInterval = 1186,
  kIntervalArray = 1187,
  kNumeric = 1700,
  kUuid = 2950,
  kJsonb = 3802,
  kFirstUserDefined = 16384,
};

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
/// Whether a double has more digits than survive the way from a decimal number and back, so that it may be rounded.
bool may_be_rounded(double number);
bool is_timestamp_without_zone(unsigned oid);
/// Appends one line of COPY's text format.
void append_copy_row(std::string& out, std::span<const Value> row);
std::string quote_identifier(std::string_view name);

}  // namespace skerry::sql::internal
