// SPDX-License-Identifier: Apache-2.0
//
// The parts that need no server. tests/conformance/redis has the rest.
#include <gtest/gtest.h>

#include <cmath>
#include <map>

#include "skerry/async/runtime.h"
#include "skerry/redis/client/settings.h"
#include "skerry/redis/protocol/command_traits.h"
#include "skerry/redis/protocol/reply_parser.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::redis::internal {
namespace {

using namespace std::chrono_literals;

Result<Reply> parse_bytewise(std::string_view bytes) {
  ReplyParser parser(100'000);
  std::string_view input = bytes.substr(0, 0);
  for (std::size_t fed = 1; fed <= bytes.size(); ++fed) {
    input = {input.data(), input.size() + 1};
    Result<Reply*> reply = parser.parse(input);
    if (!reply) return fail(std::move(reply));
    if (*reply == nullptr) continue;
    EXPECT_EQ(fed, bytes.size());
    return **reply;
  }
  return fail(Error::out_of_range("incomplete"));
}

Reply parsed(std::string_view bytes) { return parse_bytewise(bytes).value(); }

TEST(ReplyParser, reads_every_type) {
  EXPECT_EQ(parsed("+OK\r\n").text(), "OK");
  EXPECT_EQ(parsed("$4\r\na\r\nb\r\n").text(), "a\r\nb");
  EXPECT_EQ(parsed("$0\r\n\r\n").type(), Reply::Type::kString);
  EXPECT_EQ(parsed("=6\r\ntxt:ab\r\n").text(), "ab");
  EXPECT_EQ(parsed("(123456789012345678901\r\n").text(), "123456789012345678901");
  EXPECT_EQ(parsed(":-9223372036854775808\r\n").integer(), INT64_MIN);
  EXPECT_EQ(parsed("#t\r\n").integer(), 1);
  EXPECT_EQ(parsed(",-inf\r\n").real(), -INFINITY);
  EXPECT_EQ(parsed("!8\r\nOOM full\r\n").error().code(), Code::kResourceExhausted);
  EXPECT_EQ(parsed("%1\r\n+k\r\n~2\r\n*0\r\n:7\r\n").field("k")[1].integer(), 7);
  EXPECT_EQ(parsed(">1\r\n+a\r\n").type(), Reply::Type::kPush);
  for (const char* null : {"_\r\n", "$-1\r\n", "*-1\r\n"}) EXPECT_TRUE(parsed(null).is_null());
}

TEST(Reply, gives_the_same_number_in_both_protocols) {
  for (const char* bytes : {":42\r\n", ",42\r\n", "$2\r\n42\r\n"}) {
    const Reply reply = parsed(bytes);
    EXPECT_EQ(reply.integer(), 42) << bytes;
    EXPECT_EQ(reply.to_integer().value(), 42) << bytes;
    EXPECT_EQ(reply.to_real().value(), 42) << bytes;
    EXPECT_EQ(reply.text(), "42") << bytes;
  }
  EXPECT_EQ(parsed(",1.5e+18\r\n").integer(), 1'500'000'000'000'000'000);
}

TEST(Reply, refuses_to_convert_what_is_not_a_number_of_that_kind) {
  for (const char* bytes : {"+12.50\r\n", ",0.5\r\n", ",1e+19\r\n", ",inf\r\n", "+\r\n", "*1\r\n:1\r\n"}) {
    EXPECT_EQ(parsed(bytes).to_integer().error().code(), Code::kFailedPrecondition) << bytes;
  }
  EXPECT_EQ(parsed("+12.50\r\n").to_real().value(), 12.5);
  EXPECT_EQ(parsed("+many\r\n").to_real().error().code(), Code::kFailedPrecondition);
  EXPECT_EQ(parsed("_\r\n").to_integer().error().code(), Code::kNotFound);
  EXPECT_EQ(parsed("-OOM full\r\n").to_integer().error().code(), Code::kResourceExhausted);
}

TEST(Reply, reads_only_a_missing_value_as_zero) {
  EXPECT_EQ(parsed("_\r\n").integer(), 0);
  EXPECT_EQ(parsed("_\r\n").real(), 0);
  EXPECT_THROW(parsed("+12.50\r\n").integer(), std::logic_error);
  for (const char* bytes : {"+many\r\n", "+\r\n", "-ERR 1\r\n", "*1\r\n:1\r\n"}) {
    EXPECT_THROW(parsed(bytes).integer(), std::logic_error) << bytes;
    EXPECT_THROW(parsed(bytes).real(), std::logic_error) << bytes;
  }
}

TEST(Reply, reads_pairs_in_every_shape) {
  for (const char* bytes : {"*4\r\n+a\r\n+1\r\n+b\r\n+2\r\n", "%2\r\n+a\r\n:1\r\n+b\r\n:2\r\n",
                            "*2\r\n*2\r\n+a\r\n,1\r\n*2\r\n+b\r\n,2\r\n"}) {
    const Reply reply = parsed(bytes);
    std::string entries;
    for (const auto& [key, value] : reply.pairs()) entries += key.text() + value.text();
    EXPECT_EQ(entries, "a1b2") << bytes;
    EXPECT_EQ(reply.field("b").integer(), 2) << bytes;
    EXPECT_TRUE(reply.field("c").is_null()) << bytes;
  }
}

TEST(Reply, errors_are_the_servers_fault) {
  for (const char* bytes :
       {"-NOAUTH\r\n", "-NOPERM key\r\n", "-OOM\r\n", "-WRONGTYPE\r\n", "-ERR max number of clients\r\n"}) {
    EXPECT_TRUE(parsed(bytes).error().is_server_fault()) << bytes;
  }
}

TEST(ReplyParser, skips_attributes_at_any_depth) {
  EXPECT_EQ(parsed("|1\r\n+a\r\n*1\r\n:1\r\n*2\r\n|0\r\n:2\r\n|1\r\n+b\r\n_\r\n:3\r\n"), parsed("*2\r\n:2\r\n:3\r\n"));
}

TEST(ReplyParser, rejects_malformed_and_oversized_replies) {
  std::string deep;
  for (std::size_t i = 0; i <= kMaxReplyDepth; ++i) deep += "*1\r\n";
  const std::string endless(kMaxReplyLineBytes, '+');
  for (const char* bytes : {"HTTP/1.1 400\r\n", "\r\n", "+a\n", ":1x\r\n", "$-2\r\n", "$1\r\nab\r\n", "#x\r\n",
                            "%-1\r\n", deep.c_str(), endless.c_str()}) {
    EXPECT_EQ(parse_bytewise(bytes).error().code(), Code::kInternal) << bytes;
  }
  for (const char* bytes : {"$18446744073709551615\r\n", "%4294967295\r\n", "*1000\r\n*1000\r\n"}) {
    EXPECT_EQ(parse_bytewise(bytes).error().code(), Code::kResourceExhausted) << bytes;
  }
}

TEST(Command, encodes_strings_numbers_and_containers) {
  const Command command("HSET", "", std::map<std::string, double>{{"a\r\n", 1.5}}, -7);
  std::string wire;
  command.write_to(wire);
  EXPECT_EQ(wire, "*5\r\n$4\r\nHSET\r\n$0\r\n\r\n$3\r\na\r\n\r\n$3\r\n1.5\r\n$2\r\n-7\r\n");
  EXPECT_EQ(command[3], "1.5");
  EXPECT_EQ(command[5], "");
}

TEST(CommandTraits, finds_the_key_and_the_block_time) {
  const std::vector<std::pair<Command, std::optional<std::chrono::milliseconds>>> cases{
      {Command("get", "k"), std::nullopt},
      {Command("EVAL", "return 1", 1, "k"), std::nullopt},
      {Command("XINFO", "STREAM", "k"), std::nullopt},
      {Command("XREADGROUP", "GROUP", "block", "streams", "STREAMS", "k", ">"), std::nullopt},
      {Command("xread", "block", 30, "streams", "k", "$"), 30ms},
      {Command("BLPOP", "k", 1.5), 1500ms},
      {Command("BLMPOP", 0, 1, "k", "LEFT"), kBlocksForever}};
  for (const auto& [command, block_time] : cases) {
    const CommandTraits traits(command[0]);
    EXPECT_EQ(traits.slot(command), slot_of("k")) << command[0];
    EXPECT_EQ(traits.block_time(command), block_time) << command[0];
  }
}

TEST(RedisUrl, holds_credentials_hosts_and_parameters) {
  const auto settings = parse_settings({"rediss+sentinel://app:p%40:s@a,[::1],b:1/main/3?sentinel_password=x"}).value();
  EXPECT_TRUE(settings->uses_tls);
  EXPECT_EQ(settings->options.user, "app");
  EXPECT_EQ(settings->options.password, "p@:s");
  EXPECT_EQ(settings->options.sentinel_password, "x");
  EXPECT_EQ(settings->seeds, (std::vector<net::HostPort>{{"a", 26379}, {"::1", 26379}, {"b", 1}}));
  EXPECT_EQ(settings->primary_name, "main");
  EXPECT_EQ(settings->database, 3u);
  EXPECT_EQ(parse_settings({.url = "redis://:a@h", .password = "b"}).value()->options.password, "b");
}

TEST(RedisUrl, may_be_spelled_as_for_other_clients) {
  EXPECT_FALSE(parse_settings({"valkey://h"}).value()->uses_tls);
  EXPECT_TRUE(parse_settings({"valkeys+cluster://h"}).value()->uses_tls);
  EXPECT_EQ(parse_settings({"unix:///some/socket?db=2"}).value()->seeds.at(0).host, "unix:/some/socket");
  EXPECT_TRUE(parse_settings({"redis://h?protocol=3"}).value()->options.resp3);
  EXPECT_FALSE(parse_settings({"redis://h?protocol=2"}).value()->options.resp3);
}

TEST(RedisUrl, is_rejected_without_quoting_the_password) {
  for (const char* url :
       {"", "secret@h", "http://:secret@h", "redis://", "redis://u:secret/x@h", "redis://:secret%@h", "redis://a,b",
        "redis://h/secret", "redis://h?secret", "redis://h?ca=file", "redis://h:99999", "redis+cluster://h/1",
        "redis+sentinel://h", "redis+unix://h", "redis://h?protocol=4", "redis://h?server_name=h"}) {
    const auto settings = parse_settings({url});
    ASSERT_FALSE(settings.has_value()) << url;
    EXPECT_FALSE(settings.error().to_string().contains("secret")) << url;
  }
}

}  // namespace
}  // namespace skerry::redis::internal
