// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "platform/deploy/manifests.h"
#include "platform/deploy/secret_references.h"
#include "platform/deploy/stop_times.h"
#include "platform/project/triggers.h"
#include "skerry/http/uri.h"

namespace skerry::platform::deploy {
namespace {

constexpr int kDashboardPort = 8000;
// It keeps only its list of changes.
constexpr const char* kDashboardVolumeSize = "1Gi";
// cert-manager's limit.
constexpr std::chrono::hours kMinManagedLifetime{1};

std::string on_all_addresses(const Plan& plan, std::string_view option, int port) {
  return fmt::format("--{}={}", option, plan.listen_address(port));
}

// A name with the address of each pod. It has no ports, so that no registry takes it for a service.
std::string pods_service(std::string_view name) { return fmt::format("{}-pods", name); }

void add_pods_service(Plan& plan, const char* name) {
  plan.add("v1", "Service", pods_service(name),
           from_pattern("{spec: {clusterIP: None, selector: {app.kubernetes.io/name: $0}}}", name));
  plan.unregistered.emplace_back(name);
}

// The section `telemetry`, with the platform's pods as further targets.
json::value telemetry_section(const Plan& plan) {
  json::value section = plan.at("/telemetry");
  const json::value& written = plan.at("/telemetry/metrics/scrape/targets");
  json::array targets = written.is_array() ? written.get_array() : json::array();
  if (written.is_object()) targets.push_back(written);
  for (const std::string& name : plan.unregistered) {
    targets.push_back(from_pattern("{job: $0, url: $1, labels: {service: $0}}", name.substr(name.find('-') + 1),
                                   fmt::format("dns+{}:{}", plan.host_of(pods_service(name)), kAdminPort)));
  }
  merge_json(section, from_pattern("{metrics: {scrape: {targets: $0}}}", targets));
  return section;
}

// The embedded servers do not replicate, so each is one pod with a volume.
void add_embedded_server(Plan& plan, Pod& pod, const char* name, json::value arguments, const json::value& ports) {
  arguments.get_array().emplace_back("--data=/data/store");
  arguments.get_array().emplace_back(on_all_addresses(plan, "admin", kAdminPort));
  pod.add(from_pattern("{args: $0}", arguments));
  pod.export_logs();
  pod.probe_admin_port();
  pod.mount("data", "/data", nullptr);
  pod.add_workload(
      "StatefulSet",
      from_pattern(R"({serviceName: $0, replicas: 1, volumeClaimTemplates: [{metadata: {name: data},
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: $1}}}}]})",
                   name, std::string_view(name) == kDashboardName ? kDashboardVolumeSize : plan.options.volume_size));
  pod.add_service(ports);
  if (std::string_view(name) != kCollectorName) add_pods_service(plan, name);
}

void add_collector(Plan& plan) {
  json::array monitored;
  for (const ServiceEntry& service : plan.project.services) {
    if (service.once) continue;
    monitored.push_back(from_pattern("{name: $0, slo: $1}", service.name, plan.at(plan.pointer_to(service) + "/slo")));
  }
  Pod pod(plan, kCollectorName, plan.image_of("skerry"));
  const std::string file =
      pod.mount_project(from_pattern("{telemetry: $0, services: $1}", telemetry_section(plan), monitored));
  pod.set_shared();
  pod.set_registry();
  pod.set_token(kQueryTokenVariable);
  // Its Service leads to it only while it is ready.
  pod.set("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:4317");
  add_embedded_server(
      plan, pod, kCollectorName,
      from_pattern("[collector, $0, $1, $2, $3, $4]", file, "--allowed-host=" + plan.host_of(kCollectorName),
                   on_all_addresses(plan, "listen", 4317), on_all_addresses(plan, "listen-http", 4318),
                   on_all_addresses(plan, "listen-query", 16686)),
      from_pattern("[{name: otlp, port: 4317}, {name: otlp-http, port: 4318}, {name: query, port: 16686}]"));
}

