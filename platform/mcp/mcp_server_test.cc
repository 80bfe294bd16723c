// SPDX-License-Identifier: Apache-2.0
#include "platform/mcp/mcp_server.h"

#include <gtest/gtest.h>

#include "skerry/async/runtime.h"

namespace skerry::platform {
namespace {

Task<std::string> echo_api_target(std::string target) {
  if (target == "/api/project/services") co_return Error::not_found("no such route");
  if (target == "/api/traces/huge") co_return std::string(kMaxToolResultBytes + 1, 'x');
  co_return target;
}

std::string mcp_answer(std::string line) {
  Runtime runtime({.workers = 1});
  return runtime.run([&] { return answer_mcp(line, echo_api_target); }).value();
}

std::string tool_answer(std::string_view name, std::string_view arguments) {
  return mcp_answer(fmt::format(
      R"({{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{{"name":"{}","arguments":{}}}}})", name, arguments));
}

std::string tool_text(std::string_view text, bool is_error = false) {
  return fmt::format(
      R"({{"jsonrpc":"2.0","id":1,"result":{{"content":[{{"type":"text","text":"{}"}}],"isError":{}}}}})", text,
      is_error);
}

TEST(Mcp, accepts_a_known_revision_and_otherwise_offers_its_newest) {
  const auto agreed = [](std::string_view wanted, std::string_view expected) {
    return mcp_answer(
               fmt::format(R"({{"jsonrpc":"2.0","id":1,"method":"initialize","params":{{"protocolVersion":"{}"}}}})",
                           wanted))
        .contains(fmt::format(R"("protocolVersion":"{}")", expected));
  };
  EXPECT_TRUE(agreed("2024-11-05", "2024-11-05"));
  EXPECT_TRUE(agreed("1999-01-01", "2025-11-25"));
}

std::string stateless_answer(std::string_view method, std::string_view revision = "2026-07-28") {
  return mcp_answer(fmt::format(R"({{"jsonrpc":"2.0","id":1,"method":"{}","params":{{"name":"get_problems",)"
                                R"("_meta":{{"io.modelcontextprotocol/protocolVersion":"{}"}}}}}})",
                                method, revision));
}

TEST(Mcp, serves_the_stateless_revision_without_a_handshake) {
  EXPECT_TRUE(stateless_answer("server/discover").contains(R"("supportedVersions":["2026-07-28"])"));
  for (const std::string_view method : {"server/discover", "tools/list", "tools/call"}) {
    const std::string answer = stateless_answer(method);
    EXPECT_TRUE(answer.contains(R"("resultType":"complete")")) << answer;
    EXPECT_EQ(answer.contains(R"("ttlMs":60000,"cacheScope":"public")"), method != "tools/call") << answer;
  }
}

TEST(Mcp, refuses_a_request_of_an_unknown_revision_and_names_its_own) {
  const std::string answer = stateless_answer("tools/list", "2099-01-01");
  EXPECT_TRUE(answer.contains("-32022")) << answer;
  EXPECT_TRUE(answer.contains(R"("data":{"supported":["2026-07-28"],"requested":"2099-01-01"})")) << answer;
}

TEST(Mcp, turns_arguments_into_an_encoded_request) {
  EXPECT_EQ(tool_answer("search_logs", R"({"text":"a&b","limit":5,"level":null})"),
            tool_text("/api/logs?text=a%26b&limit=5"));
  EXPECT_EQ(tool_answer("get_service", R"({"name":"a/b"})"), tool_text("/api/project/services/a%2Fb"));
  EXPECT_EQ(tool_answer("read_api", R"({"path":"logs?text=a b"})"), tool_text("/api/logs?text=a%20b"));
  EXPECT_EQ(tool_answer("list_services", "{}"), tool_text("/api/registry/services"));
}

TEST(Mcp, tells_the_model_what_is_wrong_with_a_call) {
  EXPECT_EQ(tool_answer("get_trace", "{}"), tool_text("trace_id is required", true));
  EXPECT_EQ(tool_answer("search_logs", R"({"limit":"x"})"), tool_text("limit: expected a value of type integer", true));
  EXPECT_EQ(tool_answer("search_logs", R"({"colour":1})"), tool_text("search_logs has no argument colour", true));
  EXPECT_TRUE(tool_answer("read_api", R"({"path":"traces/huge"})").contains("ask for less"));
}

TEST(Mcp, answers_bad_messages_with_the_errors_of_json_rpc) {
  EXPECT_TRUE(mcp_answer("{").contains("-32700"));
  EXPECT_TRUE(mcp_answer('"' + std::string(kMaxMcpMessageBytes, 'x') + '"').contains("-32700"));
  for (const char* invalid : {"[]", "7", "{}", R"({"id":1,"method":"ping"})"}) {
    EXPECT_TRUE(mcp_answer(invalid).contains("-32600")) << invalid;
  }
  EXPECT_TRUE(mcp_answer(R"({"jsonrpc":"2.0","id":"a","method":"dance"})").contains("-32601"));
  EXPECT_TRUE(tool_answer("restart", "{}").contains("-32602"));
}

TEST(Mcp, does_not_answer_notifications_or_blank_lines) {
  const std::string notification = R"({"jsonrpc":"2.0","method":"notifications/initialized"})";
  EXPECT_EQ(mcp_answer(notification + "\r"), "");
  EXPECT_EQ(mcp_answer("\r"), "");
  EXPECT_EQ(mcp_answer("[" + notification + R"(,{"jsonrpc":"2.0","id":"a","method":"ping"}])"),
            R"([{"jsonrpc":"2.0","id":"a","result":{}}])");
}

}  // namespace
}  // namespace skerry::platform
