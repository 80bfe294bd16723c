// SPDX-License-Identifier: Apache-2.0
//
// A gateway with a stage of its own, which turns away old builds of a mobile app.
#include <charconv>
#include <string>

#include "skerry/gateway/program.h"
#include "skerry/http/http_error.h"

using namespace skerry;

struct AppBuild {
  int minimum = 0;
  std::string header = "x-app-build";

  Result<> validate() const {
    if (minimum < 1) return fail(invalid_field("minimum", "expected the oldest build that may call"));
    return {};
  }

  Task<http::Response> handle(gateway::Exchange exchange) const {
    const std::string_view text = exchange.request().headers.get(header).value_or("0");
    int build = 0;
    std::from_chars(text.data(), text.data() + text.size(), build);
    if (build < minimum) co_return http::http_error(403, "update the app to build {} or later", minimum);

    http::Response response = co_await exchange.next();
    co_await response.headers.set("x-minimum-build", std::to_string(minimum));
    co_return std::move(response);
  }
};
BOOST_DESCRIBE_STRUCT(AppBuild, (), (minimum, header))

int main(int argc, char** argv) { return gateway::Program().add<AppBuild>("app_build").run(argc, argv); }
