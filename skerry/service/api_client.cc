// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/api_client.h"

#include <algorithm>

#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/version.h"
#include "skerry/http/client.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/outside_hosts.h"
#include "skerry/http/media_type.h"
#include "skerry/http/response_error.h"
#include "skerry/http/uri.h"
#include "skerry/resilience/call_through.h"
#include "skerry/resilience/retry.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/service/lifecycle/state.h"
#include "skerry/service/service.h"
#include "skerry/telemetry/ambient.h"

namespace skerry {
namespace {

constexpr int kMaxRedirects = 5;
constexpr std::size_t kMaxQuotedBytes = 300;
constexpr std::size_t kTelltaleBytes = 8;
constexpr std::string_view kNotQuoted = "its text is left out, because it holds the key";

bool is_success(int status) { return status >= 200 && status < 300; }

std::string encode_fields(const ApiFields& fields) {
  http::Query query;
  for (const auto& [name, value] : fields) query.add(name, value);
  return query.to_string();
}

void append_to_query(std::string& query, std::string_view more) {
  if (!query.empty() && !more.empty()) query += '&';
  query += more;
}

Result<> replace_headers(http::Headers& headers, const ApiFields& fields) {
  for (const auto& [name, value] : fields) headers.remove(name);
  for (const auto& [name, value] : fields) {
    if (Result<> added = headers.add(name, value); !added) return added;
  }
  return {};
}

// Some servers decode a path before they split it, split it at a backslash too, or drop what follows a semicolon.
bool has_dot_segment(std::string_view path) {
  std::string decoded = http::percent_decode(path).value_or("..");
  std::ranges::replace(decoded, '\\', '/');
  for (std::string_view rest = decoded; !rest.empty();) {
    std::string_view segment = take_until(rest, '/');
    segment = take_until(segment, ';');
    if (segment == "." || segment == "..") return true;
  }
  return false;
}

// No escaping, case or encoding of a key changes these.
std::string letters_and_digits(std::string_view text) {
  std::string plain = lower_case(text);
  std::erase_if(plain, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); });
  return plain;
}

/// The start of the text, unless it has a piece of a secret: servers also quote a key in part.
std::optional<std::string_view> safe_quote(std::string_view text, const std::vector<std::string>& secrets) {
  // The quote may end within a key.
  const std::string_view start = text.substr(0, 2 * kMaxQuotedBytes);
  const std::string plain = letters_and_digits(start);
  for (const std::string& secret : secrets) {
    const std::string wanted = letters_and_digits(secret);
    if (!secret.empty() && start.contains(secret)) return std::nullopt;
    const std::size_t size = std::min(wanted.size(), kTelltaleBytes);
    for (std::size_t at = 0; size > 0 && at + size <= wanted.size(); ++at) {
      if (plain.contains(std::string_view(wanted).substr(at, size))) return std::nullopt;
    }
  }
  return utf8_prefix(text, kMaxQuotedBytes);
}

bool keeps_method(std::string_view method, int status) {
  return status == 307 || status == 308 || (status >= 301 && status <= 303 && (method == "GET" || method == "HEAD"));
}

Task<> checked(Task<ApiResponse> sent) {
  const ApiResponse response = co_await std::move(sent);
  co_await response.check();
}

}  // namespace

namespace internal {

class ApiCaller {
 public:
  struct Call {
    std::string method;
    ApiPath path;
    ApiBody body;
    ApiCallOptions options;
    bool needs_body = true;
  };

  ApiCaller(std::string name, const std::string& service, ApiOptions options, http::Handler mock)
      : name_(std::move(name)),
        user_agent_(fmt::format("{} skerry/{}", service, kVersion)),
        options_(std::move(options)),
        mock_(std::move(mock)),
        base_(parse_base(mock_ && options_.url.empty() ? "http://mock.invalid" : options_.url)),
        breaker_(options_.breaker),
        client_({.tls = options_.tls,
                 .proxies = options_.proxies,
                 .redirects = {.max = 0},
                 .decompress_bytes_max = options_.max_response_bytes}) {}

  static ServiceState& state_of(Service& app) { return *app.state_; }

  /// Fails if no call could be made.
  static Task<> check(std::shared_ptr<ApiCaller> self) {
    const Result<Prepared> prepared = self->prepare({"GET", "", {}, {}});
    if (!prepared) co_await Error(prepared.error()).annotate("the API " + self->name_);
  }

