// SPDX-License-Identifier: Apache-2.0
//
// Splits a route's traffic between upstreams. A target takes the requests that meet its conditions, and its percentage
// of the others. The route's own upstream gets the rest.
//
// A sticky split derives a request's slot from a hash, so all gateways agree without sharing state, and raising the
// last target's percentage only adds users to it.
#include "platform/gateway/forwarding/effective_status.h"
#include "platform/gateway/protection/client_key.h"
#include "platform/gateway/releases/branch.h"
#include "platform/gateway/releases/release_switch.h"
#include "platform/gateway/releases/share.h"
#include "platform/gateway/routing/route_tree.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {
namespace {

struct SplitTargetSettings {
  Route upstream;
  double percent = 0;
  std::map<std::string, std::string> headers;
  std::map<std::string, std::string> cookies;

  void declare(Fields& fields) {
    declare_upstream(fields, upstream);
    fields.add("percent", percent, "This target's share of the requests that no condition assigns.");
    fields.add("headers", headers,
               "Requests with all of these headers go here. A final `*` matches any rest of a value.");
    fields.add("cookies", cookies, "Requests with all of these cookies go here.");
  }
  Result<> validate() const { return check_percent("percent", percent); }

  bool claims(const RequestContext& context) const {
    const auto all_match = [](const auto& conditions, const auto& find) {
      return !conditions.empty() && std::ranges::all_of(conditions, [&](const auto& condition) {
        const std::optional<std::string_view> value = find(condition.first);
        return value && value_matches(condition.second, *value);
      });
    };
    return all_match(headers, [&](std::string_view name) { return context.header(name); }) ||
           all_match(cookies, [&](std::string_view name) { return context.request.cookie(name); });
  }
};

struct SplitKeys {
  std::vector<SplitTargetSettings> targets;

  void declare(Fields& fields) {
    fields.add("split", targets,
               "Other upstreams that take a part of the route's traffic. A failing target keeps its share. "
               "`gateway_split_requests_total` counts the outcomes.");
  }
};

struct SplitSide {
  /// Null for the route's own upstream.
  std::unique_ptr<const Branch> branch;
  std::uint64_t end_slot = 0;
  mutable telemetry::Counter succeeded;
  mutable telemetry::Counter failed;
};

class SplitStage final : public Stage {
 public:
  /// `sides` are the targets, and then the route's own upstream.
  SplitStage(const SplitKeys& settings, std::vector<SplitSide> sides, std::shared_ptr<ReleaseSwitch> release)
      : settings_(settings), sides_(std::move(sides)), switch_(std::move(release)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const SplitSide& side = choose(*context, context->sticky_key);
    Task<http::Response> sending = side.branch ? side.branch->send(context) : next(context);
    Result<http::Response> response = co_await std::move(sending).result();
    (response && effective_status(*response, context->is_grpc) < 500 ? side.succeeded : side.failed).increment();
    co_return co_await std::move(response);
  }

 private:
  const SplitSide& choose(const RequestContext& context, std::string_view key) const {
    if (!switch_->is_on()) return sides_.back();
    for (std::size_t i = 0; i < settings_.targets.size(); ++i) {
      if (settings_.targets[i].claims(context)) return sides_[i];
    }
    const std::uint64_t slot = key.empty() ? random_below(kShareSlots) : sticky_hash(key) % kShareSlots;
    return *std::ranges::upper_bound(sides_, slot, {}, &SplitSide::end_slot);
  }

  const SplitKeys& settings_;
  const std::vector<SplitSide> sides_;
  const std::shared_ptr<ReleaseSwitch> switch_;
};

Result<StagePtr> make_split_stage(Setup& setup, const Route& route) {
  const auto& settings = route.settings.get<SplitKeys>();
  if (settings.targets.empty()) return nullptr;
  if (route.upstream().empty())
    return fail(invalid_field("split", "the route needs a service or a url for the remaining traffic"));
  std::vector<SplitSide> sides;
  double percent = 0;
  for (const SplitTargetSettings& target : settings.targets) {
    Result<std::unique_ptr<const Branch>> branch = Branch::make(setup, route, target.upstream);
    if (!branch) return fail(std::move(branch).error().annotate(fmt::format("split[{}]", sides.size())));
    percent += target.percent;
    sides.push_back({.branch = *std::move(branch), .end_slot = slots_of(percent)});
  }
  if (slots_of(percent) > kShareSlots) return fail(invalid_field("split", "the percentages add up to more than 100"));
  sides.push_back({.end_slot = kShareSlots});
  const telemetry::CounterFamily requests =
      setup.metrics().counters("gateway_split_requests_total", "Requests of split routes, by upstream and outcome",
                               {"route", "service", "outcome"});
  for (SplitSide& side : sides) {
    const std::string& upstream = (side.branch ? side.branch->route() : route).upstream();
    side.succeeded = requests.with({route.name, upstream, "ok"});
    side.failed = requests.with({route.name, upstream, "failed"});
  }
  return std::make_shared<SplitStage>(settings, std::move(sides), ReleaseSwitch::of(setup, "split", route));
}

}  // namespace

Feature split_feature() { return {.route_settings = section<SplitKeys>, .route_stage = make_split_stage}; }

}  // namespace skerry::platform::gateway
