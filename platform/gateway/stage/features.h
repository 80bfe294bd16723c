// SPDX-License-Identifier: Apache-2.0
//
// The gateway's features in the order of their stages.
#pragma once

#include <span>
#include <vector>

#include "platform/gateway/stage/feature.h"

namespace skerry::platform::gateway {

/// The features that apply before a request's upstream is chosen.
std::span<const Feature> request_features();
/// The features that follow. Their stages are built for each upstream of a route; the last one forwards the request.
std::span<const Feature> upstream_features();
std::span<const Feature> all_features();

/// Appends the stages that `route` uses.
Result<> add_stages(std::span<const Feature> features, Setup& setup, const Route& route, std::vector<StagePtr>& stages);

}  // namespace skerry::platform::gateway
