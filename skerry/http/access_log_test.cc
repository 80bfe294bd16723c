// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/access_log.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "skerry/async/panic.h"
#include "skerry/base/json.h"
#include "skerry/http/routes.h"
#include "skerry/http/testing/socket.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::http {
namespace {

using testing::run_served;
using testing::Served;

struct Lines {
  std::mutex mutex;
  std::vector<std::string> all;
};

class LineSink final : public telemetry::LogSink {
 public:
  explicit LineSink(std::shared_ptr<Lines> lines) : lines_(std::move(lines)) {}
  void write(std::string_view line) override {
    const std::lock_guard lock(lines_->mutex);
    lines_->all.emplace_back(line);
  }

 private:
  std::shared_ptr<Lines> lines_;
};

telemetry::TelemetryOptions options_with(const std::shared_ptr<Lines>& lines) {
  telemetry::TelemetryOptions options;
  options.service = "test";
  options.log.sink = std::make_unique<LineSink>(lines);
  return options;
}

void add_routes(Routes& routes) {
  routes.use(request_id());
  routes.use(access_log());
  routes.get("/text/{name}", [](Request) -> Task<Response> { co_return text("hello"); });
  routes.get("/panic", [](Request) -> Task<Response> { panic("a bug"); });
  routes.get("/stream", [](Request) -> Task<Response> {
    co_return Response::stream(200, {}, [](BodyWriter body) -> Task<> {
      co_await body.write("one");
      co_await body.write("three");
    });
  });
}

TEST(AccessLog, has_a_line_for_every_request) {
  const auto lines = std::make_shared<Lines>();
  telemetry::Telemetry telemetry(options_with(lines));
  Routes routes;
  add_routes(routes);
  testing::run_limited([&]() -> Task<> {
    std::optional<telemetry::AttachTelemetry> attached(telemetry);
    Server server(routes.handler());
    const net::Address address = co_await server.listen(testing::any_port());
    attached.reset();
    Client client;
    for (const std::string target : {"/text/bob?secret=1", "/panic", "/stream", "/nowhere"}) {
      Response response = co_await client.get("http://" + address.to_string() + target);
      (void)co_await response.body.read_all(1000);
    }
    co_await server.stop(std::chrono::seconds(1));
  });
  std::vector<std::string> told;
  for (const std::string& line : lines->all) {
    const boost::json::value json = parse_json_value(line).value();
    if (json.at("message") != "request") continue;
    const boost::json::object& fields = json.at("fields").as_object();
    told.push_back(fmt::format("{} {} '{}' {} {}", std::string_view(fields.at("method").as_string()),
                               std::string_view(fields.at("path").as_string()),
                               std::string_view(fields.at("route").as_string()), fields.at("status").as_int64(),
                               fields.at("bytes").as_int64()));
    EXPECT_EQ(fields.at("request_id").as_string().size(), 32U);
  }
  ASSERT_EQ(told.size(), 4U);
  EXPECT_EQ(told[0], "GET /text/bob '/text/{name}' 200 5");
  EXPECT_EQ(told[1], "GET /panic '/panic' 500 0");
  EXPECT_EQ(told[2], "GET /stream '/stream' 200 8");
  EXPECT_TRUE(told[3].starts_with("GET /nowhere '' 404 ")) << told[3];
}

TEST(RequestId, uses_client_id_when_valid) {
  Routes routes;
  routes.use(request_id());
  routes.get("/", [](Request request) -> Task<Response> {
    co_return text(std::string(request.headers.get(kRequestIdField).value_or("")));
  });
  run_served(routes.handler(), [](Served served) -> Task<> {
    Client client;
    const std::string too_long(kMaxRequestIdBytes + 1, 'x');
    for (const std::string& sent : {std::string("a-1.B_2"), std::string("a b"), too_long, std::string()}) {
      Request request = served.request("GET", "/");
      co_await request.headers.set(kRequestIdField, sent);
      Response response = co_await client.send(std::move(request));
      const std::string seen = co_await response.body.read_all(1000);
      EXPECT_EQ(response.headers.get(kRequestIdField), seen);
      if (sent == "a-1.B_2") {
        EXPECT_EQ(seen, sent);
      } else {
        EXPECT_EQ(seen.size(), 32U);
      }
    }
  });
}

}  // namespace
}  // namespace skerry::http
