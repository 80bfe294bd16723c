// SPDX-License-Identifier: Apache-2.0
//
// ApiClient calls one outside HTTP API, such as a payment provider's, with its base URL, key, timeout, retries and
// circuit breaker declared once (docs/build/outside-apis.md). A handler can pass its errors on: the log gets the cause,
// and the handler's client gets a general 500, or 503 for a temporary failure.
//
//   const ApiClient pay(app, "pay", {.url = "https://api.pay.example/v1", .key = ApiKey::bearer(secret)});
//   Charge charge = co_await pay.get<Charge>({"/charges/{}", id});
#pragma once

#include <boost/json/fwd.hpp>
#include <fmt/format.h>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/async/task.h"
#include "skerry/base/json.h"
#include "skerry/base/result.h"
#include "skerry/http/head.h"
#include "skerry/http/proxy.h"
#include "skerry/http/typed.h"
#include "skerry/net/tls.h"
#include "skerry/resilience/circuit_breaker.h"
#include "skerry/resilience/retry_state.h"

namespace skerry {

class Service;
namespace internal {
class ApiCaller;
}

/// Names and values, not encoded. A name may repeat.
using ApiFields = std::vector<std::pair<std::string, std::string>>;

/// Where a secret comes from. It is read for each call, without the white space around it.
class ApiSecret {
 public:
  /// A member of the live configuration: {config, &ShopConfig::pay_key}.
  template <class T>
  ApiSecret(Live<T> config, std::string T::* member)
      : read_([config = std::move(config), member] { return (*config.get()).*member; }) {}
  /// A fixed value, such as that of a flag.
  ApiSecret(std::string value) : read_([value = std::move(value)] { return value; }) {}
  ApiSecret(const char* value) : ApiSecret(std::string(value)) {}
  /// Any other source. The function is called on any thread, and must not block.
  template <class F>
    requires std::is_invocable_r_v<std::string, const F&>
  ApiSecret(F read) : read_(std::move(read)) {}

 private:
  friend class internal::ApiCaller;
  std::function<std::string()> read_;
};

/// How a request presents its secret.
class ApiKey {
 public:
  /// `Authorization: Bearer SECRET`.
  static ApiKey bearer(ApiSecret token) { return {Place::kBearer, "authorization", std::move(token)}; }
  /// `Authorization: Basic ...`.
  static ApiKey basic(ApiSecret user, ApiSecret password) {
    return {Place::kBasic, "authorization", std::move(user), std::move(password)};
  }
  /// For an API that takes its key as the user, with an empty password.
  static ApiKey basic(ApiSecret key) { return {Place::kBasic, "authorization", std::move(key)}; }
  static ApiKey header(std::string name, ApiSecret value) {
    return {Place::kHeader, std::move(name), std::move(value)};
  }
  static ApiKey query(std::string name, ApiSecret value) { return {Place::kQuery, std::move(name), std::move(value)}; }

 private:
  friend class internal::ApiCaller;
  enum class Place : std::uint8_t { kBearer, kBasic, kHeader, kQuery };
  ApiKey(Place place, std::string name, ApiSecret secret, std::optional<ApiSecret> password = std::nullopt)
      : place_(place), name_(std::move(name)), secret_(std::move(secret)), password_(std::move(password)) {}

