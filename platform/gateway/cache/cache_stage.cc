// SPDX-License-Identifier: Apache-2.0
//
// The stages of the response cache. One per route serves and coalesces requests. A gateway-wide one invalidates,
// because a write may take another route, or go to another release, than the reads of the same resource.
#include <algorithm>
#include <array>

#include "platform/gateway/cache/cache_fetch.h"
#include "platform/gateway/cache/cache_settings.h"
#include "platform/gateway/forwarding/forwarded_head.h"
#include "platform/gateway/headers/request_parts.h"
#include "platform/gateway/routing/route_tree.h"
#include "platform/gateway/stage/background_tasks.h"
#include "platform/gateway/stage/feature.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/http/http_error.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

/// How often a request waits for another one. The first response may be for another variant, or its client may leave.
constexpr int kMaxCoalescedWaits = 2;

/// Requests with one of these headers are for the origin to answer. Some frameworks let the `x-` headers replace the
/// method or the path, so a stored response would poison the URL for everyone.
constexpr std::string_view kUncachedRequestHeaders[] = {
    "upgrade",       "if-match",          "if-unmodified-since", "x-http-method-override",
    "x-http-method", "x-method-override", "x-original-url",      "x-rewrite-url"};

/// A failure leaves the entry stale, and the next request tries again.
Task<> refresh_entry(CacheFetch fetch, std::shared_ptr<RequestContext> asked, Next next) {
  asked->request.method = "GET";
  const std::shared_ptr<RequestContext> context = asked->fork();
  (void)co_await fetch.run(context.get(), asked.get(), next);
}

/// What the upstream never sees cannot be in a response that others get.
void remove_ignored_parts(RequestContext& context, const CacheSettings& settings) {
  const auto one_of = [](const std::vector<std::string>& listed) {
    return [&listed](std::string_view name) {
      return std::ranges::any_of(listed, [&](const std::string& wanted) { return value_matches(wanted, name); });
    };
  };
  if (!settings.ignore_cookies.empty()) remove_cookies_if(context.request.headers, one_of(settings.ignore_cookies));
  if (settings.ignore_query.empty()) return;
  for (std::string* target : {&context.request.target, &context.original_target})
    take_query_parameters(*target, one_of(settings.ignore_query));
}

