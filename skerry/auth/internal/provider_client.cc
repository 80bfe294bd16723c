// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/internal/provider_client.h"

#include "skerry/async/timeout.h"
#include "skerry/base/encoding.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/log.h"

namespace skerry::auth::internal {

ProviderClient::ProviderClient(const ProviderConnection& connection)
    : timeout_(connection.timeout),
      client_({.tls = connection.tls,
               .resolver = connection.resolver,
               .redirects = {.max = 0},
               .max_waiting_requests = kMaxProviderWaiters}) {}

Task<http::Response> ProviderClient::send(http::Request request) {
  co_return co_await with_timeout(timeout_, exchange(std::move(request)));
}

Task<http::Response> ProviderClient::exchange(http::Request request) {
  http::Response response = co_await client_.send(std::move(request));
  std::string body = co_await response.body.read_all(kMaxProviderResponseBytes);
  response.body = http::Body(std::move(body));
  co_return std::move(response);
}

Task<std::string> ProviderClient::get(std::string url, std::string bearer_token) {
  http::Request request = co_await http::request_to("GET", url);
  if (!bearer_token.empty()) co_await request.headers.add("authorization", "Bearer " + bearer_token);
  const std::string path(request.path());
  http::Response response = co_await send(std::move(request));
  if (response.status != 200) co_return Error::unavailable("GET {} returned status {}", path, response.status);
  co_return response.body.take_bytes();
}

Task<http::Response> ProviderClient::post(std::string url, http::Query form, std::string client_id,
                                          std::string client_secret) {
  if (client_secret.empty()) form.add("client_id", client_id);
  http::Request request = co_await http::request_to("POST", url, form.to_string());
  request.headers.add_validated("content-type", "application/x-www-form-urlencoded");
  request.headers.add_validated("accept", "application/json");
  if (!client_secret.empty()) {
    const std::string pair = http::percent_encode(client_id) + ':' + http::percent_encode(client_secret);
    request.headers.add_validated("authorization", "Basic " + base64_encode(pair));
  }
  co_return co_await send(std::move(request));
}

Error ProviderClient::report_failure(std::string_view url, const Error& cause) {
  if (warnings_.allows()) {
    log::warning("a call to the identity provider failed",
                 {{"url", url.substr(0, url.find('?'))}, {"error", cause.to_string()}});
  }
  return retry_after(std::chrono::seconds(1),
                     Error::unavailable("the identity provider is unavailable; retry later").caused_by(cause));
}

}  // namespace skerry::auth::internal
