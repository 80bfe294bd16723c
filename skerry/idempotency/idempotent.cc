// SPDX-License-Identifier: Apache-2.0
#include "skerry/idempotency/idempotent.h"

#include <algorithm>
#include <exception>
#include <functional>
#include <limits>
#include <memory>
#include <utility>

#include "skerry/async/context.h"
#include "skerry/async/recover.h"
#include "skerry/async/timeout.h"
#include "skerry/auth/caller.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/guarded_request.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/internal/counted_body.h"
#include "skerry/http/internal/error_responses.h"
#include "skerry/http/internal/refused_calls.h"
#include "skerry/http/limit.h"
#include "skerry/http/media_type.h"
#include "skerry/http/multipart_parser.h"
#include "skerry/idempotency/storage/key_table.h"
#include "skerry/idempotency/storage/tenant_marks.h"
#include "skerry/resilience/retry.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::http {
namespace {

// A form with more parts is compared by its bytes.
constexpr std::size_t kMaxComparedParts = 10'000;
using idempotency::Attempt;
using idempotency::KeyRow;
using idempotency::TenantMarks;

constexpr std::string_view kKeyHeader = "Idempotency-Key";
constexpr std::string_view kBodyWasRead =
    "http::idempotent must compare the body; add it before the middleware that reads the body";
constexpr std::size_t kMaxKeyBytes = 255;
/// For claiming a key and for storing the outcome. A lease covers both and the handler.
constexpr std::chrono::seconds kKeyWriteTimeout{10};
constexpr int kKeyWriteAttempts = 3;
constexpr std::chrono::days kMaxDuration{3650};

bool is_safe_method(std::string_view method) { return method == "GET" || method == "HEAD" || method == "OPTIONS"; }

/// The draft puts the key in quotes, and most clients send it without.
Result<std::string> idempotency_key(const Headers& headers) {
  const std::vector<std::string_view> values = headers.get_all(kKeyHeader);
  if (values.size() != 1) return fail(invalid_field(kKeyHeader, "send this header once, with a value such as a UUID"));
  std::string_view key = values.front();
  if (key.size() >= 2 && key.starts_with('"') && key.ends_with('"')) key = key.substr(1, key.size() - 2);
  if (key.empty() || key.size() > kMaxKeyBytes || std::ranges::any_of(key, [](char c) { return c < ' ' || c > '~'; })) {
    return fail(invalid_field(kKeyHeader, fmt::format("expected 1 to {} printable ASCII characters", kMaxKeyBytes)));
  }
  return std::string(key);
}

std::string digest_of(std::initializer_list<std::string_view> parts) {
  std::string digests;
  for (const std::string_view part : parts) digests += auth::internal::sha256(part);
  return hex_encode(auth::internal::sha256(digests));
}

/// The same for two forms whose parts are the same. Empty for any other body.
std::string digest_of_parts(const Request& request, std::string_view body) {
  const Result<ParameterizedValue> type = ParameterizedValue::parse(request.headers.get("content-type").value_or(""));
  const std::string_view boundary =
      type && type->value.starts_with("multipart/") ? type->get("boundary").value_or("") : "";
  if (boundary.empty() || boundary.size() > kMaxBoundaryBytes) return {};
  const std::string delimiter = fmt::format("\r\n--{}", boundary);
  if (!body.starts_with(delimiter.substr(2))) return {};
  body.remove_prefix(delimiter.size() - 2);
  std::string digest;
  for (std::size_t parts = 0; parts <= kMaxComparedParts; ++parts) {
    const std::size_t end = body.find(delimiter);
    digest = digest_of({digest, body.substr(0, end)});
    if (end == std::string_view::npos) return digest;
    body.remove_prefix(end + delimiter.size());
  }
  return {};
}

bool had_body(const Request& request) {
  const auto* received = request.attached<internal::ReceivedBody>();
  return (received != nullptr && *received->bytes > 0) ||
         request.headers.get("content-length").value_or("").find_first_of("123456789") != std::string_view::npos;
}

std::string identity_digest(const auth::Identity& identity) {
  return digest_of({identity.claim("iss"), identity.subject});
}

/// A line for each header, an empty line, and the body.
std::optional<sql::Blob> stored_form(const Response& response, std::size_t max_bytes) {
  if (response.producer || response.upgrade || !response.body.is_complete()) return std::nullopt;
  if (response.headers.list_size_bytes() + response.body.bytes().size() > max_bytes) return std::nullopt;
  std::string bytes;
  for (const auto [name, value] : response.headers) bytes += fmt::format("{}:{}\n", name, value);
  return sql::Blob{std::move(bytes) + '\n' + response.body.bytes()};
}

Error key_error(Code code, int status, std::string reason, std::string message) {
  return with_status(Error(code, std::move(message)), status).with_detail("reason", std::move(reason));
}

Error key_in_use() {
  return retry_after(std::chrono::seconds(1),
                     key_error(Code::kAborted, 409, "IDEMPOTENCY_KEY_IN_USE",
                               "a request with this Idempotency-Key is still running; try again later"));
}

Result<Response> replay(const KeyRow& row) {
  if (row.is_leased) return fail(key_in_use());
  if (row.status == 0) {
    return fail(key_error(Code::kUnknown, 500, "IDEMPOTENCY_OUTCOME_UNKNOWN",
                          "the request with this Idempotency-Key was interrupted; "
                          "check whether it took effect before you send it with a new key"));
  }
  if (!row.response) {
    return fail(
        key_error(Code::kFailedPrecondition, 410, "IDEMPOTENCY_RESPONSE_NOT_STORED",
                  fmt::format("the request with this Idempotency-Key ended with {}, but its response was not stored",
                              row.status)));
  }
  Response response(row.status);
  std::string_view rest = row.response->bytes;
  for (std::string_view line = take_until(rest, '\n'); !line.empty(); line = take_until(rest, '\n')) {
    const std::string_view name = take_until(line, ':');
    if (Result<> added = response.headers.add(name, line); !added) {
      return fail(std::move(added).error().annotate("skerry_idempotency").as_server_fault());
    }
  }
  response.headers.add_validated("idempotent-replayed", "true");
  response.body = std::string(rest);
  return response;
}

bool is_database_outage(const Error& error) {
  return error.code() == Code::kUnavailable || error.code() == Code::kUnknown ||
         error.code() == Code::kDeadlineExceeded;
}

/// Returns the write that ends an attempt's lease.
using OutcomeWrite = std::function<Task<>()>;

/// A client that still waits is better off with the handler's response, so a failure is soon given up and only logged.
/// One that has left depends on the stored outcome, so the write is then repeated for as long as the lease lasts.
Task<> record_outcome(OutcomeWrite write, std::chrono::steady_clock::time_point lease_end) {
  RetryPolicy policy{.attempts = kKeyWriteAttempts, .retryable = is_database_outage};
  Result<> written = co_await shielded(kKeyWriteTimeout, retry(policy, write)).result();
  if (!written && is_database_outage(written.error()) && is_cancelled()) {
    policy.attempts = std::numeric_limits<int>::max();
    written = co_await shielded(lease_end - steady_now(), retry(policy, write)).result();
  }
  if (written) co_return;
  internal::log_failure(
      std::move(written).error().annotate("cannot store the outcome for an Idempotency-Key").as_server_fault());
}

/// Calls `next` only once it is awaited, so that inner middleware sees the handler's deadline and not the client's.
Task<Response> call_next(Next next, Request request) { co_return co_await next(std::move(request)); }

class IdempotentRequests {
 public:
  IdempotentRequests(sql::Database& database, IdempotencyOptions options)
      : options_(std::move(options)),
        lease_(std::min<std::chrono::milliseconds>(options_.timeout, kMaxDuration) + 2 * kKeyWriteTimeout),
        table_(database, lease_, options_.retention) {}

