// SPDX-License-Identifier: Apache-2.0
//
// The client samples in docs/build/http.md.
#include <gtest/gtest.h>

#include "skerry/http/compress.h"
#include "skerry/http/json_client.h"
#include "skerry/http/routes.h"
#include "skerry/http/testing/socket.h"

namespace books {
namespace {

using namespace skerry;
using namespace std::chrono_literals;

struct Novel {
  std::uint32_t id = 0;
  std::string title;
};
BOOST_DESCRIBE_STRUCT(Novel, (), (id, title))

Task<std::string> read_page(std::string url) {
  http::Client client({.decompress_bytes_max = 8 << 20, .first_byte_timeout = 2s, .total_timeout = 10s});
  http::Response response = co_await client.get(url);
  co_return co_await response.body.read_all(1 << 20);
}

Task<Novel> copy_novel(http::Client& client, std::string library) {
  const Novel novel = co_await http::get_json<Novel>(client, library + "/novels/1");
  const Novel added = co_await http::post_json<Novel>(client, library + "/novels", Novel{.title = novel.title});
  co_return added;
}

Task<http::Response> find_novels(http::Client& client, std::string library) {
  const std::string url = http::add_query(library + "/search", {{"text", "to & from"}, {"limit", "20"}});
  co_return co_await http::error_for_status(co_await client.get(url));
}

http::ClientOptions for_the_outside() {
  http::ClientOptions options;
  options.retry = RetryPolicy{.attempts = 4, .backoff = {.first = 100ms, .max = 5s}};
  options.proxies = {.https = http::Proxy{.address = {"proxy.internal", 3128}}, .direct = {".internal"}};
  return options;
}

void add_library(http::Routes& routes) {
  routes.use(http::compress());
  routes.get("/page", [](http::Request) -> Task<http::Response> { co_return http::text(std::string(10'000, 'p')); });
  routes.get("/novels/1", [](http::Request) -> Task<Novel> { co_return Novel{1, "Orlando"}; });
  routes.post("/novels", [](http::FromJson<Novel> novel) -> Task<Novel> { co_return Novel{2, novel->title}; });
  routes.get("/search", [](http::Request request) -> Task<http::Response> {
    const std::optional<std::string> text = co_await request.query_param("text");
    co_return http::text(*text);
  });
}

TEST(HttpClientGuide, pages_and_structs_are_read) {
  http::Routes routes;
  add_library(routes);
  http::testing::run_served(routes.handler(), [](http::testing::Served served) -> Task<> {
    EXPECT_EQ((co_await read_page(served.url("/page"))).size(), 10'000U);
    http::Client client(for_the_outside());
    EXPECT_EQ((co_await copy_novel(client, served.url(""))).title, "Orlando");
    http::Response found = co_await find_novels(client, served.url(""));
    EXPECT_EQ(co_await found.body.read_all(100), "to & from");
  });
}

}  // namespace
}  // namespace books
