// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <sys/stat.h>

#include <fstream>

#include "platform/gateway/access_log/access_record.h"
#include "platform/gateway/access_log/log_file.h"
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::gateway {
namespace access_log_test {

using namespace std::chrono_literals;
using skerry::testing::eventually;

std::string content_of(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

MechanismState log_state(const Fixture& f) {
  const std::vector<MechanismState> states = f.gateway->states();
  return *std::ranges::find(states, std::string("access_log"), &MechanismState::kind);
}

TEST(GatewayAccessLog, refuses_pem_text_as_its_path) {
  EXPECT_TRUE(refusal_of("access_log: {path: '-----BEGIN a'}").contains("expected a file name"));
}

TEST(GatewayAccessLog, formats_escape_what_clients_send) {
  const AccessRecord record{.time = std::chrono::system_clock::time_point(86'400'007ms),
                            .duration = 1500us,
                            .client = "192.0.2.1",
                            .method = "GET",
                            .path = "/a",
                            .http_version = "1.1",
                            .user_agent = "a \"b\"",
                            .subject = "x\ny z",
                            .status = 200,
                            .body_bytes = 5};
  EXPECT_EQ(record.format(AccessLogFormat::kCombined),
            R"(192.0.2.1 - x\x0Ay\x20z [02/Jan/1970:00:00:00 +0000] "GET /a HTTP/1.1" 200 5 "-" "a \x22b\x22")"
            "\n");
  EXPECT_EQ(record.format(AccessLogFormat::kJson),
            R"({"time":"1970-01-02T00:00:00.007Z","client":"192.0.2.1","method":"GET","path":"/a",)"
            R"("http_version":"1.1","user_agent":"a \"b\"","subject":"x\ny z","status":200,"bytes":5,)"
            R"("duration_ms":1.500})"
            "\n");
  EXPECT_TRUE(
      record.format(AccessLogFormat::kEcs).contains(R"("http.response.body.bytes":5,"event.duration":1500000)"));
}

TEST(GatewayAccessLog, rotates_between_lines_and_reopens_a_moved_file) {
  const disk::TemporaryDirectory folder;
  const std::string path = folder.path("log");
  LogFile file({.path = path, .max_bytes = 5, .max_files = 2});
  std::string_view lines = "1\n2\n3\n4\nlonger line\n5\n";
  EXPECT_TRUE(file.append(lines));
  EXPECT_EQ(content_of(path + ".3"), "");
  EXPECT_EQ(content_of(path + ".2"), "3\n4\n");
  EXPECT_EQ(content_of(path + ".1"), "longer line\n");
  std::filesystem::rename(path, path + ".old");
  lines = "6\n";
  EXPECT_TRUE(file.append(lines));
  EXPECT_EQ(content_of(path + ".old"), "5\n");
  EXPECT_EQ(content_of(path), "6\n");
}

Task<http::Response> stream_or_hang(Event* arrived, http::Request request) {
  if (request.path() == "/hang") {
    arrived->set();
    co_await sleep(1h);
  }
  co_return http::text(std::string(1'000'000, 'x'));
}

TEST(GatewayAccessLog, logs_every_outcome_without_secrets_and_flushes_on_stop) {
  const disk::TemporaryDirectory folder;
  Event arrived;
  with_gateway([&](Fixture* f) -> Task<> {
    f->folder = folder.path();
    co_await f->serve("up", [&](http::Request request) { return stream_or_hang(&arrived, std::move(request)); });
    co_await f->start_yaml(R"(
access_log: {path: log, query_parameters: [page]}
routes: [{path_prefix: /old, service: up, rewrite: {prefix: /new}}, {path_prefix: /hang, service: up}])");
    co_await f->get("/old/a?code=secret&page=2;token=secret",
                    {{"authorization", "secret"},
                     {"cookie", "a=secret"},
                     {"referer", "https://u:secret@shop.example/a;jsessionid=secret/b?secret"}});
    http::Exchange leaving = co_await f->client.open(f->head("GET", "/hang"), true);
    co_await arrived.wait();
    leaving.cancel();
    co_await eventually([&] { return content_of(folder.path("log")).contains(R"("status":499)"); });
    co_await f->get("/none?secret");
  });
  const std::string text = content_of(folder.path("log"));
  EXPECT_EQ(std::ranges::count(text, '\n'), 3);
  EXPECT_FALSE(text.contains("secret")) << text;
  for (const char* part : {R"("path":"/old/a","query":"page=2")", R"("referer":"https://shop.example/a/b")",
                           R"("route":"/old","upstream":"up")", R"("status":200,"bytes":1000000)",
                           R"("error":"NOT_FOUND")", R"("trace_id":")"}) {
    EXPECT_TRUE(text.contains(part)) << part << text;
  }
}

TEST(GatewayAccessLog, a_stalled_reader_costs_counted_lines_but_no_requests) {
  const disk::TemporaryDirectory folder;
  ASSERT_EQ(::mkfifo(folder.path("pipe").c_str(), 0600), 0);
  const UniqueFd reader(::open(folder.path("pipe").c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  with_gateway([&](Fixture* f) -> Task<> {
    f->folder = folder.path();
    co_await f->start_yaml("access_log: {path: pipe, buffer_size: 64KiB}\nroutes: [{path_prefix: /up, service: up}]");
    const auto dropped = [f] { return std::stol(log_state(*f).details.at("dropped")); };
    std::int64_t sent = 0;
    for (; dropped() == 0; ++sent) EXPECT_EQ((co_await f->get("/" + std::string(1000, 'a'))).status, 404);
    std::int64_t received = 0;
    co_await eventually([&] {
      std::string bytes(64 * 1024, '\0');
      if (::read(reader.get(), bytes.data(), bytes.size()) > 0) received += std::ranges::count(bytes, '\n');
      return received + dropped() == sent;
    });
  });
}

TEST(GatewayAccessLog, reports_an_unwritable_file_and_recovers) {
  const disk::TemporaryDirectory folder;
  with_gateway([&](Fixture* f) -> Task<> {
    f->folder = folder.path();
    co_await f->start_yaml("access_log: {path: later/log}\nroutes: [{path_prefix: /up, service: up}]");
    co_await eventually([f] { return log_state(*f).state == "failing"; });
    std::filesystem::create_directory(folder.path("later"));
    co_await f->get("/after");
    co_await eventually([&] { return content_of(folder.path("later/log")).contains("/after"); });
  });
}

}  // namespace access_log_test

}  // namespace skerry::platform::gateway
