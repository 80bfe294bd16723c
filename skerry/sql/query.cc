// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/query.h"

#include <algorithm>
#include <iterator>

#include "skerry/sql/backend/binding.h"

namespace skerry::sql {

void internal::add_argument(Call& call, NamedArguments named) {
  std::ranges::move(named.values, std::back_inserter(call.names));
}

internal::Call internal::make_call(Engine engine, std::string_view sql, std::vector<Value> list) {
  return {std::string(sql), spread(engine, sql, std::move(list))};
}

Query& Query::append(Query part) {
  if (!call_.timeout) call_.timeout = part.call_.timeout;
  return append_call(std::move(part.call_));
}

Query& Query::timeout(std::chrono::milliseconds limit) {
  call_.timeout = internal::bounded_timeout(limit);
  return *this;
}

Query& Query::append_call(internal::Call part) {
  // After a space, a comment at the end of one part would swallow the next.
  if (!call_.sql.empty()) call_.sql += '\n';
  call_.sql += part.sql;
  std::ranges::move(part.arguments, std::back_inserter(call_.arguments));
  std::ranges::move(part.names, std::back_inserter(call_.names));
  return *this;
}

}  // namespace skerry::sql
