// SPDX-License-Identifier: Apache-2.0
//
// MySQL sends and takes times without a zone. StoredTimes converts between them and UTC. Pure.
#pragma once

#include "skerry/base/internal/time_zone.h"
#include "skerry/sql/backend/parameter_uses.h"
#include "skerry/sql/mysql/columns.h"

namespace skerry::sql::internal::mysql {

struct StoredTimes {
  /// That of the session, unless it is UTC.
  std::optional<skerry::internal::TimeZone> zone;
  bool reads_zero_as_null = false;

  /// Gives a time the form of a Timestamp, so that it means the same when it is passed back as an argument.
  void convert_row(std::span<Value> row, std::span<const ColumnType> columns) const;
  bool may_convert(const Value& argument) const;
  /// `form` is the result of form_for(). Sets `warning` if the local time does not tell the moment.
  Result<Value> convert_argument(const Value& argument, Value form, const ParameterUse& target,
                                 std::string_view& warning) const;
};

}  // namespace skerry::sql::internal::mysql