  static Task<ApiResponse> send(std::shared_ptr<ApiCaller> self, Call call) {
    Result<Prepared> prepared = self->prepare(std::move(call));
    if (!prepared) co_return std::move(prepared).error().annotate(self->name_).with_private_message();
    // Baggage often names the user or the tenant.
    const telemetry::BaggageGuard no_baggage({});
    const Result<> sent =
        co_await call_through(self->breaker_, [&] { return self->send_in_time(&*prepared); }).result();
    if (prepared->response) co_return *std::move(prepared->response);
    Error error = sent.error();
    if (prepared->may_be_processed && http::is_retry_safe(error)) {
      error = Error(error.code(), "the request may have been processed, and its retry failed: " + error.message());
    }
    co_return http::internal::as_outside_error(std::move(error).annotate(prepared->name), self->base_->authority());
  }

 private:
  struct Prepared {
    Call call;
    std::string name = {};
    http::Uri url = {};
    http::Headers headers = {};
    /// "name=value" for a key in the query.
    std::string key_parameter = {};
    std::vector<std::string> secrets = {};
    bool may_be_processed = false;
    /// That of the latest attempt.
    std::optional<ApiResponse> response = std::nullopt;
  };

  // The error does not quote the URL, which may hold a password. The result's path does not end with a slash.
  static Result<http::Uri> parse_base(std::string_view text) {
    Result<http::Uri> url = http::Uri::parse(text);
    if (!url || !url->query.empty() || has_dot_segment(url->path)) {
      return fail(Error::failed_precondition("url: expected http(s)://HOST/PATH, without a user or a query"));
    }
    url->path = std::string(trim_end(url->path, "/"));
    return url;
  }

  bool is_below_base(const http::Uri& url) const {
    return url.scheme == base_->scheme && url.host == base_->host && url.port == base_->port &&
           (url.path == base_->path || url.path.starts_with(base_->path + '/')) && !has_dot_segment(url.path);
  }

  Result<http::Uri> url_of(const ApiPath& path) const {
    std::string text;
    std::string_view rest = path.text_;
    for (const std::string& value : path.values_) {
      const std::size_t place = rest.find("{}");
      if (place == std::string_view::npos) return fail(Error::internal("too many values for the path {}", path.text_));
      text += rest.substr(0, place);
      rest.remove_prefix(place + 2);
      if (value.empty() && !text.contains('?')) {
        return fail(Error::invalid_argument("a value for the path {} is empty", path.text_));
      }
      text += http::percent_encode(value);
    }
    if (!path.is_encoded_ && rest.contains("{}")) return fail(Error::internal("the path has a {{}} without a value"));
    // Links often have filters in their query, with bare punctuation.
    for (const char c : rest)
      text += path.is_encoded_ && std::string_view("{}|^` \"<>").contains(c) ? http::percent_encode({&c, 1})
                                                                             : std::string(1, c);
    if (text.starts_with('/') || (!path.is_link_ && (text.empty() || text.starts_with('?')))) {
      text = fmt::format("{}://{}{}{}", base_->scheme, base_->authority(), path.is_link_ ? "" : base_->path, text);
    }
    Result<http::Uri> url = http::Uri::parse(text);
    if (!url) return fail(Error::internal("expected an encoded path that starts with '/': {}", url.error().message()));
    if (!is_below_base(*url)) {
      Error error = Error::invalid_argument("the URL is not below {}, or has a dot segment", base_->to_string());
      // A value may be the end user's, but a link is the API's.
      return fail(path.is_encoded_ ? std::move(error).as_server_fault() : std::move(error));
    }
    return url;
  }

  Result<> add_key(Prepared& prepared) const {
    const ApiKey& key = *options_.key;
    const auto read = [](const ApiSecret& secret) { return std::string(trim(secret.read_(), " \t\r\n")); };
    const std::string first = read(key.secret_);
    const std::string secret = key.password_ ? read(*key.password_) : first;
    if (first.empty() || secret.empty()) {
      if (mock_) return {};
      return fail(Error::failed_precondition("the key is empty; set it in the service's configuration"));
    }
    prepared.secrets.push_back(secret);
    if (key.place_ == ApiKey::Place::kQuery) {
      prepared.key_parameter = encode_fields({{key.name_, secret}});
      return {};
    }
    if (key.place_ == ApiKey::Place::kHeader) return prepared.headers.set(key.name_, secret);
    if (key.place_ == ApiKey::Place::kBearer) return prepared.headers.set(key.name_, "Bearer " + secret);
    return prepared.headers.set(key.name_, "Basic " + base64_encode(first + ':' + (key.password_ ? secret : "")));
  }

