// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the readers of what a server sends, and those of URLs and scripts.
#include "skerry/base/check.h"
#include "skerry/sql/mysql/login.h"
#include "skerry/sql/mysql/reply.h"
#include "skerry/sql/mysql/script.h"
#include "skerry/sql/mysql/url.h"

namespace skerry::sql::internal::mysql {
namespace {

void check_packets(std::string_view bytes) {
  std::vector<Reply> replies;
  for (const Command command : {Command::kQuery, Command::kPrepare, Command::kExecute})
    replies.emplace_back(command, std::make_shared<KnownStatement>(), 10);
  Login login({.nonce = std::string(20, 'n'), .plugin = "caching_sha2_password"}, "password", Transport::kTcp);
  bool is_logging_in = true;
  PacketBuffer buffer;
  for (const char byte : bytes) {
    buffer.space().value()[0] = byte;
    buffer.add(1);
    const auto packet = buffer.next();
    if (!packet) continue;
    (void)read_greeting(*packet);
    is_logging_in = is_logging_in && login.take(*packet);
    for (auto reply = replies.begin(); reply != replies.end();) {
      const bool goes_on = reply->take(*packet) && !reply->is_complete();
      for (const Row& row : reply->result().rows)
        SKERRY_CHECK(row.columns().size() == row.values().size(), "a row does not match its columns");
      reply = goes_on ? reply + 1 : replies.erase(reply);
    }
  }
}

void check_input(std::string_view text) {
  check_packets(text);
  (void)parse_url(text, "schema");
  (void)split_migration(text);
  for (const std::string& statement : split_statements(text)) {
    const StatementText scanned = scan_statement(statement);
    (void)find_parameter_uses(tokenize(statement, Engine::kMysql), Engine::kMysql);
    for (const std::size_t index : scanned.order)
      SKERRY_CHECK(index < scanned.arguments, "a parameter has no argument");
  }
}

}  // namespace
}  // namespace skerry::sql::internal::mysql

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  skerry::sql::internal::mysql::check_input({reinterpret_cast<const char*>(data), size});
  return 0;
}
