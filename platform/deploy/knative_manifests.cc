// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "platform/deploy/manifests.h"
#include "platform/deploy/secret_references.h"
#include "platform/deploy/stop_times.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::deploy {
namespace {

using events::internal::Trigger;

constexpr const char* kEventingApi = "eventing.knative.dev/v1";
constexpr const char* kDeadLetterSink = "skerry-dead-letters";
constexpr const char* kDeadLetterTopic = "knative.dlq";
// Knative's limits for the stable window.
constexpr std::chrono::seconds kMinWindow{6};
constexpr std::chrono::seconds kMaxWindow{3600};
constexpr std::uint32_t kMaxKnativeConcurrency = 1000;
constexpr std::size_t kMaxNameStemBytes = 48;

std::string seconds_text(std::chrono::milliseconds time) {
  return fmt::format("{}s", std::chrono::ceil<std::chrono::seconds>(time).count());
}

// A valid object name that is not in `taken` yet.
std::string unique_name(std::string_view wanted, std::set<std::string>& taken) {
  std::string stem;
  for (const char c : wanted.substr(0, kMaxNameStemBytes)) {
    const auto byte = static_cast<unsigned char>(c);
    if (std::isalnum(byte) != 0) stem += to_lower(c);
    if (std::isalnum(byte) == 0 && !stem.empty() && !stem.ends_with('-')) stem += '-';
  }
  if (stem.ends_with('-')) stem.pop_back();
  if (stem.empty() || stem[0] < 'a') stem = "events" + stem;
  std::string name = stem;
  for (int number = 2; !taken.insert(name).second; ++number) name = fmt::format("{}-{}", stem, number);
  return name;
}

// Knative's Kafka clients read their credentials from a Secret with keys of their own.
std::string kafka_secret(Plan& plan) {
  const KafkaSecurity security = kafka_security(plan);
  if (!security.tls && security.mechanism.empty()) return {};
  std::string name = plan.options.secret + "-kafka";
  plan.warnings.insert(
      fmt::format("create the Secret {} for Knative, with the key protocol{}", name,
                  security.mechanism.empty() ? "" : " and the keys sasl.mechanism, user and password"));
  return name;
}

json::value broker_list(Plan& plan) {
  const std::string brokers = plan.kafka_brokers();
  if (find_reference(brokers)) plan.warnings.insert("Knative cannot read platform.kafka from a Secret; write it out");
  json::array list;
  for (std::size_t begin = 0, end = 0; begin < brokers.size(); begin = end + 1) {
    end = std::min(brokers.find(',', begin), brokers.size());
    list.emplace_back(brokers.substr(begin, end - begin));
  }
  return list;
}

json::value source_security(Plan& plan) {
  const std::string secret = kafka_secret(plan);
  if (secret.empty()) return nullptr;
  const KafkaSecurity security = kafka_security(plan);
  const auto key = [&secret](const char* name) {
    return from_pattern("{secretKeyRef: {name: $0, key: $1}}", secret, name);
  };
  const json::value sasl = from_pattern("{enable: true, type: $0, user: $1, password: $2}", key("sasl.mechanism"),
                                        key("user"), key("password"));
  const bool own_authority = kafka_properties(plan).contains("ssl.ca.location");
  if (own_authority) plan.warnings.insert(fmt::format("put the brokers' CA into the Secret {} as ca.crt", secret));
  return from_pattern("{tls: {enable: $0, caCert: $1}, sasl: $2}", security.tls,
                      own_authority ? key("ca.crt") : json::value(), security.mechanism.empty() ? json::value() : sasl);
}

json::value delivery_of(const Trigger& trigger) {
  return from_pattern(R"({retry: $0, backoffPolicy: exponential, backoffDelay: $1,
                  deadLetterSink: {ref: {apiVersion: eventing.knative.dev/v1alpha1, kind: KafkaSink, name: $2}}})",
                      trigger.max_attempts - 1,
                      fmt::format("PT{}S", std::chrono::duration<double>(trigger.first_delay).count()),
                      kDeadLetterSink);
}

// Triggers cannot filter by topic, so each topic gets a Broker.
void add_topic(Plan& plan, const std::string& topic, const std::string& name) {
  plan.add(kEventingApi, "Broker", name, from_pattern("{spec: {}}"));
  plan.add(
      "sources.knative.dev/v1", "KafkaSource", name,
      from_pattern(R"({spec: {bootstrapServers: $0, topics: [$1], consumerGroup: $2, initialOffset: earliest, net: $3,
                           delivery: $4, sink: {ref: {apiVersion: $5, kind: Broker, name: $6}}}})",
                   broker_list(plan), topic, "knative." + topic, source_security(plan), delivery_of({}), kEventingApi,
                   name));
}

json::array filters_of(const Trigger& trigger) {
  json::array filters;
  for (const auto& [attribute, values] : trigger.filter) {
    json::array any;
    for (const std::string& value : values) {
      const bool is_prefix = value.ends_with('*');
      json::object& test = any.emplace_back(json::object()).get_object();
      test[is_prefix ? "prefix" : "exact"].emplace_object()[attribute] =
          value.substr(0, value.size() - (is_prefix ? 1 : 0));
    }
    filters.push_back(from_pattern("{any: $0}", any));
  }
  return filters;
}

