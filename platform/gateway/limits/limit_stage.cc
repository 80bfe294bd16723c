// SPDX-License-Identifier: Apache-2.0
//
// The stages for rate limits, quotas and concurrency limits. Limits by address come before authentication, so that they
// also slow down the guessing of passwords. The others come after it, so that anonymous callers cannot use them up.
//
// A request is always counted in this process first. This gateway's count is a part of the shared one, so a flood is
// rejected without asking Redis, and the counters are up to date when Redis fails.
#include <boost/container/static_vector.hpp>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "platform/gateway/limits/limit_headers.h"
#include "platform/gateway/limits/shared_counters.h"
#include "platform/gateway/stage/feature.h"

namespace skerry::platform::gateway {
namespace {

using LimitCharges = boost::container::static_vector<LimitCharge, kMaxLimitsPerRoute>;

/// Frees a place of a concurrency limit.
class ConcurrencyPermit {
 public:
  explicit ConcurrencyPermit(const LimitCharge& charge) : charge_(charge) {}
  ~ConcurrencyPermit() { charge_.limit->refund(charge_); }
  ConcurrencyPermit(const ConcurrencyPermit&) = delete;
  ConcurrencyPermit& operator=(const ConcurrencyPermit&) = delete;

 private:
  const LimitCharge charge_;
};

bool is_concurrency(const LimitCharge& charge) { return charge.limit->settings().rule.kind == LimitKind::kConcurrency; }

/// Of the limits that refuse the request, the one with the longest wait. Null if there is none.
const LimitCharge* refusal_among(const LimitCharges& charges) {
  const LimitCharge* longest = nullptr;
  for (const LimitCharge& charge : charges) {
    if (!charge.decision.allowed && (longest == nullptr || charge.decision.reset > longest->decision.reset))
      longest = &charge;
  }
  return longest;
}

class LimitStage final : public Stage {
 public:
  LimitStage(std::vector<Limit> limits, LimitHeaders headers, std::shared_ptr<SharedCounters> shared)
      : limits_(std::move(limits)), headers_(headers), shared_(std::move(shared)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const LimitCharges local = charge_locally(*context);
    LimitCharges charges = local;
    if (shared_ && refusal_among(charges) == nullptr)
      co_await shared_->charge(context, {charges.data(), charges.size()});
    if (const LimitCharge* refusal = refusal_among(charges)) {
      for (const LimitCharge& charge : local) {
        if (charge.decision.allowed && !is_concurrency(charge)) charge.limit->refund(charge);
      }
      http::Response response = context->error_response(refusal->limit->reject());
      add_limit_headers(response.headers, {refusal, 1}, headers_);
      co_return std::move(response);
    }
    http::Response response = co_await next.respond(context);
    add_limit_headers(response.headers, {charges.data(), charges.size()}, headers_);
    co_return std::move(response);
  }

 private:
  LimitCharges charge_locally(RequestContext& context) const {
    LimitCharges charges;
    for (const Limit& limit : limits_) {
      if (!limit.is_enabled()) continue;
      const LimitCharge& charge = charges.emplace_back(limit.charge(context));
      if (charge.decision.allowed && is_concurrency(charge)) context.keep(std::make_shared<ConcurrencyPermit>(charge));
    }
    return charges;
  }

  const std::vector<Limit> limits_;
  const LimitHeaders headers_;
  const std::shared_ptr<SharedCounters> shared_;
};

template <bool kByAddress>
Result<StagePtr> make_limit_stage(Setup& setup, const Route& route) {
  const auto& keys = route.settings.get<LimitKeys>();
  std::vector<Limit> limits;
  std::map<std::pair<LimitKind, LimitBy::Source>, int> unnamed;
  for (const LimitSettings& limit : keys.limits) {
    if ((limit.by.source == LimitBy::Source::kAddress) != kByAddress) continue;
    limits.emplace_back(setup, route, limit, limit.name.empty() ? ++unnamed[{limit.rule.kind, limit.by.source}] : 0);
  }
  if (limits.empty()) return nullptr;
  Result<std::shared_ptr<SharedCounters>> shared = SharedCounters::of(setup);
  if (!shared) return fail(std::move(shared));
  return std::make_shared<LimitStage>(std::move(limits), keys.headers, *std::move(shared));
}

}  // namespace

Feature address_limits_feature() {
  return {.gateway_settings = section<LimitStoreKeys>,
          .route_settings = section<LimitKeys>,
          .route_stage = make_limit_stage<true>};
}

Feature caller_limits_feature() { return {.route_stage = make_limit_stage<false>}; }

}  // namespace skerry::platform::gateway