  Result<> add_headers(Prepared& prepared) const {
    http::Headers& headers = prepared.headers;
    const Call& call = prepared.call;
    Result<> added = replace_headers(headers, {{"user-agent", user_agent_}, {"accept", "application/json"}});
    if (added && !call.body.type_.empty()) added = headers.set("content-type", call.body.type_);
    if (added) added = replace_headers(headers, options_.headers);
    if (added && options_.key) added = add_key(prepared);
    if (added) added = replace_headers(headers, call.options.headers);
    if (!added) return added;
    for (const std::string& name : {std::string("authorization"), options_.key ? options_.key->name_ : ""}) {
      for (const std::string_view value : headers.get_all(name)) {
        prepared.secrets.emplace_back(value.substr(value.find(' ') + 1));
      }
    }
    return {};
  }

  Result<Prepared> prepare(Call call) const {
    if (!base_) return fail(Error(base_.error()).as_server_fault());
    if (options_.timeout.count() <= 0 || options_.max_response_bytes == 0) {
      return fail(Error::internal("timeout and max_response_bytes must be positive"));
    }
    Result<http::Uri> url = url_of(call.path);
    if (!url) return fail(std::move(url));
    append_to_query(url->query, encode_fields(call.options.query));
    Prepared prepared{.call = std::move(call), .url = *std::move(url)};
    prepared.name = fmt::format("{}: {} {}", name_, prepared.call.method, prepared.url.path);
    if (Result<> added = add_headers(prepared); !added) return fail(std::move(added).error().as_server_fault());
    return prepared;
  }

  RetryPolicy retry_policy(const Prepared& prepared) {
    const Call& call = prepared.call;
    RetryPolicy policy = options_.retry;
    if (policy.budget == nullptr) policy.budget = &budget_;
    const bool has_key = !prepared.headers.get("idempotency-key").value_or("").empty();
    if (!call.options.is_repeatable.value_or(has_key || (call.method != "POST" && call.method != "PATCH"))) {
      policy.retryable = http::is_retry_safe;
    }
    return policy;
  }

  Task<> send_in_time(Prepared* prepared) {
    const std::chrono::milliseconds limit = prepared->call.options.timeout.value_or(options_.timeout);
    const auto start = steady_now();
    Result<> sent = co_await call_through(timeout(limit), retry(retry_policy(*prepared)), [&] {
                      return attempt(prepared);
                    }).result();
    if (!sent && sent.error().code() == Code::kDeadlineExceeded && steady_now() - start >= limit) {
      co_await Error::deadline_exceeded("no complete response within {} ms (timeout)", limit.count());
    }
    co_await std::move(sent);
  }

  /// A refusal is both the response and, for the retries and the breaker, an error.
  Task<> attempt(Prepared* prepared) {
    prepared->response.reset();
    // An attempt that is cancelled leaves this set.
    const bool was_processed = std::exchange(prepared->may_be_processed, true);
    Result<http::Response> received = co_await send_once(prepared, prepared->url).result();
    if (!received) prepared->may_be_processed = was_processed || !http::is_retry_safe(received.error());
    http::Response response = co_await std::move(received);
    http::Uri url = prepared->url;
    for (int count = 0; count < kMaxRedirects && keeps_method(prepared->call.method, response.status); ++count) {
      const std::string_view location = response.headers.get("location").value_or("");
      Result<http::Uri> next = url.resolve(location);
      if (location.empty() || !next || !is_below_base(*next)) break;
      url = *std::move(next);
      response = co_await send_once(prepared, url);
    }
    prepared->response = co_await read_response(prepared, std::move(response));
    const int status = prepared->response->status;
    if (status < 400) co_return;
    Error refusal = prepared->response->check().error();
    const bool is_passing = status == 429 || status == 504;
    if (is_passing && !retry_after(refusal)) refusal = retry_after({}, std::move(refusal));
    co_await std::move(refusal);
  }