  bool applies_to(const Request& request) const {
    return !is_safe_method(request.method) && (options_.require_key || request.headers.contains(kKeyHeader));
  }

  Task<Response> handle(Request request, Next next) {
    Attempt attempt;
    attempt.caller = co_await scope_of(request);
    attempt.key = co_await idempotency_key(request.headers);
    std::string body = co_await request.body.read_all(options_.max_request_bytes);
    if (body.empty() && had_body(request)) {
      co_return Error::internal("{}: {}", request.route, kBodyWasRead).as_server_fault();
    }
    // A stored key of a form may also have the fingerprint of the bytes.
    const std::string of_bytes =
        fingerprint_of(request, digest_of({request.method, request.target, body}), attempt.caller);
    const std::string parts = digest_of_parts(request, body);
    attempt.fingerprint =
        parts.empty()
            ? of_bytes
            : fingerprint_of(request, digest_of({request.method, request.target, parts, "parts"}), attempt.caller);
    attempt.id = random_id();
    if (!options_.scope) attempt.id += TenantMarks::of(request).attempt_suffix();
    request.body = Body(std::move(body), request.body.take_trailers());

    const std::optional<KeyRow> row = co_await table_.find(&attempt);
    if (row && row->fingerprint == of_bytes) attempt.fingerprint = of_bytes;
    if (!row) {
      co_await check_room(attempt.caller);
    } else if (row->fingerprint != attempt.fingerprint || is_for_another_tenant(*row, attempt)) {
      co_return key_error(Code::kInvalidArgument, 422, "IDEMPOTENCY_KEY_REUSED",
                          "this Idempotency-Key was used for a different request; use a new key");
    } else if (row->is_leased || row->status != 0 || !options_.rerun_after_failure) {
      co_return co_await replay(*row);
    }
    std::string abandoned = row ? row->attempt : "";
    co_return co_await run_once(&attempt, std::move(abandoned), std::move(request), next);
  }