// The dashboard reads these from a file: RabbitMQ, and the consumers that may have no pod.
json::value dashboard_project(const Plan& plan) {
  json::array sleeping;
  for (const ServiceEntry& service : plan.project.services) {
    if (!service.scale || service.scale->min > 0) continue;
    const std::optional<LagEntry>& lag = service.scale->lag;
    sleeping.push_back(
        from_pattern("{name: $0, program: unused, scale: {min: 0, lag: $1}}", service.name,
                     lag ? from_pattern("{topic: $0, group: $1}", lag->topics.front(), lag->group) : json::value()));
  }
  return from_pattern("{platform: {amqp: $0}, services: $1}", plan.at("/platform/amqp"), sleeping);
}

void add_dashboard(Plan& plan, const DashboardEntry& entry) {
  const bool has_own_collector = entry.collector.empty();
  if (has_own_collector && !plan.text_at("/platform/otlp").empty()) {
    plan.warnings.insert(
        "there is no dashboard, because it needs Skerry's collector; set kubernetes.dashboard to false, or set its "
        "`collector`");
    return;
  }
  Pod pod(plan, kDashboardName, plan.image_of("skerry"));
  const std::string file = pod.mount_project(dashboard_project(plan));
  pod.set_shared();
  pod.set_registry();
  pod.set_kafka();
  pod.set("SKERRY_CONFIG", plan.text_at("/platform/config"));
  pod.set_token(kDashboardTokenVariable);
  if (!has_own_collector) pod.set_from_secret(kQueryTokenVariable);
  pod.set_token(kQueryTokenVariable);
  json::value arguments =
      from_pattern("[dashboard, $0, $1, $2, $3, $4]", file, on_all_addresses(plan, "listen", kDashboardPort),
                   "--collector=" + (has_own_collector ? fmt::format("http://{}:16686", plan.host_of(kCollectorName))
                                                       : entry.collector),
                   fmt::format("--gateway-admin=http://{}:{}", plan.host_of(pods_service(kGatewayName)), kAdminPort),
                   "--allowed-host=" + plan.host_of(kDashboardName));
  // A gateway's certificate is for its public name.
  if (plan.at("/gateway/tls").is_null())
    arguments.get_array().emplace_back("--gateway=http://" + plan.host_of(kGatewayName));
  for (const std::string& host : entry.allowed_hosts) arguments.get_array().emplace_back("--allowed-host=" + host);
  add_embedded_server(plan, pod, kDashboardName, std::move(arguments),
                      from_pattern("[{name: http, port: $0}]", kDashboardPort));
}

// Services that do not register are reached through their Kubernetes Service.
void route_by_url(const Plan& plan, json::value& value, std::vector<const ServiceEntry*>& reached) {
  if (json::array* list = value.if_array()) {
    for (json::value& element : *list) route_by_url(plan, element, reached);
  }
  json::object* target = value.if_object();
  if (target == nullptr) return;
  for (const char* key : {"split", "mirror"}) {
    if (json::value* other = target->if_contains(key)) route_by_url(plan, *other, reached);
  }
  for (const ServiceEntry& service : plan.project.services) {
    const std::string origin = "http://" + plan.host_of(service.name);
    const json::value* url = target->if_contains("url");
    if (url != nullptr && (*url == json::value(origin) || *url == json::value(origin + "/")))
      reached.push_back(&service);
    const json::value* name = target->if_contains("service");
    if (name == nullptr || *name != json::value(service.name) || plan.registers(service)) continue;
    reached.push_back(&service);
    target->erase("service");
    (*target)["url"] = origin;
    if (Plan::speaks_http2(service)) target->emplace("protocol", "http2");
  }
}

