// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the readers of what a PostgreSQL server sends.
#include "skerry/base/check.h"
#include "skerry/sql/postgres/error.h"
#include "skerry/sql/postgres/wire.h"

namespace skerry::sql::internal::postgres {
namespace {

void check_reply(const Reply& reply, std::optional<ResultShape>& shape) {
  if (reply.type == ReplyType::kRowDescription) shape = read_row_description(reply.body);
  (void)read_parameter_description(reply.body);
  (void)read_notification(reply.body);
  (void)read_changed_rows(reply.body);
  (void)statement_error(reply.body);
  std::vector<Value> values;
  for (const bool is_binary : {false, true}) {
    const bool is_row = shape && read_data_row(reply.body, *shape, is_binary, values);
    SKERRY_CHECK(!is_row || values.size() == shape->names->size(), "a row does not match its columns");
  }
}

void check_replies(std::string_view bytes) {
  ReplyBuffer buffer;
  std::optional<ResultShape> shape;
  while (!bytes.empty()) {
    const std::span<char> space = buffer.space();
    const std::size_t size = bytes.copy(space.data(), std::min<std::size_t>(space.size(), 7));
    buffer.add(size);
    bytes.remove_prefix(size);
    while (const std::optional<Reply> reply = buffer.next()) {
      if (reply->type == ReplyType::kMalformed) return;
      check_reply(*reply, shape);
    }
    buffer.shrink();
  }
}

}  // namespace
}  // namespace skerry::sql::internal::postgres

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  skerry::sql::internal::postgres::check_replies(std::string(data, data + size));
  return 0;
}
