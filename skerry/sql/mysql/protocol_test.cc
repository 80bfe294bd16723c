// SPDX-License-Identifier: Apache-2.0
//
// What a real server does not show. tests/conformance/mysql has the rest.
#include <gtest/gtest.h>

#include "skerry/base/encoding.h"
#include "skerry/sql/mysql/error.h"
#include "skerry/sql/mysql/login.h"
#include "skerry/sql/mysql/reply.h"

namespace skerry::sql::internal::mysql {
namespace {

using namespace std::string_literals;

TEST(MysqlPackets, a_payload_that_fills_its_last_packet_is_followed_by_an_empty_one) {
  for (const std::size_t size : {std::size_t{0}, kMaxPacketBytes - 1, kMaxPacketBytes, kMaxPacketBytes + 1}) {
    std::string bytes;
    append_packets(bytes, std::string(size, 'x'));
    EXPECT_EQ(bytes.size(), size + (size < kMaxPacketBytes ? 4 : 8));
    append_packets(bytes, "next");
    PacketBuffer buffer;
    std::vector<std::size_t> sizes;
    for (std::size_t done = 0; done < bytes.size();) {
      const std::span<char> space = buffer.space().value();
      const std::size_t copied = bytes.copy(space.data(), space.size(), done);
      buffer.add(copied);
      done += copied;
      while (const auto payload = buffer.next()) sizes.push_back(payload->size());
    }
    EXPECT_EQ(sizes, (std::vector<std::size_t>{size, 4}));
  }
}

TEST(MysqlReply, a_request_for_a_local_file_and_a_short_packet_are_refused) {
  for (const std::string& packet : {"\xfbnotes.txt"s, ""s, "\0\1"s, "\xfd\xff\xff\xff"s})
    EXPECT_EQ(Reply(Command::kQuery, std::make_shared<KnownStatement>(), 1).take(packet),
              Result<>(fail(malformed_reply())));
}

TEST(MysqlError, a_message_has_the_key_and_no_value) {
  const Error error = server_error("\xff\x26\4#23000Duplicate entry 'it' for key 'secret' for key 'users.email'");
  EXPECT_EQ(error.to_string(), "ALREADY_EXISTS: Duplicate entry '...' for key 'users.email' (MySQL error 1062)");
  EXPECT_EQ(error.detail("constraint"), "users.email");
}

TEST(MysqlError, a_full_disk_is_no_programming_mistake) {
  EXPECT_EQ(server_error("\xff\3\0#HY000Error writing file (OS errno 28 - No space left on device)"s).code(),
            Code::kResourceExhausted);
  EXPECT_TRUE(ends_connection(server_error("\xff\x3e\6#HY000'binlog_error_action' is set to 'ABORT_SERVER'")));
}

TEST(MysqlError, a_signal_with_a_number_of_its_own_is_a_refusal) {
  EXPECT_EQ(server_error("\xff\x31\x75#45000sold out").code(), Code::kFailedPrecondition);
}

Result<Greeting> greeting_of(const std::string& version) {
  return read_greeting("\n" + version + '\0' + std::string(43, 'n') + "\0caching_sha2_password\0"s);
}

TEST(MysqlLogin, an_old_server_is_refused) {
  for (const char* version : {"8.0.17", "9.1.0-log", "5.5.5-10.11.6-MariaDB", "11.8.2-MariaDB"})
    EXPECT_TRUE(greeting_of(version)) << version;
  for (const char* version : {"5.7.44", "8.0.16", "5.5.5-10.3.1-MariaDB"})
    EXPECT_FALSE(greeting_of(version)) << version;
  EXPECT_TRUE(greeting_of("8.0.11-TiDB-v8.5.0").error().message().contains("no serializable transactions"));
}

// A server hides a wrong proof, by asking for the password instead.
TEST(MysqlLogin, the_proof_for_the_servers_cache_is_right) {
  Login login(greeting_of("8.4.2").value(), "secret", Transport::kTcp);
  EXPECT_TRUE(
      hex_encode(login.start("u")).contains("12237e3647e33196e46d6d0326f67725fe3e4cae9575c7c380d4dc033fd98aa2"));
  EXPECT_EQ(login.take("\1\3").value(), std::nullopt);
  EXPECT_FALSE(login.is_done());
}

TEST(MysqlLogin, the_password_never_crosses_plain_tcp) {
  Login login(greeting_of("8.4.2").value(), "secret", Transport::kTcp);
  EXPECT_EQ(login.take("\1\4").value(), "\2");
  EXPECT_FALSE(login.take("\1no key"));
  EXPECT_FALSE(login.take("\xfemysql_clear_password\0"s + std::string(20, 'n')));
}

}  // namespace
}  // namespace skerry::sql::internal::mysql