void adapt_route(Plan& plan, const json::object& defaults, json::value& route) {
  if (!route.is_object()) return;
  json::value adapted = route;
  json::object& keys = adapted.get_object();
  for (const char* key : {"service", "url", "split", "mirror"}) {
    if (defaults.contains(key)) keys.emplace(key, defaults.at(key));
  }
  std::vector<const ServiceEntry*> reached;
  route_by_url(plan, adapted, reached);
  if (reached.empty()) return;
  if (defaults.contains("service")) keys.emplace("service", nullptr);
  // All Knative services share one proxy, which picks among them by Host. The client must not make that choice.
  const json::value* preserves = (keys.contains("preserve_host") ? keys : defaults).if_contains("preserve_host");
  const auto knative = std::ranges::find_if(reached, [&](const ServiceEntry* one) { return plan.is_knative(*one); });
  if (knative != reached.end() && preserves != nullptr && !preserves->is_null() && *preserves != json::value("false")) {
    plan.warnings.insert(fmt::format(
        "the routes to {} ignore preserve_host, because Knative routes by Host; read X-Forwarded-Host instead",
        (*knative)->name));
  }
  if (knative != reached.end()) keys["preserve_host"] = "false";
  route = std::move(adapted);
}

void adapt_tcp_route(Plan& plan, json::value& route) {
  const json::value* name = route.is_object() ? route.get_object().if_contains("service") : nullptr;
  const auto service = std::ranges::find_if(plan.project.services, [&](const ServiceEntry& one) {
    return name != nullptr && *name == json::value(one.name) && !plan.registers(one);
  });
  if (service == plan.project.services.end()) return;
  route.get_object().erase("service");
  route.get_object()["url"] = fmt::format("tcp://{}:80", plan.host_of(service->name));
  if (service->health_check == kNoHealthCheck || plan.is_knative(*service)) {
    plan.warnings.insert(fmt::format(
        "a TCP route cannot reach {}; give it a health_check, and do not scale it with Knative", service->name));
  }
}

json::value triggers_section(const Plan& plan) {
  json::value triggers = plan.at("/triggers");
  for (std::size_t i = 0; i < plan.triggers.size(); ++i) {
    const events::internal::Trigger& trigger = plan.triggers[i];
    const auto service = std::ranges::find(plan.project.services, trigger.service, &ServiceEntry::name);
    if (service == plan.project.services.end() || plan.registers(*service)) continue;
    json::object& written = triggers.get_array()[i].get_object();
    written.erase("service");
    written.erase("path");
    written["url"] = "http://" + plan.host_of(service->name) + trigger.url.target();
  }
  return triggers;
}

// Whether a `url` in this part of the gateway's section may lead to the server of a trigger's URL.
bool may_lead_to(const json::value& section, const std::string& trigger_url) {
  const auto leads_there = [&](const json::value& part) { return may_lead_to(part, trigger_url); };
  if (const json::array* list = section.if_array()) return std::ranges::any_of(*list, leads_there);
  if (!section.is_object()) return false;
  return std::ranges::any_of(section.get_object(), [&](const json::key_value_pair& entry) {
    if (entry.key() != "url" || !entry.value().is_string()) return leads_there(entry.value());
    const auto one = http::Uri::parse(written_url_before(entry.value().get_string(), '/'));
    const auto other = http::Uri::parse(written_url_before(trigger_url, '/'));
    return !one || !other || one->host == other->host;
  });
}

// The gateway closes these paths to clients. A reference in a URL may be another's secret, so the gateway gets it only
// if a route may lead there, and never from the query.
json::value trigger_targets(const Plan& plan, const json::value& gateway) {
  if (plan.triggers.empty()) return {};
  const json::value triggers = triggers_section(plan);
  json::array targets;
  for (const json::value& trigger : triggers.get_array()) {
    json::object target;
    for (const char* key : {"service", "path", "url"}) {
      if (const json::value* value = trigger.get_object().if_contains(key)) target[key] = *value;
    }
    if (const json::value* written = target.if_contains("url"); written != nullptr && written->is_string()) {
      const std::string url = written_url_before(written->get_string(), '?');
      if (find_reference(url) && plan.at("/gateway/registry_config").is_null() && !may_lead_to(gateway, url)) continue;
      target["url"] = url;
    }
    targets.push_back(std::move(target));
  }
  return targets;
}

