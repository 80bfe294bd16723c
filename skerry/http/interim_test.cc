// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/interim.h"

#include "skerry/async/scope.h"
#include "skerry/http/testing/socket.h"

namespace skerry::http::testing {
namespace {

/// Responds with the number of interim responses that it could send.
Task<Response> hint_repeatedly(Request) {
  for (const int status : {100, 101, 200}) EXPECT_FALSE(send_interim({.status = status}));
  co_await with_scope([](Scope& scope) -> Task<> {
    scope.go([]() -> Task<> {
      EXPECT_FALSE(send_interim({.status = 103}));
      co_return;
    });
    co_return;
  });
  ResponseHead hints{.status = 103};
  co_await hints.headers.add("link", "</app.css>; rel=preload; as=style");
  std::size_t sent = 0;
  while (send_interim(hints)) ++sent;
  co_return text(std::to_string(sent));
}

TEST(Interim, reaches_only_the_observer_of_its_task_up_to_the_limit) {
  run_served(hint_repeatedly, [](Served served) -> Task<> {
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (const Protocol protocol : {Protocol::kHttp1, Protocol::kHttp2}) {
        scope.go([&served, protocol]() -> Task<> {
          Client client({.protocol = protocol});
          EXPECT_EQ((co_await client.get(served.url("/unobserved"))).status, 200);
          std::size_t links = 0;
          const InterimObserver observer(
              [&](const ResponseHead& head) { links += head.headers.get_all("link").size(); });
          const Response response = co_await client.get(served.url("/"));
          EXPECT_EQ(links, kMaxInterimResponses);
          EXPECT_FALSE(response.headers.contains("link"));
        });
      }
      co_return;
    });
  });
}

TEST(Interim, is_not_sent_to_http10_clients) {
  run_served(hint_repeatedly, [](Served served) -> Task<> {
    const std::unique_ptr<RawConnection> raw = co_await RawConnection::open(served.address);
    co_await raw->send("GET / HTTP/1.0\r\n\r\n");
    const std::string response = co_await raw->receive_to_end();
    EXPECT_TRUE(response.starts_with("HTTP/1.1 200") && response.ends_with("\r\n0")) << response;
  });
}

}  // namespace
}  // namespace skerry::http::testing
