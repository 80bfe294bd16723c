// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/pool/call_span.h"

namespace skerry::sql::internal {

void mark_failed(telemetry::Span& span, const Error& failure) {
  const std::string_view sqlstate = failure.detail("sqlstate");
  span.fail(sqlstate.empty() ? code_name(failure.code()) : sqlstate, code_name(failure.code()));
  if (!sqlstate.empty()) span.set("db.response.status_code", sqlstate);
}

void mark_cancelled(telemetry::Span& span) { span.fail("CANCELLED", "the task was cancelled or its deadline passed"); }

void describe_call(telemetry::Span& span, const CallAttributes& call) {
  span.set("db.system.name", call.system);
  span.set("db.namespace", call.database);
  span.set("db.operation.name", call.operation);
  if (!call.table.empty()) span.set("db.collection.name", call.table);
  span.set("server.address", call.host);
  span.set("server.port", std::int64_t{call.port});
}

}  // namespace skerry::sql::internal