  Place place_;
  std::string name_;
  ApiSecret secret_;
  std::optional<ApiSecret> password_;
};

struct ApiOptions {
  /// The base URL, with an optional path and without a query. No request goes to a URL that is not below it.
  std::string url = {};
  std::optional<ApiKey> key = std::nullopt;
  /// Sent with every call. They replace the default User-Agent and Accept.
  ApiFields headers = {};
  /// The limit for a whole call: its attempts, the delays between them, and reading the response.
  std::chrono::milliseconds timeout = std::chrono::seconds(10);
  /// The limit for a response's body, after decompression.
  std::size_t max_response_bytes = kMaxJsonBytes;
  /// For repeatable calls, after a failed connection or the status 429, 502, 503 or 504. Other calls are retried only
  /// if no server has processed them. A Retry-After above `backoff.max` ends the call. Without a budget, the client
  /// has its own.
  RetryPolicy retry = {.backoff = {.first = std::chrono::milliseconds(100), .max = std::chrono::seconds(5)}};
  /// It counts calls, not attempts. Timeouts, failed connections and the API's own failures count against it, but a
  /// refusal such as 404 or 429 does not.
  CircuitBreakerPolicy breaker = {};
  /// For a private CA or a client certificate. If null, the system's CAs are trusted.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  http::ProxyOptions proxies = {};
};

/// The part of a URL after the base URL: "/charges", or {"/charges/{}?expand={}", id, what}. Each {} takes the next
/// value, percent-encoded. A call fails with INVALID_ARGUMENT if a value makes a segment empty, "." or "..".
class ApiPath {
 public:
  ApiPath(const char* literal) : text_(literal) {}
  template <class First, class... Rest>
  ApiPath(const char* pattern, const First& first, const Rest&... rest)
      : text_(pattern), values_{text_of(first), text_of(rest)...} {}
  /// A path that is encoded already, or a whole URL below the base URL.
  static ApiPath encoded(std::string text) {
    ApiPath path("");
    path.text_ = std::move(text);
    path.is_encoded_ = true;
    return path;
  }
  /// A link from the API, such as that to its next page: a whole URL, or a path from the server's root, which includes
  /// the base URL's path.
  static ApiPath link(std::string text) {
    ApiPath path = encoded(std::move(text));
    path.is_link_ = true;
    return path;
  }

 private:
  friend class internal::ApiCaller;
  template <class T>
  static std::string text_of(const T& value) {
    if constexpr (internal::HasValueText<T>) {
      return internal::text_of_value(value);
    } else if constexpr (requires { value.to_string(); }) {
      return value.to_string();
    } else {
      return fmt::format("{}", value);
    }
  }

  std::string text_;
  std::vector<std::string> values_;
  bool is_encoded_ = false;
  bool is_link_ = false;
};

/// The body of a request. The default is none.
class ApiBody {
 public:
  ApiBody() = default;
  /// JSON, from a described struct, a vector, a map or a boost::json::value.
  template <class C>
    requires http::JsonContent<C> || std::same_as<C, boost::json::value>
  ApiBody(const C& content) : type_("application/json"), bytes_(to_json(content)) {}
  /// application/x-www-form-urlencoded.
  static ApiBody form(const ApiFields& fields);
  static ApiBody raw(std::string content_type, std::string bytes);

 private:
  friend class internal::ApiCaller;
  std::string type_;
  std::string bytes_;
};

struct ApiCallOptions {
  ApiFields query = {};
  /// They replace the client's headers of the same names, including that of its key.
  ApiFields headers = {};
  /// Replaces the client's timeout.
  std::optional<std::chrono::milliseconds> timeout = std::nullopt;
  /// Whether the call may be sent twice. By default, any may but a POST or PATCH without an Idempotency-Key header.
  std::optional<bool> is_repeatable = std::nullopt;
};

/// A response with its whole body. Its text is the API's own: it may quote the key, and is not meant for end users.
class ApiResponse : public http::ResponseHead {
 public:
  const std::string& body() const { return body_; }

  /// Fails unless the status is 2xx. The error has the status's code, and carries the status (http::status_of) and
  /// Retry-After (retry_after).
  Result<> check() const;

  /// Parses the body, whatever the status. An empty body counts as null if T is optional. Fails with INTERNAL.
  template <class T>
  Result<T> json() const {
    if constexpr (internal::kIsOptional<T>) {
      if (body_.empty()) return T();
    }
    Result<T> content = parse_json<T>(body_, {.bytes_max = body_.size()});
    if (!content) return fail(unfit(content.error()));
    return content;
  }

