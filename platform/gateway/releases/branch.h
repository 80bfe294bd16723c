// SPDX-License-Identifier: Apache-2.0
//
// A Branch is a route's way to another upstream than its own, with its own stages from upstream_features().
#pragma once

#include <memory>
#include <vector>

#include "platform/gateway/routing/upstream.h"
#include "platform/gateway/stage/features.h"

namespace skerry::platform::gateway {

class Branch {
 public:
  /// Only the members of `target` that declare_upstream() sets are used.
  static Result<std::unique_ptr<const Branch>> make(Setup& setup, Route route, Route target) {
    Result<> built = normalize_upstream(target);
    if (built) built = load_upstream_tls(setup, target);
    if (!built) return fail(std::move(built));
    route.service = std::move(target.service);
    route.url = std::move(target.url);
    route.protocol = target.protocol;
    route.tls = std::move(target.tls);
    auto branch = std::make_unique<Branch>();
    branch->route_ = std::move(route);
    built = add_stages(upstream_features(), setup, branch->route_, branch->stages_);
    if (!built) return fail(std::move(built));
    return branch;
  }

  const Route& route() const { return route_; }

  Task<http::Response> send(RequestContext* context) const {
    context->route = &route_;
    return Next(stages_.data())(context);
  }

 private:
  Route route_;
  std::vector<StagePtr> stages_;
};

}  // namespace skerry::platform::gateway
