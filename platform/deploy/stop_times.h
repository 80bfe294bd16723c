// SPDX-License-Identifier: Apache-2.0
//
// How long the pods need to finish their requests, by the rules of `skerry dev`. Kubernetes kills a pod that takes
// longer than its grace period.
#pragma once

#include <chrono>

#include "platform/deploy/pod.h"

namespace skerry::platform::deploy {

inline constexpr std::chrono::seconds kGatewayDrainDelay{10};

/// Knative's defaults: the time after which it ends a request, and the most that a service may ask for.
inline constexpr std::chrono::seconds kUsualKnativeTimeout{300};
inline constexpr std::chrono::seconds kMaxKnativeTimeout{600};

/// Long enough for the routes that name the service. Other routes may lead to it through other services, and count up
/// to kMaxKnativeTimeout.
std::chrono::seconds knative_timeout(const Plan& plan, const ServiceEntry& service);

/// Each sets the pod's grace period, and the variables or the hook that go with it.
void let_service_finish(const Plan& plan, const ServiceEntry& service, Pod& pod);
void let_gateway_finish(const Plan& plan, Pod& pod);
void let_triggers_finish(const Plan& plan, Pod& pod);

}  // namespace skerry::platform::deploy