  /// Like check() followed by json().
  template <class T>
  Result<T> value() const {
    if (Result<> accepted = check(); !accepted) return fail(std::move(accepted));
    return json<T>();
  }

 private:
  friend class internal::ApiCaller;
  Error unfit(const Error& error) const;

  std::string body_;
  /// Such as "pay: GET /v1/charges".
  std::string call_;
  std::string authority_;
  /// What an error must not quote.
  std::vector<std::string> secrets_;
};

/// A thread-safe handle: copies share the connections, the retry budget and the circuit breaker. Do not call it after
/// the service has stopped.
///
/// A call fails with UNAVAILABLE if the API cannot be reached or the breaker is open, DEADLINE_EXCEEDED after the
/// timeout, RESOURCE_EXHAUSTED if the body is too large, and FAILED_PRECONDITION if the key is empty. The typed calls
/// also fail like ApiResponse::value(). Without a T, they ignore the body. The caller's deadline and cancellation
/// apply. A request carries the trace id and a User-Agent with the service's name, but no baggage. An error quotes the
/// first 300 bytes of the body, except that of a 401, and one that has eight letters or digits in a row from the key.
class ApiClient {
 public:
  /// Call before run() or in on_start. `name` stands for the API in errors and in tests. The service does not start if
  /// an option is invalid, or if the key is empty once the configuration and the earlier on_start hooks have run.
  ApiClient(Service& app, std::string name, ApiOptions options);

  template <class T = void>
  Task<T> get(ApiPath path, ApiCallOptions options = {}) const {
    return call<T>("GET", std::move(path), {}, std::move(options));
  }
  /// Like get(), but returns nullopt for 404.
  template <class T>
  Task<std::optional<T>> find(ApiPath path, ApiCallOptions options = {}) const {
    return found<T>(send("GET", std::move(path), {}, std::move(options)));
  }
  template <class T = void>
  Task<T> post(ApiPath path, ApiBody body = {}, ApiCallOptions options = {}) const {
    return call<T>("POST", std::move(path), std::move(body), std::move(options));
  }
  template <class T = void>
  Task<T> put(ApiPath path, ApiBody body = {}, ApiCallOptions options = {}) const {
    return call<T>("PUT", std::move(path), std::move(body), std::move(options));
  }
  template <class T = void>
  Task<T> patch(ApiPath path, ApiBody body = {}, ApiCallOptions options = {}) const {
    return call<T>("PATCH", std::move(path), std::move(body), std::move(options));
  }
  template <class T = void>
  Task<T> del(ApiPath path, ApiCallOptions options = {}) const {
    return call<T>("DELETE", std::move(path), {}, std::move(options));
  }

  /// Returns the last attempt's response, whatever its status. Follows up to five redirects that stay below the base
  /// URL and keep the method, and returns any other. If a refusal's body is too large, the response has none.
  Task<ApiResponse> send(std::string method, ApiPath path, ApiBody body = {}, ApiCallOptions options = {}) const;

 private:
  template <class T>
  Task<T> call(std::string method, ApiPath path, ApiBody body, ApiCallOptions options) const {
    if constexpr (std::is_void_v<T>) {
      return command(std::move(method), std::move(path), std::move(body), std::move(options));
    } else {
      return parsed<T>(send(std::move(method), std::move(path), std::move(body), std::move(options)));
    }
  }
  Task<> command(std::string method, ApiPath path, ApiBody body, ApiCallOptions options) const;
  template <class T>
  static Task<T> parsed(Task<ApiResponse> sent) {
    const ApiResponse response = co_await std::move(sent);
    co_return co_await response.value<T>();
  }
  template <class T>
  static Task<std::optional<T>> found(Task<ApiResponse> sent) {
    const ApiResponse response = co_await std::move(sent);
    if (response.status == 404) co_return std::nullopt;
    co_return std::optional<T>(co_await response.value<T>());
  }

  std::shared_ptr<internal::ApiCaller> caller_;
};

}  // namespace skerry