class CacheStage final : public Stage {
 public:
  CacheStage(const CacheSettings& settings, std::shared_ptr<CacheStore> store, Setup& setup, const Route& route)
      : settings_(settings),
        store_(std::move(store)),
        refreshes_(setup.component<BackgroundTasks>("cache", [] { return std::make_shared<BackgroundTasks>(); })) {
    const telemetry::CounterFamily requests = setup.metrics().counters(
        "gateway_cache_requests_total", "Requests on cached routes, by route and result", {"route", "result"});
    for (std::size_t i = 0; i < kResultNames.size(); ++i) results_[i] = requests.with({route.name, kResultNames[i]});
  }

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    remove_ignored_parts(*context, settings_);
    const http::Request& request = context->request;
    if (request.method != "GET" && request.method != "HEAD") return next(context);
    const CacheControl control =
        settings_.ignore_client_directives ? CacheControl() : CacheControl::of(request.headers);
    const bool has_credentials = carries_credentials(*context, settings_);
    const auto is_present = [&](std::string_view name) { return context->header(name).has_value(); };
    if (!store_->is_enabled() || control.no_store || (has_credentials && !settings_.share_public) || context->is_grpc ||
        request.body.size() != 0U || std::ranges::any_of(kUncachedRequestHeaders, is_present)) {
      return bypass(context, next);
    }
    return serve(context, next, control,
                 {.store = store_.get(),
                  .settings = &settings_,
                  .key = CacheKey::of(*context, has_credentials),
                  .has_credentials = has_credentials});
  }

 private:
  enum Outcome : std::uint8_t { kHit, kCoalesced, kStale, kRevalidated, kMiss, kBypass };
  static constexpr std::array<std::string_view, 6> kResultNames{"hit",         "coalesced", "stale",
                                                                "revalidated", "miss",      "bypass"};

  /// Counts the outcome and adds Cache-Status (RFC 9211).
  http::Response labelled(http::Response response, Outcome outcome, std::string_view status) const {
    results_[outcome].increment();
    response.headers.add_validated("cache-status", fmt::format("skerry; {}", status));
    return response;
  }

  static std::string_view forward_reason(const CacheFetch& fetch) {
    if (!fetch.has_content()) return fetch.seen.entry || fetch.seen.selected.empty() ? "uri-miss" : "vary-miss";
    const Freshness& freshness = fetch.seen.entry->freshness;
    return freshness.age(steady_now()) < freshness.lifetime() ? "request" : "stale";
  }

  /// Whether the request will fetch a whole response, and could use one that another request has fetched.
  static bool may_coalesce(const CacheFetch& fetch, const http::Headers& request, const CacheControl& control) {
    if (control.no_cache || control.max_age == std::chrono::seconds(0)) return false;
    if (fetch.seen.entry) return fetch.has_content() && !fetch.seen.entry->freshness.always_validates();
    return !request.contains("range") && !request.contains("if-none-match") && !request.contains("if-modified-since");
  }

  Task<http::Response> bypass(RequestContext* context, Next next) const {
    http::Response response = co_await next(context);
    co_return labelled(std::move(response), kBypass, "fwd=bypass");
  }

  Task<http::Response> serve(RequestContext* context, Next next, CacheControl control, CacheFetch fetch) const {
    const auto deadline = steady_now() + settings_.max_wait;
    CacheStore::Flight flight;
    std::string_view waited_for;
    for (int waits = 0;; ++waits) {
      fetch.seen = store_->find(fetch.key, *context);
      if (std::optional<http::Response> stored = reuse(*context, next, control, fetch, waited_for))
        co_return std::move(*stored);
      if (control.only_if_cached) co_return http::http_error(504, "the response is not cached (only-if-cached)");
      if (context->request.method == "HEAD") co_return co_await bypass(context, next);
      if (waits == kMaxCoalescedWaits || !may_coalesce(fetch, context->request.headers, control)) break;
      flight = store_->join(fetch.key, *context, fetch.seen);
      if (!flight.landed) break;
      waited_for = forward_reason(fetch);
      (void)co_await with_deadline(deadline, flight.landed->wait()).result();
    }
    Result<http::Response> response = co_await forward(context, next, control, &fetch).result();
    flight = {};
    co_return co_await std::move(response);
  }

  /// Returns the stored response if it needs no validation.
  std::optional<http::Response> reuse(const RequestContext& context, Next next, const CacheControl& control,
                                      const CacheFetch& fetch, std::string_view waited_for) const {
    if (!fetch.has_content()) return std::nullopt;
    const auto now = steady_now();
    const Freshness& freshness = fetch.seen.entry->freshness;
    const Freshness::Reuse verdict = freshness.reuse(control, now);
    if (verdict == Freshness::Reuse::kValidate) return std::nullopt;
    if (verdict == Freshness::Reuse::kServeAndRefresh) start_refresh(context, next, fetch);
    http::Response response = fetch.seen.entry->respond(context.request, now);
    if (!waited_for.empty())
      return labelled(std::move(response), kCoalesced, fmt::format("fwd={}; collapsed", waited_for));
    const Freshness::Duration left = freshness.lifetime() - freshness.age(now);
    return labelled(std::move(response), left.count() > 0 ? kHit : kStale,
                    fmt::format("hit; ttl={}", std::chrono::floor<std::chrono::seconds>(left).count()));
  }

  void start_refresh(const RequestContext& context, Next next, const CacheFetch& fetch) const {
    CacheStore::Flight flight = store_->join(fetch.key, context, fetch.seen);
    if (!flight.lead) return;
    std::shared_ptr<RequestContext> asked = context.fork();
    asked->keep(std::move(flight.lead));
    refreshes_->start("cache refresh", refresh_entry(fetch, std::move(asked), next));
  }

  Task<http::Response> forward(RequestContext* context, Next next, CacheControl control, CacheFetch* fetch) const {
    const std::shared_ptr<const RequestContext> asked = context->fork();
    std::string status = fmt::format("fwd={}", forward_reason(*fetch));
    Result<http::Response> response = co_await fetch->run(context, asked.get(), next).result();
    if (fetch->has_content() && fetch->upstream_status != 0)
      status += fmt::format("; fwd-status={}", fetch->upstream_status);
    const int code = response ? response->status : http::status_of(response.error());
    if (is_replaceable_error(code)) {
      // The entry may have been invalidated in the meantime.
      const CacheEntryPtr stale = store_->find(fetch->key, *asked).entry;
      const auto now = steady_now();
      if (stale && stale->may_replace_error(control, now)) {
        co_return labelled(stale->respond(asked->request, now), kStale, status + "; detail=stale-if-error");
      }
    }
    if (!response) {
      results_[kMiss].increment();
      co_return std::move(response).error();
    }
    if (fetch->is_stored) status += "; stored";
    co_return labelled(std::move(*response),
                       fetch->has_content() && fetch->upstream_status == 304 ? kRevalidated : kMiss, status);
  }

  const CacheSettings& settings_;
  const std::shared_ptr<CacheStore> store_;
  const std::shared_ptr<BackgroundTasks> refreshes_;
  mutable std::array<telemetry::Counter, kResultNames.size()> results_;
};

