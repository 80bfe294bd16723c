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
Feature request_buffer_feature();
Feature shedding_feature();
Feature upgrades_feature();

// releases/ and routing/
Feature answer_feature();
Feature fault_feature();
Feature mirror_feature();
Feature rewrite_feature();
Feature split_feature();
Feature sticky_feature();

// own_stages/, tcp/, tls/ and transcoding/
Feature early_own_stages_feature();
Feature grpc_web_errors_feature();
Feature grpc_web_feature();
Feature own_stages_feature();
Feature tcp_feature();
Feature tls_feature();
Feature transcoding_feature();

namespace {

Feature labelled(Feature feature, StageLabel label) {
  feature.label = label;
  return feature;
}

}  // namespace

std::span<const Feature> request_features() {
  static const Feature kFeatures[] = {
      // Accept and record the request.
      labelled(access_log_feature(), {"access_log", "logs the request"}),
      labelled(tcp_feature(), {"tcp_routes"}),
      labelled(tls_feature(), {"tls", "checks the handshake and the client's certificate"}),
      labelled(listener_feature(), {"listeners"}),
      labelled(upgrades_feature(), {"upgrades"}),
      // Shape every response, including refusals.
      labelled(grpc_web_errors_feature(), {"grpc_web errors"}),
      labelled(cors_feature(), {"cors"}),
      labelled(compression_feature(), {"compression"}),
      labelled(response_headers_feature(), {"response_headers"}),
      labelled(error_pages_feature(), {"error_pages"}),
      // Limit anonymous callers.
      labelled(address_lists_feature(), {"addresses"}),
      labelled(size_limits_feature(), {"size limits"}),
      labelled(address_limits_feature(), {"limits", "counts the request, and may answer 429"}),
      // Identify and authorise the caller.
      labelled(reserved_headers_feature(), {"reserved headers"}),
      labelled(early_own_stages_feature(), {"own stages", "may change or answer the request"}),
      labelled(authentication_feature(), {.name = "auth", .needs_credentials = true}),
      labelled(authorization_feature(), {.name = "allow", .needs_credentials = true}),
      // Limit known callers.
      labelled(caller_limits_feature(), {"limits", "counts the caller's request, and may answer 429"}),
      labelled(own_stages_feature(), {"own stages", "may change or answer the request"}),
      // Respond, or choose the path and the upstream.
      labelled(fault_feature(), {"fault", "may delay or fail the request"}),
      labelled(answer_feature(), {"answer"}),
      labelled(rewrite_feature(), {"rewrite"}),
      labelled(request_headers_feature(), {"request_headers"}),
      labelled(mirror_feature(), {"mirror", "may send a copy elsewhere"}),
      labelled(sticky_feature(), {"sticky"}),
      labelled(split_feature(), {"split"}),
  };
  return kFeatures;
}

std::span<const Feature> upstream_features() {
  static const Feature kFeatures[] = {
      // Reuse a response.
      labelled(cache_feature(), {"cache", "may answer with a stored response"}),
      // Wait for a service that is scaled on demand.
      labelled(activation_feature(),
               {"activation", "closes the paths of triggers, and starts the service if it sleeps"}),
      // Translate the request.
      labelled(grpc_web_feature(), {"grpc_web"}),
      labelled(transcoding_feature(), {"json_to_grpc", "converts JSON, so the upstream gets a gRPC call instead"}),
      // Protect and call the upstream.
      labelled(request_buffer_feature(), {"request_buffer", "reads a small body before it calls the upstream"}),
      labelled(interim_feature(), {"interim responses"}),
      labelled(shedding_feature(), {"load shedding", "may answer 503 under load"}),
      labelled(forward_feature(), {"forward"}),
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
  const auto& explaining = setup.settings<Explaining>();
  for (const Feature& feature : features) {
    if (feature.route_stage == nullptr) continue;
    Result<StagePtr> stage = feature.route_stage(setup, route);
    if (!stage) return fail(std::move(stage));
    if (*stage) stages.push_back(observed(*std::move(stage), explaining, feature.label));
  }
  return {};
}

}  // namespace skerry::platform::gateway
