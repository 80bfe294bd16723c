// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles them; they are never run.
#include <chrono>
#include <memory>
#include <string>

#include "skerry/async/timeout.h"
#include "skerry/http/client.h"
#include "skerry/http/client_options.h"
#include "skerry/http/json_client.h"
#include "skerry/http/proxy.h"
#include "skerry/http/resolver.h"
#include "skerry/http/response_error.h"

namespace skerry::client_samples {

using namespace std::chrono_literals;

struct Book {
  std::string title;
};
BOOST_DESCRIBE_STRUCT(Book, (), (title))

Task<> client_sample() {
  http::Client client;
  http::Response response = co_await with_timeout(200ms, client.get("http://127.0.0.1:8080/users/u1"));
  std::string body = co_await response.body.read_all(1 << 20);
}

void client_options_sample() { http::Client client({.redirects = {.max = 0}, .first_byte_timeout = 500ms}); }

Task<> json_client_sample(http::Client& client, Book change) {
  Book book = co_await http::get_json<Book>(client, "http://library/books/1");
  Book added = co_await http::post_json<Book>(client, "http://library/books", Book{.title = "Dubliners"});
  co_await http::send_json(client, "PATCH", "http://library/books/1", change);  // discards the response body
}

Task<> proxy_sample() {
  http::Client client({.proxies = {.https = co_await http::Proxy::parse("http://user:secret@proxy:3128"),
                                   .direct = {".internal", "10.0.0.0/8"}}});
  http::Client as_curl_does({.proxies = co_await http::proxies_from_environment()});
}

void resolver_sample() {
  auto resolver = std::make_shared<http::StaticResolver>();
  resolver->set("user", {{.address = {"127.0.0.1", 7001}}, {.address = {"127.0.0.1", 7002}}});
  http::Client client({.resolver = resolver});
}

Task<> response_error_sample(http::Client& client, std::string url) {
  http::Response response = co_await http::error_for_status(co_await client.get(url));
}

}  // namespace skerry::client_samples
