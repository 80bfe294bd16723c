// SPDX-License-Identifier: Apache-2.0
//
// The chain. A request first passes the gateway-wide stages of these features from top to bottom, and then the stages
// that its route uses, in the same order. The response returns through them in reverse.
#include "platform/gateway/stage/features.h"

namespace skerry::platform::gateway {

// activation/
Feature activation_feature();

// auth/
Feature authentication_feature();
Feature authorization_feature();
Feature reserved_headers_feature();

// cache/, compression/, cors/, edge/, header_rules/, top_level_keys/ and access_log/
Feature access_log_feature();
Feature address_lists_feature();
Feature cache_feature();
Feature compression_feature();
Feature cors_feature();
Feature error_pages_feature();
Feature interim_feature();
Feature listener_feature();
Feature request_headers_feature();
Feature response_headers_feature();
Feature size_limits_feature();

// forwarding/, limits/ and protection/
Feature address_limits_feature();
Feature caller_limits_feature();
Feature forward_feature();
Feature shedding_feature();

// releases/ and routing/
Feature answer_feature();
Feature fault_feature();
Feature mirror_feature();
Feature rewrite_feature();
Feature split_feature();

// tls/ and transcoding/
Feature tls_feature();
Feature transcoding_feature();

std::span<const Feature> request_features() {
  static const Feature kFeatures[] = {
      // Accept and record the request.
      access_log_feature(),
      tls_feature(),
      listener_feature(),
      // Shape every response, including refusals.
      cors_feature(),
      compression_feature(),
      response_headers_feature(),
      error_pages_feature(),
      // Limit anonymous callers.
      address_lists_feature(),
      size_limits_feature(),
      address_limits_feature(),
      // Identify and authorise the caller.
      reserved_headers_feature(),
      authentication_feature(),
      authorization_feature(),
      // Limit known callers.
      caller_limits_feature(),
      // Respond, or choose the path and the upstream.
      fault_feature(),
      answer_feature(),
      rewrite_feature(),
      request_headers_feature(),
      mirror_feature(),
      split_feature(),
  };
  return kFeatures;
}

std::span<const Feature> upstream_features() {
  static const Feature kFeatures[] = {
      // Reuse a response.
      cache_feature(),
      // Wait for a service that is scaled on demand.
      activation_feature(),
      // Translate the request.
      transcoding_feature(),
      // Protect and call the upstream.
      interim_feature(),
      shedding_feature(),
      forward_feature(),
  };
  return kFeatures;
}

std::span<const Feature> all_features() {
  static const std::vector<Feature> kFeatures = [] {
    std::vector<Feature> features(request_features().begin(), request_features().end());
    for (const Feature& feature : upstream_features()) features.push_back(feature);
    return features;
  }();
  return kFeatures;
}

Result<> add_stages(std::span<const Feature> features, Setup& setup, const Route& route,
                    std::vector<StagePtr>& stages) {
  for (const Feature& feature : features) {
    if (feature.route_stage == nullptr) continue;
    Result<StagePtr> stage = feature.route_stage(setup, route);
    if (!stage) return fail(std::move(stage));
    if (*stage) stages.push_back(*std::move(stage));
  }
  return {};
}

}  // namespace skerry::platform::gateway
