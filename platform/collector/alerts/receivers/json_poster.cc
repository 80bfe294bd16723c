// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/receivers/json_poster.h"

#include <algorithm>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/base/version.h"
#include "skerry/http/client.h"
#include "skerry/http/response_error.h"
#include "skerry/http/uri.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::collector::alerts {
namespace {

constexpr std::size_t kMaxReceiverResponseBytes = 64 * 1024;
constexpr std::size_t kMaxReceiverErrorBytes = 400;
/// Shorter parts of a URL are words such as "hook", and removing them would garble messages.
constexpr std::size_t kMinTokenBytes = 8;

}  // namespace

Result<JsonPoster> JsonPoster::make(const std::string& url, const ReceiverHttp& settings,
                                    std::vector<std::string> secrets) {
  const Result<http::Uri> uri = http::Uri::parse(url);
  if (!uri) return fail(Error::invalid_argument("the url is invalid"));
  http::ClientOptions options{.redirects = {.max = 0}};
  if (uri->scheme == "https") {
    Result<std::shared_ptr<net::TlsClient>> tls = settings.tls_config.make_client({"http/1.1"});
    if (!tls) return fail(std::move(tls));
    options.tls = *std::move(tls);
  }
  if (auto proxy = http::Proxy::parse(settings.proxy_url.value)) options.proxies = {.http = *proxy, .https = *proxy};
  const ClientBasicAuth& user = settings.basic_auth;
  const std::string credentials = user.username.empty() ? settings.authorization.credentials.value
                                                        : base64_encode(user.username + ":" + user.password.value);
  Result<> added = options.headers.add("user-agent", fmt::format("Skerry/{}", kVersion));
  if (added && !credentials.empty()) {
    added = options.headers.add("authorization",
                                (user.username.empty() ? settings.authorization.type : "Basic") + " " + credentials);
  }
  if (!added) return fail(Error::invalid_argument("the credentials are not valid in a header"));
  secrets.insert(secrets.end(), {credentials, user.password.value});
  const std::string target = uri->target();
  for (std::size_t begin = 0; begin < target.size();) {
    const std::size_t end = std::min(target.size(), target.find_first_of("/?&=", begin));
    if (end - begin >= kMinTokenBytes) secrets.push_back(target.substr(begin, end - begin));
    begin = end + 1;
  }
  std::erase(secrets, "");
  JsonPoster poster;
  poster.client_ = std::make_shared<http::Client>(std::move(options));
  poster.secrets_ = std::move(secrets);
  return poster;
}

Task<std::string> JsonPoster::post(JsonPost request) const {
  Result<std::string> body = co_await exchange(std::move(request)).result();
  if (!body) co_return without_secrets(body.error());
  co_return *std::move(body);
}

Task<std::string> JsonPoster::exchange(JsonPost request) const {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  // Not Client::post(): its deadline error names the path, and a cancellation bypasses without_secrets().
  http::Request message = co_await http::request_to("POST", request.url, std::move(request.body));
  co_await message.headers.set("content-type", "application/json");
  http::Response response = co_await client_->send(std::move(message));
  // The status decides: a receiver that took the message must not get it again because of a long or broken response.
  Result<std::string> read = co_await response.body.read_all(kMaxReceiverResponseBytes).result();
  std::string body = std::move(read).value_or("");
  if (response.status / 100 == 2) co_return std::move(body);
  const bool transient = response.status == 408 || response.status == 429 || response.status >= 500;
  Error error = Error::make(transient ? Code::kUnavailable : Code::kFailedPrecondition, "the response was {}: {}",
                            response.status, body);
  const auto pause = http::internal::wanted_pause(response.headers);
  co_return pause ? retry_after(*pause, std::move(error)) : std::move(error);
}

Error JsonPoster::without_secrets(const Error& error) const {
  constexpr std::string_view kHidden = "<secret>";
  std::string message = error.message();
  for (const std::string& secret : secrets_) {
    for (std::size_t at = message.find(secret); at != std::string::npos;
         at = message.find(secret, at + kHidden.size())) {
      message.replace(at, secret.size(), kHidden);
    }
  }
  Error cleaned(error.code(), shortened(message, kMaxReceiverErrorBytes));
  const auto pause = retry_after(error);
  return pause ? retry_after(*pause, std::move(cleaned)) : cleaned;
}

}  // namespace skerry::platform::collector::alerts
