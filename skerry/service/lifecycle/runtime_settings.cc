// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/runtime_settings.h"

#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/url.h"
#include "skerry/config/json_schema.h"
#include "skerry/http/limit.h"
#include "skerry/http/middleware.h"
#include "skerry/http/uri.h"
#include "skerry/resilience/rate_limit.h"
#include "skerry/service/lifecycle/grpc_refusal.h"
#include "skerry/service/lifecycle/request_counts.h"

namespace skerry::internal {
namespace {

// Only database credentials are worth delaying the start for when the registry is down.
constexpr std::chrono::milliseconds kRuntimeDocumentWait{250};

enum class RuntimeLogLevel : std::uint8_t { kDebug, kInfo, kWarning, kError };
BOOST_DESCRIBE_ENUM(RuntimeLogLevel, kDebug, kInfo, kWarning, kError)

struct RuntimeDatabase {
  std::optional<std::string> user;
  std::optional<std::string> password;
  std::optional<std::uint16_t> max_connections;
  std::optional<std::uint32_t> acquire_timeout_ms;
  std::optional<std::uint32_t> statement_timeout_ms;
  static constexpr std::array<std::string_view, 1> kSecretFields{"password"};

  Result<> validate() const {
    if (max_connections == 0) return fail(invalid_field("max_connections", "expected at least 1"));
    if (acquire_timeout_ms == 0U) return fail(invalid_field("acquire_timeout_ms", "expected at least 1"));
    if (statement_timeout_ms == 0U) return fail(invalid_field("statement_timeout_ms", "expected at least 1"));
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(RuntimeDatabase, (), (user, password, max_connections, acquire_timeout_ms, statement_timeout_ms))

// A limit of 0 is no limit.
struct RuntimeDocument {
  std::optional<RuntimeLogLevel> log_level;
  std::uint32_t request_timeout_ms = 0;
  std::uint32_t max_concurrent_requests = 0;
  std::uint32_t max_requests_per_second = 0;
  std::uint64_t max_body_bytes = 0;
  std::optional<RuntimeDatabase> database;
};
BOOST_DESCRIBE_STRUCT(RuntimeDocument, (),
                      (log_level, request_timeout_ms, max_concurrent_requests, max_requests_per_second, max_body_bytes,
                       database))

telemetry::LogLevel to_log_level(RuntimeLogLevel level) {
  using enum telemetry::LogLevel;
  return std::array{kDebug, kInfo, kWarning, kError}[std::to_underlying(level)];
}

// libpq prefers a parameter to the same setting earlier in the URL.
void set_url_parameter(std::string& url, std::string_view name, const std::optional<std::string>& value) {
  if (url.empty() || !value) return;
  if (!url.ends_with('?') && !url.ends_with('&')) url += Url(url).location.contains('?') ? '&' : '?';
  url += fmt::format("{}={}", name, http::percent_encode(*value));
}

sql::DatabaseOptions with_settings(sql::DatabaseOptions options, const RuntimeDatabase& settings) {
  using std::chrono::milliseconds;
  sql::PostgresOptions& postgres = options.postgres;
  for (std::string* url : {&options.url, &postgres.replica_url}) {
    set_url_parameter(*url, "user", settings.user);
    set_url_parameter(*url, "password", settings.password);
  }
  if (settings.max_connections) postgres.max_connections = *settings.max_connections;
  if (settings.acquire_timeout_ms) postgres.acquire_timeout = milliseconds(*settings.acquire_timeout_ms);
  if (settings.statement_timeout_ms) postgres.statement_timeout = milliseconds(*settings.statement_timeout_ms);
  return options;
}

}  // namespace

struct RuntimeSettings::Limits {
  std::chrono::milliseconds timeout{0};
  std::uint32_t max_running = 0;
  std::uint32_t per_second = 0;
  std::shared_ptr<RateLimit> rate = nullptr;
  http::Middleware limit_body = nullptr;
};

RuntimeSettings::RuntimeSettings() : limits_(std::make_shared<const Limits>()) {}

Result<> RuntimeSettings::follow(ServiceConfiguration& configuration, const std::string& service,
                                 telemetry::Logger& logger, OwnDatabase* database,
                                 sql::DatabaseOptions database_options) {
  const config::ConfigKey key{.group = "runtime", .data_id = service};
  // The registration reports a name that cannot be part of a key.
  if (!key.validate()) return {};
  logger_ = &logger;
  if (database != nullptr && database->is_on_server()) database_ = database;
  initial_options_ = std::move(database_options);
  return configuration.follow({.key = key,
                               .apply = [this](std::optional<std::string> text) { return apply(std::move(text)); },
                               .schema = config::json_schema<RuntimeDocument>(),
                               .is_optional = true},
                              database_ != nullptr ? kConfigWait : kRuntimeDocumentWait);
}

Task<> RuntimeSettings::connect(OwnDatabase* database) {
  const Mutex::Guard guard = co_await database_mutex_.lock();
  co_await database->connect();
}

Task<> RuntimeSettings::reconfigure_database(std::optional<sql::DatabaseOptions> options) {
  if (!options && !is_database_changed_) co_return;
  if (database_ == nullptr) co_await invalid_field("database", "this service has no PostgreSQL database");
  const Mutex::Guard guard = co_await database_mutex_.lock();
  Result<> done = co_await database_->reconfigure(options.value_or(initial_options_)).result();
  if (!done) co_await std::move(done).error().annotate("database");
  is_database_changed_ = options.has_value();
}

Task<> RuntimeSettings::apply(std::optional<std::string> text) {
  std::vector<std::string> unknown;
  const std::string json = co_await decode_saved_text(text.value_or("{}"));
  const RuntimeDocument document =
      co_await parse_json<RuntimeDocument>(json, {.unknown_fields = UnknownFields::kCollect, .unknown = &unknown});
  // The only step that can fail comes first.
  co_await reconfigure_database(
      document.database.transform([this](const RuntimeDatabase& set) { return with_settings(initial_options_, set); }));

  // A level that the program has set itself stays, unless the document has or had one.
  if (document.log_level || is_level_changed_) {
    if (!is_level_changed_) initial_level_ = logger_->level();
    logger_->set_level(document.log_level ? to_log_level(*document.log_level) : initial_level_);
    is_level_changed_ = document.log_level.has_value();
  }
  const std::shared_ptr<const Limits> before = *limits_.get();
  Limits next{.timeout = std::chrono::milliseconds(document.request_timeout_ms),
              .max_running = document.max_concurrent_requests,
              .per_second = document.max_requests_per_second};
  if (next.per_second == before->per_second) {
    next.rate = before->rate;
  } else if (next.per_second > 0) {
    next.rate = std::make_shared<RateLimit>(RateLimitPolicy{.calls = next.per_second, .burst = next.per_second});
  }
  if (document.max_body_bytes > 0) next.limit_body = http::limit_body(document.max_body_bytes);
  const bool any = next.timeout.count() > 0 || next.max_running > 0 || next.rate || next.limit_body;
  limits_.set(std::make_shared<const Limits>(std::move(next)));
  has_limits_.store(any, std::memory_order_relaxed);
  for (const std::string& field : unknown) log::warning("unknown runtime setting ignored", {{"field", field}});
  if (text) log::info("runtime settings applied");
}

Result<> RuntimeSettings::admit(const Limits& limits, std::uint64_t running) {
  if (limits.max_running > 0 && running > limits.max_running) {
    return fail(http::limit_error("max_concurrent_requests", 503, "{} requests are already running; retry later",
                                  limits.max_running));
  }
  if (limits.rate && !limits.rate->take(steady_now())) {
    return fail(http::limit_error("max_requests_per_second", 429, "more than {} requests per second; retry later",
                                  limits.per_second));
  }
  return {};
}

Task<http::Response> RuntimeSettings::handle(http::Request request, http::Handler next) {
  if (is_probe_path(request.path())) co_return co_await next(std::move(request));
  const std::shared_ptr<const Limits> limits = *limits_.get();
  const bool is_grpc = is_grpc_call(request);
  const Result<> admitted = admit(*limits, running_.fetch_add(1, std::memory_order_relaxed) + 1);
  const Defer leave([this] { running_.fetch_sub(1, std::memory_order_relaxed); });
  if (!admitted && !is_grpc) co_return admitted.error();
  if (!admitted) {
    refused_calls_.fetch_add(1, std::memory_order_relaxed);
    co_return co_await grpc_refusal(admitted.error());
  }
  // The body of a gRPC call is a stream of messages, which have a limit of their own.
  Task<http::Response> handled = limits->limit_body && !is_grpc
                                     ? limits->limit_body(std::move(request), http::Next(next))
                                     : next(std::move(request));
  if (limits->timeout.count() == 0) co_return co_await std::move(handled);
  Result<http::Response> response = co_await with_timeout(limits->timeout, std::move(handled)).result();
  if (!response && is_grpc) co_return co_await grpc_refusal(response.error());
  co_return co_await std::move(response);
}

}  // namespace skerry::internal