json::value subscriber_of(const Plan& plan, const Trigger& trigger) {
  if (trigger.service.empty()) return from_pattern("{uri: $0}", trigger.url.to_string());
  const auto service = std::ranges::find(plan.project.services, trigger.service, &ServiceEntry::name);
  const bool is_knative = service != plan.project.services.end() && plan.is_knative(*service);
  return from_pattern("{ref: {apiVersion: $0, kind: Service, name: $1}, uri: $2}",
                      is_knative ? "serving.knative.dev/v1" : "v1", trigger.service, trigger.url.target());
}

// The project's triggers, and one for each topic that wakes a service.
std::vector<Trigger> all_triggers(const Plan& plan) {
  std::vector<Trigger> triggers = plan.triggers;
  for (const ServiceEntry& service : plan.project.services) {
    if (!service.scale || !service.scale->lag || !service.command.empty()) continue;
    for (const std::string& topic : service.scale->lag->topics) {
      Trigger trigger{.topic = topic, .group = service.name + "-" + topic, .service = service.name};
      trigger.url.path = "/skerry/events/" + topic;
      triggers.push_back(std::move(trigger));
    }
  }
  return triggers;
}

}  // namespace

void add_knative_service(Plan& plan, const ServiceEntry& service, Pod& pod) {
  const ScalePolicy policy = service.scale->policy();
  if (Plan::uses_library(service)) pod.add(from_pattern("{readinessProbe: {httpGet: {path: /ready}}}"));
  if (service.scale->lag && service.command.empty()) {
    pod.set("SKERRY_EVENTS", "http");
    plan.warnings.insert(service.name + " receives only the topics in scale.lag; list all that it subscribes to");
  }
  json::value spec = pod.spec();
  spec.get_object()["containerConcurrency"] = policy.concurrency;
  if (policy.concurrency > kMaxKnativeConcurrency) {
    plan.warnings.insert(fmt::format(
        "Knative refuses the concurrency of {} unless you raise its container-concurrency-max-limit from {}",
        service.name, kMaxKnativeConcurrency));
  }
  const std::chrono::seconds timeout = knative_timeout(plan, service);
  if (timeout > kUsualKnativeTimeout)
    merge_json(spec, from_pattern("{timeoutSeconds: $0, responseStartTimeoutSeconds: $0}", timeout.count()));
  if (timeout > kMaxKnativeTimeout) {
    plan.warnings.insert(fmt::format(
        "Knative refuses {} unless you raise its max-revision-timeout-seconds to {}, the deadline of a route",
        service.name, timeout.count()));
  }
  const json::value annotations = from_pattern(
      R"({autoscaling.knative.dev/min-scale: $0, autoscaling.knative.dev/max-scale: $1,
          autoscaling.knative.dev/target-utilization-percentage: $2, autoscaling.knative.dev/window: $3,
          autoscaling.knative.dev/scale-to-zero-pod-retention-period: $4})",
      std::to_string(policy.min), std::to_string(policy.max), std::to_string(policy.target_utilization),
      seconds_text(std::clamp<std::chrono::milliseconds>(policy.window, kMinWindow, kMaxWindow)),
      seconds_text(std::min<std::chrono::milliseconds>(policy.idle_timeout, kMaxWindow)));
  // Without the label, Knative would publish the service, bypassing the gateway's authentication.
  plan.add("serving.knative.dev/v1", "Service", service.name,
           from_pattern(R"({metadata: {labels: {networking.knative.dev/visibility: cluster-local}},
                    spec: {template: {metadata: {annotations: $0, labels: {app.kubernetes.io/name: $2}}, spec: $1}}})",
                        annotations, spec, service.name));
}

void add_knative_events(Plan& plan) {
  const std::vector<Trigger> triggers = all_triggers(plan);
  if (triggers.empty()) return;
  const std::string secret = kafka_secret(plan);
  plan.add("eventing.knative.dev/v1alpha1", "KafkaSink", kDeadLetterSink,
           from_pattern("{spec: {topic: $0, bootstrapServers: $1, numPartitions: 1, replicationFactor: $2, auth: $3}}",
                        kDeadLetterTopic, broker_list(plan), plan.at("/platform/kafka").is_null() ? 1 : 3,
                        secret.empty() ? json::value() : from_pattern("{secret: {ref: {name: $0}}}", secret)));
  std::map<std::string, std::string> brokers;
  std::set<std::string> broker_names;
  std::set<std::string> trigger_names;
  for (const Trigger& trigger : triggers) {
    if (!brokers.contains(trigger.topic)) {
      brokers[trigger.topic] = unique_name(trigger.topic, broker_names);
      add_topic(plan, trigger.topic, brokers[trigger.topic]);
    }
    if (!trigger.reply.empty()) {
      plan.warnings.insert(
          fmt::format("Knative sends the replies of {} to the same Broker, not to {}", trigger.group, trigger.reply));
    }
    plan.add(
        kEventingApi, "Trigger", unique_name(trigger.group, trigger_names),
        from_pattern(R"({metadata: {annotations: {kafka.eventing.knative.dev/delivery.order: ordered}},
                      spec: {broker: $0, filters: $1, subscriber: $2, delivery: $3}})",
                     brokers[trigger.topic], filters_of(trigger), subscriber_of(plan, trigger), delivery_of(trigger)));
  }
}

}  // namespace skerry::platform::deploy
