// SPDX-License-Identifier: Apache-2.0
//
// Reads lines from the collector's log search. A server without it, such as Jaeger, has none.
#pragma once

#include <boost/json/value.hpp>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/dashboard/api/query_proxy.h"

namespace skerry::platform::dashboard {

struct StoredLine {
  std::string time;
  std::string service = {};
  std::string instance = {};
  std::string trace_id = {};
  std::string message = {};
  std::map<std::string, boost::json::value> fields = {};
  std::map<std::string, boost::json::value> resource = {};

  /// A field or else an attribute of the resource, as text; empty if it has neither.
  std::string field(const std::string& name) const;
};
BOOST_DESCRIBE_STRUCT(StoredLine, (), (time, service, instance, trace_id, message, fields, resource))

struct StoredLines {
  /// Newest first.
  std::vector<StoredLine> lines;
  /// Set if there may be older ones.
  std::optional<std::string> next_cursor = {};
};
BOOST_DESCRIBE_STRUCT(StoredLines, (), (lines, next_cursor))

/// `filters` is the percent-encoded query of GET /api/logs, without a limit.
Task<StoredLines> read_stored_lines(QueryProxy* query, std::string filters, std::size_t limit);

}  // namespace skerry::platform::dashboard