void add_gateway(Plan& plan) {
  Pod pod(plan, kGatewayName, plan.image_of("skerry"));
  const json::value section = gateway_section(plan);
  const std::string file =
      pod.mount_project(from_pattern("{gateway: $0, triggers: $1}", section, trigger_targets(plan, section)));
  pod.set_shared();
  if (!plan.at("/gateway/registry_config").is_null()) {
    const std::string centre = plan.text_at("/platform/config");
    pod.set("SKERRY_CONFIG", centre);
    if (centre.contains("bus=amqp")) pod.set_platform("SKERRY_AMQP", "amqp");
  }
  pod.set_registry();
  pod.set_collector();
  pod.set_kafka();
  pod.mount_identity(kPlatformIdentity);
  // For a restart while the registry or an identity provider is down.
  pod.mount("data", "/data", from_pattern("{emptyDir: {}}"));
  pod.set("SKERRY_REGISTRY_CACHE", "/data/registry-cache.json");
  pod.add(from_pattern("{args: [gateway, $0, $1, $2, $3]}", file, on_all_addresses(plan, "listen", kServicePort),
                       on_all_addresses(plan, "admin", kAdminPort),
                       fmt::format("--drain-delay={}s", kGatewayDrainDelay.count())));
  pod.export_logs();
  let_gateway_finish(plan, pod);
  pod.probe_admin_port();
  pod.add_workload("Deployment", from_pattern("{replicas: $0}", plan.kubernetes.gateway_instances));
  add_pods_service(plan, kGatewayName);
  const bool tls = !plan.at("/gateway/tls").is_null();
  pod.add_service(
      from_pattern("[{name: $0, port: $1, targetPort: $2}]", tls ? "https" : "http", tls ? 443 : 80, kServicePort));
}

void add_triggers(Plan& plan) {
  Pod pod(plan, kTriggersName, plan.image_of("skerry"));
  const std::string file = pod.mount_project(from_pattern("{triggers: $0}", triggers_section(plan)));
  pod.set_shared();
  pod.set_registry();
  pod.set_collector();
  pod.set_kafka();
  pod.mount_identity(kPlatformIdentity);
  // For the last known instances.
  pod.mount("data", "/data", from_pattern("{emptyDir: {}}"));
  pod.add(from_pattern("{args: [triggers, $0, $1]}", file, on_all_addresses(plan, "admin", kAdminPort)));
  pod.set_addresses(kServicePort);
  pod.export_logs();
  let_triggers_finish(plan, pod);
  pod.probe_admin_port();
  pod.add_workload("Deployment", from_pattern("{replicas: 1}"));
  if (pod.watches_endpoints()) add_pods_service(plan, kTriggersName);
}

void add_identity_certificate(Plan& plan, const std::string& name, const std::string& service,
                              const std::string& issuer) {
  const MtlsSettings& mtls = *plan.project.mtls;
  const std::chrono::seconds lifetime = std::max<std::chrono::seconds>(mtls.certificate_lifetime, kMinManagedLifetime);
  plan.add(
      "cert-manager.io/v1", "Certificate", name + "-identity",
      from_pattern(R"({spec: {secretName: $0, commonName: $1, dnsNames: [$1], uris: [$2], duration: $3, renewBefore: $4,
                           usages: [digital signature, server auth, client auth], issuerRef: {name: $5},
                           privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}}})",
                   name + "-identity", name, mtls.spiffe_id(service), fmt::format("{}s", lifetime.count()),
                   fmt::format("{}s", lifetime.count() / 2), issuer));
}

}  // namespace