  void describe(internal::RouteSignature& signature) const {
    const auto [shorter, longer] = std::minmax(options_.timeout, options_.retention);
    if (shorter.count() <= 0 || longer > kMaxDuration || options_.max_keys_per_caller < 1) {
      signature.refusals.emplace_back(
          "http::idempotent needs a timeout and a retention from 1 ms to 10 years, and a positive max_keys_per_caller");
    }
    if (is_safe_method(signature.method)) return;
    if (std::exchange(signature.replays_responses, true)) {
      signature.refusals.emplace_back("it has http::idempotent twice; keep one");
    }
    if (signature.body != nullptr) signature.refusals.emplace_back(kBodyWasRead);
    if (!signature.authentications.empty()) {
      auth::Caller::describe_route(signature, /*is_required=*/false);
    } else if (!options_.scope) {
      signature.refusals.emplace_back("http::idempotent must know the caller; add a guard before it, or set `scope`");
    }
    signature.parameters.push_back({kKeyHeader, "header", "A unique value, such as a UUID. Repeat it in a retry.",
                                    fmt::format(R"({{"type":"string","pattern":"^[ -~]{{1,{}}}$"}})", kMaxKeyBytes),
                                    options_.require_key});
    signature.error_statuses.insert(signature.error_statuses.end(), {409, 422});
  }

 private:
  Task<std::string> scope_of(Request& request) const {
    if (!options_.scope || request.attached<auth::internal::GuardedRequest>() != nullptr)
      co_await auth::Caller::take_optional(request);
    const std::vector<auth::IdentityPtr> admitted = auth::internal::GuardedRequest::admitted(request);
    // A replay skips the handler, which may be all that asks for a caller.
    if (options_.scope)
      co_return digest_of({options_.scope(request), admitted.empty() ? "anonymous" : "verified", "scope"});
    if (admitted.empty()) co_return "anonymous";
    const auth::Identity& identity = *admitted.front();
    if (identity.subject.empty()) {
      co_return Error::internal("the caller has no subject; set IdempotencyOptions::scope").as_server_fault();
    }
    co_return identity_digest(identity);
  }