  Task<http::Response> send_once(const Prepared* prepared, http::Uri url) {
    if (const std::string& key = prepared->key_parameter; !key.empty()) {
      // A link from the API may hold the key already, or an older one.
      const std::string given = std::exchange(url.query, {});
      for (std::string_view rest = given; !rest.empty();) {
        const std::string_view pair = take_until(rest, '&');
        if (!pair.starts_with(key.substr(0, key.find('=') + 1))) append_to_query(url.query, pair);
      }
      append_to_query(url.query, key);
    }
    http::Request request({.method = prepared->call.method,
                           .target = url.target(),
                           .authority = url.authority(),
                           .scheme = url.scheme,
                           .headers = prepared->headers},
                          prepared->call.body.bytes_);
    request.attach(http::internal::KnownAsOutside());
    return mock_ ? mock_(std::move(request)) : client_.send(std::move(request));
  }

  Task<ApiResponse> read_response(const Prepared* prepared, http::Response received) const {
    Result<std::string> body = co_await received.body.read_all(options_.max_response_bytes).result();
    if (!body && prepared->call.needs_body && is_success(received.status)) {
      if (body.error().code() != Code::kResourceExhausted) co_return std::move(body).error();
      co_return Error::resource_exhausted("the response is larger than {} bytes (max_response_bytes)",
                                          options_.max_response_bytes);
    }
    ApiResponse response;
    response.status = received.status;
    response.headers = std::move(received.headers);
    response.version = received.version;
    if (body) response.body_ = *std::move(body);
    response.call_ = prepared->name;
    response.authority_ = base_->authority();
    response.secrets_ = prepared->secrets;
    co_return std::move(response);
  }

  const std::string name_;
  const std::string user_agent_;
  const ApiOptions options_;
  const http::Handler mock_;
  const Result<http::Uri> base_;
  RetryBudget budget_;
  CircuitBreaker breaker_;
  http::Client client_;
};

}  // namespace internal

ApiBody ApiBody::form(const ApiFields& fields) {
  return raw("application/x-www-form-urlencoded", encode_fields(fields));
}

ApiBody ApiBody::raw(std::string content_type, std::string bytes) {
  ApiBody body;
  body.type_ = std::move(content_type);
  body.bytes_ = std::move(bytes);
  return body;
}

Result<> ApiResponse::check() const {
  if (is_success(status)) return {};
  std::string message = fmt::format("{}: the API returned {} {}", call_, status, http::reason_phrase(status));
  const std::optional<std::string_view> quote = safe_quote(body_, secrets_);
  if (status < 400) {
    message += "; only a few redirects are followed, which stay below the base URL and keep the method";
  } else if (!quote) {
    message.append("; ").append(kNotQuoted);
  } else if (status != 401 && !body_.empty() && !body_.starts_with('<')) {
    // A 401 often quotes a part of the key, and the first lines of an HTML page are not informative.
    message.append(": ").append(*quote);
  }
  Error error = http::with_status(Error(http::code_of_status(status), std::move(message)), status);
  if (const auto pause = http::internal::wanted_pause(headers)) error = retry_after(*pause, std::move(error));
  return fail(http::internal::as_outside_error(std::move(error), authority_));
}

Error ApiResponse::unfit(const Error& error) const {
  std::string problem = fmt::format("the JSON response does not match the expected type: {}",
                                    safe_quote(error.message(), secrets_).value_or(kNotQuoted));
  if (const std::string type = http::media_type_of(headers); body_.empty()) {
    problem = fmt::format("expected JSON, got {} without a body", status);
  } else if (!http::is_json(type)) {
    problem = fmt::format("expected JSON, got {}", type.empty() ? "no Content-Type" : utf8_prefix(type, 100));
  }
  return http::internal::as_outside_error(Error::internal("{}: {}", call_, problem), authority_);
}

ApiClient::ApiClient(Service& app, std::string name, ApiOptions options) {
  internal::ServiceState& state = internal::ApiCaller::state_of(app);
  http::Handler mock;
  if (state.embedding() && state.embedding()->mock_of_api) mock = state.embedding()->mock_of_api(name);
  caller_ = std::make_shared<internal::ApiCaller>(std::move(name), app.name(), std::move(options), std::move(mock));
  // The hook also keeps the connections until the runtime has ended.
  state.add_start_hook([caller = caller_] { return internal::ApiCaller::check(caller); });
}

Task<ApiResponse> ApiClient::send(std::string method, ApiPath path, ApiBody body, ApiCallOptions options) const {
  return internal::ApiCaller::send(caller_, {std::move(method), std::move(path), std::move(body), std::move(options)});
}

Task<> ApiClient::command(std::string method, ApiPath path, ApiBody body, ApiCallOptions options) const {
  return checked(internal::ApiCaller::send(
      caller_, {std::move(method), std::move(path), std::move(body), std::move(options), false}));
}

}  // namespace skerry