json::value gateway_section(Plan& plan) {
  json::value section = plan.at("/gateway");
  json::object* keys = section.if_object();
  if (keys == nullptr) return from_pattern("{}");
  if (json::value* routes = keys->if_contains("routes"); routes != nullptr && routes->is_array()) {
    const json::value& written = plan.at("/gateway/defaults");
    const json::object defaults = written.is_object() ? written.get_object() : json::object();
    for (json::value& route : routes->get_array()) adapt_route(plan, defaults, route);
  }
  if (json::value* routes = keys->if_contains("tcp_routes"); routes != nullptr && routes->is_array()) {
    for (json::value& route : routes->get_array()) adapt_tcp_route(plan, route);
  }
  json::value* upstreams = keys->if_contains("upstreams");
  for (const ServiceEntry& service : plan.project.services) {
    if (upstreams == nullptr || !upstreams->is_object() || plan.registers(service)) continue;
    json::object& named = upstreams->get_object();
    if (!named.contains(service.name)) continue;
    json::value settings = named.at(service.name);
    named.erase(service.name);
    named["http://" + plan.host_of(service.name)] = std::move(settings);
  }
  return section;
}

void add_platform(Plan& plan) {
  if (plan.text_at("/platform/etcd").empty()) {
    Pod pod(plan, kEtcdName, plan.image_of("skerry"));
    pod.set_shared("OTEL_");
    const std::string advertise = fmt::format("--advertise=http://{}:2379", plan.host_of(kEtcdName));
    add_embedded_server(plan, pod, kEtcdName,
                        from_pattern("[etcd, $0, $1]", on_all_addresses(plan, "listen", 2379), advertise),
                        from_pattern("[{name: etcd, port: 2379}]"));
  }
  if (plan.at("/platform/kafka").is_null()) {
    Pod pod(plan, kKafkaName, plan.image_of("skerry"));
    pod.set_shared("OTEL_");
    json::value arguments =
        from_pattern("[kafka, $0, $1]", on_all_addresses(plan, "listen", 9092), "--advertise=" + plan.kafka_brokers());
    for (const std::string& flag : plan.project.broker.flags()) arguments.as_array().emplace_back(flag);
    add_embedded_server(plan, pod, kKafkaName, std::move(arguments), from_pattern("[{name: kafka, port: 9092}]"));
  }
  add_gateway(plan);
  if (!plan.triggers.empty() && !plan.options.knative) add_triggers(plan);
  if (plan.kubernetes.dashboard) add_dashboard(plan, *plan.kubernetes.dashboard);
  // Last, because it scrapes the others.
  if (plan.text_at("/platform/otlp").empty()) add_collector(plan);
}

void add_certificates(Plan& plan) {
  if (!plan.project.mtls) return;
  const std::string issuer = plan.options.issuer.empty() ? "skerry-ca" : plan.options.issuer;
  if (plan.options.issuer.empty()) {
    if (!plan.project.mtls->authority.empty()) {
      plan.warnings.insert("the cluster gets a new CA instead of platform.mtls.authority; name yours with --issuer");
    }
    plan.add("cert-manager.io/v1", "Issuer", "skerry-self-signed", from_pattern("{spec: {selfSigned: {}}}"));
    // The CA keeps its key when it is renewed, so that certificates of the old and the new one verify each other.
    plan.add("cert-manager.io/v1", "Certificate", issuer,
             from_pattern(R"({spec: {isCA: true, commonName: Skerry CA, secretName: $0, duration: 87600h,
                             privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never},
                             issuerRef: {name: skerry-self-signed}}})",
                          issuer));
    plan.add("cert-manager.io/v1", "Issuer", issuer, from_pattern("{spec: {ca: {secretName: $0}}}", issuer));
  }
  add_identity_certificate(plan, kPlatformIdentity, kPlatformIdentity, issuer);
  for (const ServiceEntry& service : plan.project.services) {
    add_identity_certificate(plan, service.name, service.own_name(), issuer);
  }
}

}  // namespace skerry::platform::deploy