  /// Covers whom the outer guards admitted, since the response may be theirs. As a part of the scope, they would let a
  /// retry through another proxy run twice.
  std::string fingerprint_of(const Request& request, std::string fingerprint, std::string_view caller) const {
    if (options_.scope) return fingerprint;
    for (const auth::IdentityPtr& identity : auth::internal::GuardedRequest::admitted(request)) {
      if (const std::string other = identity_digest(*identity); other != caller)
        fingerprint = digest_of({fingerprint, other});
    }
    return fingerprint;
  }

  static bool is_for_another_tenant(const KeyRow& row, const Attempt& attempt) {
    const std::optional<TenantMarks> first = TenantMarks::in_attempt(row.attempt);
    const std::optional<TenantMarks> again = TenantMarks::in_attempt(attempt.id);
    if (!first || !again) return false;
    if (first->fields != again->fields) return true;
    return first->host != again->host && !first->host.empty() && !again->host.empty();
  }

  Task<> check_room(std::string caller) {
    const std::int64_t limit = options_.max_keys_per_caller;
    if (co_await table_.admit_key(std::move(caller), limit)) co_return;
    co_await limit_error("max_keys_per_caller", 429, "you have {} idempotency keys; wait until some expire", limit);
  }

  /// Each step is shielded: a client that gives up will retry, and must then find the outcome.
  Task<Response> run_once(const Attempt* attempt, std::string abandoned, Request request, Next next) {
    const auto lease_end = steady_now() + lease_;
    const RetryPolicy policy{.attempts = kKeyWriteAttempts, .retryable = is_database_outage};
    const auto claim = [&] { return table_.claim(attempt, abandoned); };
    const Result<bool> claimed = co_await shielded(kKeyWriteTimeout, retry(policy, claim)).result();
    if (!claimed) {
      // The claim may have been committed all the same.
      co_await record_outcome(release(attempt), lease_end);
      if (!is_database_outage(claimed.error())) co_return claimed.error();
      co_return Error::unavailable("cannot claim an Idempotency-Key").caused_by(claimed.error()).as_server_fault();
    }
    if (!*claimed) co_return key_in_use();

    internal::RefusedCalls refused_calls;
    auto handled = co_await recovered(shielded(options_.timeout, call_next(next, std::move(request)))).result();
    if (handled && !*handled) {
      co_await record_outcome(finish(attempt, 0, std::nullopt), lease_end);
      std::rethrow_exception(handled->error().exception);
    }
    Response response = handled ? **std::move(handled) : internal::propagated_error_response(handled.error());
    co_await record_outcome(store(attempt, response, refused_calls.any()), lease_end);
    co_return std::move(response);
  }

  OutcomeWrite release(const Attempt* attempt) {
    return [this, attempt] { return table_.release(attempt); };
  }

  OutcomeWrite finish(const Attempt* attempt, int status, std::optional<sql::Blob> stored) {
    return [this, attempt, status, stored = std::move(stored)] { return table_.finish(attempt, status, stored); };
  }

  OutcomeWrite store(const Attempt* attempt, const Response& response, bool had_refused_call) {
    const int status = response.status;
    // Even a 429 or a 503 may come from a call that the handler made after it had changed something.
    const bool may_rerun = options_.rerun_after_failure && (status == 429 || status >= 500);
    const bool is_own_refusal = (status == 401 || status == 403) && !had_refused_call;
    if (may_rerun || is_own_refusal) return release(attempt);
    std::optional<sql::Blob> stored = stored_form(response, options_.max_response_bytes);
    if (!stored) count_limit("max_response_bytes");
    return finish(attempt, status, std::move(stored));
  }

  const IdempotencyOptions options_;
  const std::chrono::milliseconds lease_;
  idempotency::KeyTable table_;
};

}  // namespace

Middleware idempotent(sql::Database& database, IdempotencyOptions options) {
  const auto requests = std::make_shared<IdempotentRequests>(database, std::move(options));
  return internal::with_description(
      [requests](Request&& request, Next next) {
        return requests->applies_to(request) ? requests->handle(std::move(request), next) : next(std::move(request));
      },
      [requests](internal::RouteSignature& signature) { requests->describe(signature); });
}

}  // namespace skerry::http
