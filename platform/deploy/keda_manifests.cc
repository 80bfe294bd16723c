// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <algorithm>

#include "platform/deploy/manifests.h"
#include "platform/deploy/secret_references.h"

namespace skerry::platform::deploy {
namespace {

constexpr const char* kKedaApi = "keda.sh/v1alpha1";

// KEDA reads the credentials from the container's variables, where they may be literal or come from the Secret.
json::value add_kafka_login(Plan& plan, const ServiceEntry& service, Pod& pod) {
  static constexpr std::array<std::pair<const char*, const char*>, 5> kParameters{{{"sasl.username", "username"},
                                                                                   {"sasl.password", "password"},
                                                                                   {"ssl.ca.location", "ca"},
                                                                                   {"ssl.certificate.location", "cert"},
                                                                                   {"ssl.key.location", "key"}}};
  std::map<std::string, std::string> properties = kafka_properties(plan);
  json::array variables;
  for (const auto& [property, parameter] : kParameters) {
    if (properties[property].empty()) continue;
    const std::string variable = fmt::format("KEDA_KAFKA_{}", parameter);
    pod.set(variable, properties[property]);
    variables.push_back(from_pattern("{parameter: $0, name: $1}", parameter, variable));
  }
  if (variables.empty()) return nullptr;
  plan.add(kKedaApi, "TriggerAuthentication", service.name, from_pattern("{spec: {env: $0}}", variables));
  return from_pattern("{name: $0}", service.name);
}

json::array lag_triggers(Plan& plan, const ServiceEntry& service, Pod& pod) {
  const LagEntry& lag = *service.scale->lag;
  const KafkaSecurity security = kafka_security(plan);
  const json::value sasl = security.mechanism.empty()              ? json::value()
                           : security.mechanism == "SCRAM-SHA-256" ? json::value("scram_sha256")
                           : security.mechanism == "SCRAM-SHA-512" ? json::value("scram_sha512")
                                                                   : json::value("plaintext");
  const json::value login = add_kafka_login(plan, service, pod);
  json::array triggers;
  for (const std::string& topic : lag.topics) {
    // With `earliest`, a group that has never committed counts the whole topic as its lag, and so wakes up.
    triggers.push_back(from_pattern(
        R"({type: kafka, authenticationRef: $5, metadata: {bootstrapServersFromEnv: SKERRY_KAFKA,
        topic: $0, consumerGroup: $1, lagThreshold: $2, offsetResetPolicy: earliest, sasl: $3, tls: $4}})",
        topic, lag.group, std::to_string(lag.threshold), sasl, security.tls ? "enable" : "disable", login));
  }
  return triggers;
}

// By Little's law, the seconds spent on requests per second are the mean number of requests in flight.
json::value concurrency_trigger(Plan& plan, const ServiceEntry& service) {
  const std::string query = fmt::format(R"(sum(rate(http_server_request_duration_seconds_sum{{job="{0}"}}[1m]) or )"
                                        R"(rate(grpc_server_handling_seconds_sum{{job="{0}"}}[1m])))",
                                        service.name);
  const double target = service.scale->concurrency * service.scale->target_utilization / 100.0;
  const std::string embedded = fmt::format("http://{}:16686", plan.host_of(kCollectorName));
  json::value trigger = from_pattern("{type: prometheus, metadata: {serverAddress: $0, query: $1, threshold: $2}}",
                                     plan.options.prometheus.empty() ? embedded : plan.options.prometheus, query,
                                     fmt::format("{}", target));
  if (!plan.options.prometheus.empty()) return trigger;
  plan.add(kKedaApi, "TriggerAuthentication", service.name,
           from_pattern("{spec: {secretTargetRef: [{parameter: bearerToken, name: $0, key: $1}]}}", plan.options.secret,
                        kQueryTokenVariable));
  merge_json(trigger, from_pattern("{metadata: {authModes: bearer}, authenticationRef: {name: $0}}", service.name));
  return trigger;
}

}  // namespace

bool add_keda_scaling(Plan& plan, const ServiceEntry& service, std::uint32_t max, Pod& pod) {
  const ScaleEntry& scale = *service.scale;
  if (!scale.lag) {
    if (scale.min == 0) plan.warnings.insert(service.name + " keeps one pod: only --knative wakes it for a request");
    if (max == 1) return false;
    const bool has_metrics = plan.text_at("/platform/otlp").empty() || !plan.options.prometheus.empty();
    if (!Plan::uses_library(service) || !has_metrics) {
      plan.warnings.insert(fmt::format("{} is not scaled, because KEDA cannot count its requests; {}", service.name,
                                       has_metrics ? "give it a sidecar" : "pass --prometheus"));
      return false;
    }
  } else if (scale.min == 0) {
    plan.warnings.insert(service.name + " is woken only by its lag; if it also serves requests, set scale.min to 1");
  }
  const json::value triggers = scale.lag ? json::value(lag_triggers(plan, service, pod))
                                         : from_pattern("[$0]", concurrency_trigger(plan, service));
  const auto seconds = [](std::chrono::milliseconds time) {
    return std::chrono::ceil<std::chrono::seconds>(time).count();
  };
  const ScalePolicy policy = scale.policy();
  plan.add(
      kKedaApi, "ScaledObject", service.name,
      from_pattern(R"({spec: {scaleTargetRef: {name: $0}, minReplicaCount: $1, maxReplicaCount: $2, pollingInterval: $3,
                           cooldownPeriod: $4, triggers: $5}})",
                   service.name, std::clamp(scale.min, scale.lag ? 0U : 1U, max), max, seconds(policy.lag_interval),
                   seconds(policy.idle_timeout), triggers));
  return true;
}

}  // namespace skerry::platform::deploy