/// RFC 9111 section 4.4.
class InvalidationStage final : public Stage {
 public:
  explicit InvalidationStage(std::shared_ptr<CacheStore> store) : store_(std::move(store)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const std::string& method = context->request.method;
    const bool is_safe = method == "GET" || method == "HEAD" || method == "OPTIONS" || method == "TRACE";
    return is_safe ? next(context) : write_through(context, next);
  }

 private:
  Task<http::Response> write_through(RequestContext* context, Next next) const {
    const std::string authority = context->request.authority;
    const std::string resource = cache_resource(authority, context->client_target());
    http::Response response = co_await next(context);
    if (response.status >= 400 || is_grpc(response.headers)) co_return std::move(response);
    store_->invalidate(resource);
    // Authentication may have taken a token out of the query, as it does before a response is stored.
    if (const std::string stored = cache_resource(authority, context->client_target()); stored != resource)
      store_->invalidate(stored);
    for (const auto [name, value] : response.headers) {
      if (name != "location" && name != "content-location") continue;
      const Result<http::Uri> base = http::Uri::parse("http://" + resource);
      const Result<http::Uri> other = base ? base->resolve(value) : base;
      if (other && other->authority() == base->authority())
        store_->invalidate(cache_resource(authority, other->target()));
    }
    co_return std::move(response);
  }

  const std::shared_ptr<CacheStore> store_;
};

std::shared_ptr<CacheStore> shared_cache_store(Setup& setup) {
  const ByteSize size = setup.settings<CacheGatewayKeys>().cache_size;
  return setup.component<CacheStore>("", size,
                                     [&] { return std::make_shared<CacheStore>(size.value, setup.metrics()); });
}

Result<StagePtr> make_cache_stage(Setup& setup, const Route& route) {
  const std::optional<CacheSettings>& cache = route.settings.get<CacheKeys>().cache;
  if (!cache) return nullptr;
  const std::uint64_t max_bytes = setup.settings<CacheGatewayKeys>().cache_size.value / CacheStore::kShards / 2;
  if (cache->max_body_size.value > max_bytes) {
    return fail(Error::invalid_argument("cache.max_body_size exceeds {} bytes; lower it or raise gateway.cache_size",
                                        max_bytes));
  }
  return std::make_shared<CacheStage>(*cache, shared_cache_store(setup), setup, route);
}

Result<StagePtr> make_invalidation_stage(Setup& setup) {
  const auto is_cached = [](const Route& route) { return route.settings.get<CacheKeys>().cache.has_value(); };
  if (std::ranges::none_of(setup.options().routes, is_cached)) return nullptr;
  return std::make_shared<InvalidationStage>(shared_cache_store(setup));
}

}  // namespace

Feature cache_feature() {
  return {.gateway_settings = section<CacheGatewayKeys>,
          .route_settings = section<CacheKeys>,
          .gateway_stage = make_invalidation_stage,
          .route_stage = make_cache_stage};
}

}  // namespace skerry::platform::gateway
