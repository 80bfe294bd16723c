// SPDX-License-Identifier: Apache-2.0
//
// The stage for `load_shedding`: it rejects the requests above an AdaptiveLimit at once, instead of letting them queue.
#include <algorithm>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "platform/gateway/protection/client_key.h"
#include "platform/gateway/protection/mechanism_board.h"
#include "platform/gateway/stage/feature.h"
#include "platform/gateway/stage/range_checks.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/resilience/internal/adaptive_limit.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::platform::gateway {
namespace {

using skerry::internal::AdaptiveLimit;
using skerry::internal::AdaptiveLimitPolicy;

struct SheddingSettings : AdaptiveLimitPolicy {
  void declare(Fields& fields) {
    fields.required("target_latency", target_latency,
                    "The median time to the start of the response that the gateway holds.");
    fields.check(check_positive("target_latency", target_latency));
    add_positive(fields, "max_concurrency", max_concurrency, "The highest limit on waiting requests.");
    min_concurrency = std::min(min_concurrency, max_concurrency);
    add_in_range(fields, "min_concurrency", min_concurrency, 1, max_concurrency, "The lowest limit.");
    add_positive(fields, "max_burst", max_burst,
                 "How many requests above the recent peak may wait. It is also the initial limit. Choose what the "
                 "upstream answers within the target; without it, a sudden burst still queues.");
  }
};

struct SheddingKeys {
  std::optional<SheddingSettings> load_shedding;

  void declare(Fields& fields) {
    fields.add("load_shedding", load_shedding,
               "Rejects the requests that an overloaded upstream would only queue. It does not suit long polling or "
               "uploads. While one address holds most places, the others may still use half of the limit.");
  }
};

class SheddingStage final : public Stage, public Component {
 public:
  SheddingStage(const AdaptiveLimitPolicy& policy, MechanismPtr mechanism)
      : mechanism_(std::move(mechanism)),
        reason_(
            fmt::format("more requests arrive than the upstream answers within {} ms", policy.target_latency.count())),
        limit_(policy) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    if (!mechanism_->is_enabled()) co_return co_await next(context);
    const AdaptiveLimit::TimePoint began = steady_now();
    const ClientKey client = client_key_of(context->client_address);
    if (!admit(began, client)) {
      mechanism_->note("shedding", reason_);
      co_return retry_after(
          std::chrono::seconds(1),
          Error::unavailable("the service is overloaded; retry later").with_detail("reason", "OVERLOADED"));
    }
    const Defer end([&] { ended(began, client); });
    co_return co_await next(context);
  }

 private:
  bool admit(AdaptiveLimit::TimePoint now, ClientKey client) const {
    const std::lock_guard lock(mutex_);
    return limit_.admit(now, client);
  }

  void ended(AdaptiveLimit::TimePoint began, ClientKey client) const {
    const std::lock_guard lock(mutex_);
    const std::uint32_t before = limit_.limit();
    limit_.ended(began, steady_now(), client);
    if (limit_.limit() != before) mechanism_->set_detail("concurrency", std::to_string(limit_.limit()));
  }

  const MechanismPtr mechanism_;
  const std::string reason_;
  mutable std::mutex mutex_;
  mutable AdaptiveLimit limit_;
};

Result<StagePtr> make_shedding_stage(Setup& setup, const Route& route) {
  const std::optional<SheddingSettings>& settings = route.settings.get<SheddingKeys>().load_shedding;
  if (!settings) return nullptr;
  const std::string name = route.id + "@" + route.upstream();
  const MechanismPtr mechanism = MechanismBoard::of(setup)->get("load_shedding", name);
  return setup.component<SheddingStage>(name, *settings,
                                        [&] { return std::make_shared<SheddingStage>(*settings, mechanism); });
}

}  // namespace

Feature shedding_feature() { return {.route_settings = section<SheddingKeys>, .route_stage = make_shedding_stage}; }

}  // namespace skerry::platform::gateway
