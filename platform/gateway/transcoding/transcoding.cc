// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/transcoding/transcoding.h"

#include <atomic>
#include <map>
#include <optional>

#include "platform/gateway/stage/feature.h"
#include "skerry/async/live.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/grpc/internal/transcoder.h"
#include "skerry/http/http_error.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::chrono::seconds kReflectionTimeout{5};
constexpr std::chrono::seconds kReflectionRetryDelay{1};

struct TranscodingSettings {
  std::chrono::milliseconds refresh_interval{30'000};
  std::map<std::string, Secret> reflection_headers;

  void declare(Fields& fields) {
    fields.add("refresh_interval", refresh_interval,
               "How long a schema is used before it is read again. If that fails, the last one is kept.");
    fields.add("reflection_headers", reflection_headers, "Metadata for reflection calls, such as credentials.");
  }
  Result<> validate() const {
    for (const auto& [name, secret] : reflection_headers) {
      if (!http::Headers().set(name, secret.value)) {
        return fail(invalid_field("reflection_headers", "has an invalid header name or value"));
      }
    }
    return {};
  }
  bool operator==(const TranscodingSettings&) const = default;
};

struct TranscodingKeys {
  std::optional<TranscodingSettings> json_to_grpc;
  void declare(Fields& fields) {
    fields.add("json_to_grpc", json_to_grpc,
               "Converts JSON requests for a gRPC service that has server reflection. It serves `/SERVICE/METHOD` and "
               "`google.api.http` paths. Headers become metadata, and a stream a JSON array. A message may have 4 MiB. "
               "A converted call counts as a POST for `retry`.");
  }
};

/// Sends a gRPC request in a context of its own, so that earlier stages still see what the client sent.
Task<http::Response> forward_as_grpc(RequestContext* context, Next next, http::Request request, bool as_caller) {
  const std::shared_ptr<RequestContext> call = context->fork();
  call->keep(context->shared_from_this());
  call->is_grpc = true;
  if (!as_caller) {
    call->identity = nullptr;
    call->header_edits.clear();
  }
  request.authority = context->request.authority;
  request.connection = context->request.connection;
  call->request = std::move(request);
  co_return co_await next(call.get());
}

/// The last good schema of one upstream.
class SchemaCache final : public Component {
 public:
  SchemaCache(std::string upstream, TranscodingSettings settings)
      : upstream_(std::move(upstream)), settings_(std::move(settings)) {}

  /// Only one request refreshes a schema; the others keep using it. Without a schema, all wait for one attempt.
  Task<grpc::Transcoder> get(RequestContext* context, Next next) {
    if (state_.get()->transcoder) {
      auto due = due_.load();
      const auto now = steady_now();
      if (now >= due && due_.compare_exchange_strong(due, now + kReflectionTimeout)) co_await refresh(context, next);
    } else {
      const Mutex::Guard guard = co_await first_load_.lock();
      if (!state_.get()->transcoder && steady_now() >= due_.load()) co_await refresh(context, next);
    }
    const auto state = state_.get();
    if (state->transcoder) co_return *state->transcoder;
    co_return *state->error;
  }

  void report(std::vector<MechanismState>& states) const override {
    const auto state = state_.get();
    MechanismState entry{.kind = "schema", .name = upstream_, .state = "missing", .reason = "no request yet"};
    if (state->transcoder) {
      entry.state = state->error ? "stale" : "loaded";
      entry.reason = std::to_string(state->transcoder->method_count()) + " methods";
    }
    if (state->error) entry.reason = state->error->to_string();
    states.push_back(std::move(entry));
  }

 private:
  struct State {
    std::optional<grpc::Transcoder> transcoder;
    /// Of the last attempt.
    std::optional<Error> error;
  };

  Task<> refresh(RequestContext* context, Next next) {
    http::Handler upstream = [this, context, next](http::Request&& request) {
      for (const auto& [name, secret] : settings_.reflection_headers) (void)request.headers.set(name, secret.value);
      // Keeps loop detection working.
      for (const std::string_view via : context->request.headers.get_all("via")) (void)request.headers.add("via", via);
      return forward_as_grpc(context, next, std::move(request), /*as_caller=*/false);
    };
    Result<grpc::Transcoder> loaded =
        co_await with_timeout(kReflectionTimeout, grpc::Transcoder::load(std::move(upstream))).result();
    if (loaded) {
      state_.set({.transcoder = *std::move(loaded)});
      due_ = steady_now() + settings_.refresh_interval;
    } else {
      state_.set({.transcoder = state_.get()->transcoder, .error = client_error(std::move(loaded).error())});
      due_ = steady_now() + kReflectionRetryDelay;
    }
  }

  static Error client_error(Error cause) {
    if (cause.code() == Code::kUnavailable || cause.code() == Code::kDeadlineExceeded) return cause;
    return http::http_error(502, "cannot read the service's gRPC schema; check that it allows server reflection")
        .caused_by(std::move(cause));
  }

  const std::string upstream_;
  const TranscodingSettings settings_;
  const Live<State> state_{State()};
  std::atomic<std::chrono::steady_clock::time_point> due_;
  Mutex first_load_;
};

class TranscodingStage final : public Stage {
 public:
  TranscodingStage(std::shared_ptr<SchemaCache> schema, Route route)
      : schema_(std::move(schema)), route_(std::move(route)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    return context->is_grpc ? next(context) : transcode(context, next);
  }

 private:
  Task<http::Response> transcode(RequestContext* context, Next next) const {
    const grpc::Transcoder transcoder = co_await schema_->get(context, next);
    context->route = &route_;
    const http::RequestHead& head = context->request;
    http::Handler upstream = [context, next](http::Request&& request) {
      return forward_as_grpc(context, next, std::move(request), /*as_caller=*/true);
    };
    co_return co_await transcoder.handle(http::Request(head, std::move(context->request.body)), std::move(upstream),
                                         *route_.deadline);
  }

  const std::shared_ptr<SchemaCache> schema_;
  /// Always has a deadline, so that a silent instance counts as failing, as it does for other HTTP requests.
  const Route route_;
};

Result<StagePtr> make_transcoding_stage(Setup& setup, const Route& route) {
  const auto& settings = route.settings.get<TranscodingKeys>().json_to_grpc;
  if (!settings) return nullptr;
  if (route.protocol != http::Protocol::kHttp2) {
    return fail(Error::invalid_argument("json_to_grpc needs HTTP/2; add `protocol: http2`"));
  }
  auto schema = setup.component<SchemaCache>(
      route.upstream(), *settings, [&] { return std::make_shared<SchemaCache>(route.upstream(), *settings); });
  Route limited = route;
  limited.deadline = route.deadline.value_or(route.usual_deadline(setup.options().limits.deadline));
  return std::make_shared<TranscodingStage>(std::move(schema), std::move(limited));
}

}  // namespace

Sections transcoding_settings_of(const Sections& route) {
  Sections part;
  part.set(route.get<TranscodingKeys>());
  return part;
}

Feature transcoding_feature() {
  return {.route_settings = section<TranscodingKeys>, .route_stage = make_transcoding_stage};
}

}  // namespace skerry::platform::gateway
