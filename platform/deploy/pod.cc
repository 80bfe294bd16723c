// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/pod.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "platform/deploy/job_wait.h"
#include "platform/deploy/pod_checks.h"
#include "platform/deploy/secret_references.h"
#include "platform/project/supervision.h"
#include "skerry/config/internal/references.h"
#include "skerry/discovery/internal/slots.h"
#include "skerry/kafka/properties.h"
#include "skerry/process/internal/identity.h"

namespace skerry::platform::deploy {
namespace {

// The user of Skerry's own image.
constexpr int kUserId = 65532;
constexpr std::uint64_t kMebibyte = 1024 * 1024;
constexpr double kUsualCpus = 0.1;
constexpr ByteSize kUsualMemory{64 * kMebibyte};

std::string cpu_quantity(double cpus) { return fmt::format("{}m", std::llround(cpus * 1000)); }

std::string memory_quantity(ByteSize size) {
  return size.value % kMebibyte == 0 ? fmt::format("{}Mi", size.value / kMebibyte) : std::to_string(size.value);
}

// Kubernetes reads $(NAME) as a reference and $$ as a dollar sign; the project file reads $${ as ${.
std::string escape_dollars(std::string_view text) {
  std::string escaped;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i).starts_with("$${")) continue;
    escaped.append(text[i] == '$' ? 2 : 1, text[i]);
  }
  return escaped;
}

json::value secret_variable(const std::string& name, const std::string& secret, const std::string& key) {
  return from_pattern("{name: $0, valueFrom: {secretKeyRef: {name: $1, key: $2}}}", name, secret, key);
}

/// A service's program often lies beside the project file under the same name, but the name does not refer to it.
bool is_plain_name(std::string_view key, const json::value& value) {
  constexpr std::string_view kNamingKeys[] = {"service",  "name", "release_of", "auth",
                                              "receiver", "job",  "topic",      "group"};
  return std::ranges::count(kNamingKeys, key) > 0 && value.is_string() &&
         !find_reference(as_reference(std::string(std::string_view(value.get_string()))));
}

}  // namespace

Pod::Pod(Plan& plan, std::string name, const std::string& image)
    : plan_(plan),
      name_(std::move(name)),
      owner_(name_),
      container_(from_pattern(R"({name: $0, image: $1, resources: {},
                          securityContext: {runAsNonRoot: true, runAsUser: $2, allowPrivilegeEscalation: false,
                                            capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}})",
                              name_, image, kUserId)) {
  const PodEntry entry = plan_.pod_entry(owner_);
  set_resources(entry.limits);
  add(from_pattern(R"({securityContext: {runAsGroup: $0, readOnlyRootFilesystem: $1},
                       terminationMessagePolicy: FallbackToLogsOnError})",
                   kUserId, entry.read_only_root));
  mount("tmp", "/tmp", from_pattern("{emptyDir: {}}"));
}

Pod Pod::renamed(const std::string& name) const {
  Pod copy = *this;
  copy.name_ = name;
  copy.add(from_pattern("{name: $0}", name));
  return copy;
}

void Pod::set_resources(const ResourceLimits& limits) {
  const ResourceRequests wanted = plan_.pod_entry(owner_).requests;
  const double cpus = wanted.cpus.value_or(limits.cpus > 0 ? std::min(limits.cpus, kUsualCpus) : kUsualCpus);
  // A node that runs out of memory first evicts the pods that use more than they requested.
  const ByteSize memory = wanted.memory.value_or(limits.memory.value > 0 ? limits.memory : kUsualMemory);
  std::map<std::string, std::string> most;
  if (limits.cpus > 0) most["cpu"] = cpu_quantity(limits.cpus);
  if (limits.memory.value > 0) most["memory"] = memory_quantity(limits.memory);
  add(from_pattern("{resources: {requests: {cpu: $0, memory: $1}, limits: $2}}", cpu_quantity(cpus),
                   memory_quantity(memory), mapping_of(most)));
  if (limits.open_files == 0) return;
  plan_.warnings.insert(name_ + " ignores limits.open_files, because the node's container runtime sets that limit");
}

void Pod::wait_for(const std::set<std::string>& targets) {
  if (targets.empty()) return;
  json::value arguments = from_pattern("[await]");
  for (const std::string& target : targets) {
    arguments.get_array().emplace_back(target);
    if (!target.contains(':')) plan_.job_readers.insert(account());
  }
  // Only this container gets the token. Its limits are there for namespaces with a quota.
  volumes_.push_back(from_pattern(R"({name: api, projected: {sources: [{serviceAccountToken: {path: token}},
      {configMap: {name: kube-root-ca.crt}},
      {downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}}]}})"));
  init_containers_.push_back(from_pattern(
      R"({name: skerry-await, image: $0, args: $1, securityContext: $2, terminationMessagePolicy: FallbackToLogsOnError,
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {cpu: 100m, memory: 64Mi}},
          volumeMounts: [{name: api, mountPath: $3}]})",
      plan_.image_of("skerry"), arguments, container_.at("securityContext"), kServiceAccountFolder));
}

std::string Pod::translate(std::string_view written) {
  std::string value;
  std::size_t done = 0;
  while (const std::optional<SecretReference> reference = find_reference(written, done)) {
    const std::string key = secret_key(plan_, *reference);
    const std::string variable = "SECRET_" + key;
    if (defined_.insert(variable).second) variables_.push_back(secret_variable(variable, plan_.options.secret, key));
    value += fmt::format("{}$({})", escape_dollars(written.substr(done, reference->begin - done)), variable);
    done = reference->end;
  }
  return value + escape_dollars(written.substr(done));
}

void Pod::set(const std::string& name, std::string_view written) {
  if (written.empty() || defined_.contains(name)) return;
  const std::optional<SecretReference> reference = find_reference(written);
  if (!reference || reference->begin != 0 || reference->end != written.size()) {
    return set_verbatim(name, translate(written));
  }
  defined_.insert(name);
  variables_.push_back(secret_variable(name, plan_.options.secret, secret_key(plan_, *reference)));
}

void Pod::set_verbatim(const std::string& name, const std::string& value) {
  if (defined_.insert(name).second) variables_.push_back(from_pattern("{name: $0, value: $1}", name, value));
}

void Pod::unset(const std::string& name) {
  defined_.erase(name);
  const auto found =
      std::ranges::find_if(variables_, [&](const json::value& one) { return one.at("name") == json::value(name); });
  if (found != variables_.end()) variables_.erase(found);
}

void Pod::set_from_secret(const std::string& name) { set(name, "${" + name + "}"); }

void Pod::set_from_optional_secret(const std::string& name) {
  if (!defined_.insert(name).second) return;
  if (!plan_.secret_keys.contains(name)) secret_key(plan_, {.variable = name});
  json::value variable = secret_variable(name, plan_.options.secret, name);
  merge_json(variable, from_pattern("{valueFrom: {secretKeyRef: {optional: true}}}"));
  variables_.push_back(std::move(variable));
}

void Pod::set_token(const std::string& name) { set(name, "${" + name + kRandomToken + "}"); }

void Pod::set_all(const json::value& env) {
  for (const auto& [name, value] : pairs_of(env)) {
    if (value.empty()) set_verbatim(name, value);
    set(name, value);
  }
}

void Pod::set_platform(const std::string& name, std::string_view key, const std::string& embedded) {
  const std::string written = plan_.text_at(fmt::format("/platform/{}", key));
  set(name, written.empty() ? embedded : as_reference(written));
}

void Pod::set_shared(std::string_view prefix) {
  std::map<std::string, std::string> all = pairs_of(plan_.at("/kubernetes/pods/" + name_ + "/env"));
  for (const auto& pair : plan_.shared_env) {
    if (pair.first.starts_with(prefix)) all.insert(pair);
  }
  json::array files;
  for (const auto& [name, value] : all) {
    if (!value.starts_with(config::internal::kFileReference)) {
      if (value.empty()) set_verbatim(name, value);
      set(name, value);
    } else if (!defined_.contains(name)) {
      const SecretReference file{.file = value.substr(config::internal::kFileReference.size())};
      files.push_back(from_pattern("{key: $0, path: $1}", secret_key(plan_, file), name));
      set_verbatim(name, "/etc/secrets/" + name);
    }
  }
  if (files.empty()) return;
  mount("secrets", "/etc/secrets", from_pattern("{secret: {secretName: $0, items: $1}}", plan_.options.secret, files));
}

void Pod::set_registry() {
  set_platform("SKERRY_ETCD", "etcd", fmt::format("http://{}:2379", plan_.host_of(kEtcdName)));
  set("SKERRY_REGISTRY", plan_.text_at("/platform/registry"));
  for (const json::value& variable : variables_) {
    const json::value* url =
        variable.at("name") == "SKERRY_REGISTRY" ? variable.get_object().if_contains("value") : nullptr;
    const auto watched = url != nullptr ? own_cluster_namespace(plan_, url->get_string()) : std::nullopt;
    if (!watched) continue;
    plan_.registry_readers[*watched].insert(account());
    watches_endpoints_ = true;
  }
}

void Pod::set_collector() {
  set_platform("OTEL_EXPORTER_OTLP_ENDPOINT", "otlp", fmt::format("http://{}:4317", plan_.host_of(kCollectorName)));
}

void Pod::set_kafka(const std::string& own) {
  // The platform's credentials are not sent to other brokers.
  if (defined_.contains("SKERRY_KAFKA")) return;
  set("SKERRY_KAFKA", plan_.kafka_brokers());
  std::map<std::string, std::string> properties = kafka_properties(plan_);
  // A reference to the whole text hides its keys, so it replaces all of the platform's.
  if (const auto overriding = skerry::kafka::parse_properties(own); overriding && !overriding->empty()) {
    for (const auto& [name, value] : *overriding) properties.erase(name);
    unset(skerry::kafka::kPropertiesVariable);
  }
  json::array files;
  for (auto& [name, value] : properties) {
    const std::optional<SecretReference> reference = find_reference(value);
    if (!name.ends_with(".location") || !reference || reference->file.empty()) continue;
    files.push_back(from_pattern("{key: $0, path: $1}", secret_key(plan_, *reference), name));
    value = "/etc/kafka/" + name;
  }
  if (!files.empty())
    mount("kafka", "/etc/kafka", from_pattern("{secret: {secretName: $0, items: $1}}", plan_.options.secret, files));
  set(skerry::kafka::kPropertiesVariable, skerry::kafka::format_properties(properties) + own);
}

void Pod::set_from_field(const std::string& name, std::string_view field) {
  if (defined_.insert(name).second)
    variables_.push_back(from_pattern("{name: $0, valueFrom: {fieldRef: {fieldPath: $1}}}", name, field));
}

void Pod::set_addresses(int port) {
  set_from_field("POD_IP", "status.podIP");
  // Skerry also reads an IPv4 address in brackets.
  const char* own = plan_.kubernetes.ipv6 ? "[$(POD_IP)]" : "$(POD_IP)";
  set_verbatim("SKERRY_LISTEN", plan_.listen_address(port));
  set_verbatim("SKERRY_ADVERTISE", fmt::format("{}:{}", own, port));
  // `kubectl port-forward` connects to the pod's loopback address.
  set_verbatim("SKERRY_ADMIN", plan_.listen_address(kAdminPort));
}

void Pod::export_logs() {
  set_collector();
  set("OTEL_LOGS_EXPORTER", "otlp");
}

void Pod::mount(const std::string& volume, const std::string& path, const json::value& source) {
  mounts_.push_back(from_pattern("{name: $0, mountPath: $1}", volume, path));
  if (source.is_null()) return;
  merge_json(volumes_.emplace_back(from_pattern("{name: $0}", volume)), source);
}

void Pod::mount_identity(const std::string& name) {
  if (!plan_.project.mtls) return;
  mount("identity", "/etc/identity", from_pattern("{secret: {secretName: $0}}", name + "-identity"));
  set(internal::kIdentityVariable, "/etc/identity");
}

void Pod::note_references(const json::value& value, json::array& files) {
  if (value.is_object()) {
    for (const auto& member : value.get_object()) {
      if (!is_plain_name(member.key(), member.value())) note_references(member.value(), files);
    }
  } else if (value.is_array()) {
    for (const json::value& element : value.get_array()) note_references(element, files);
  }
  if (!value.is_string()) return;
  const std::string written(std::string_view(value.get_string()));
  // Settings such as a certificate name a file without any marker.
  std::error_code ignored;
  const bool is_file = !written.starts_with('/') && std::filesystem::is_regular_file(plan_.folder / written, ignored);
  const std::string text = as_reference(is_file ? std::string(config::internal::kFileReference) + written : written);
  for (auto reference = find_reference(text); reference; reference = find_reference(text, reference->end)) {
    const std::filesystem::path path = std::filesystem::path(reference->file).lexically_normal();
    if (reference->file.empty()) {
      set_from_secret(reference->variable);
      // The pod applies this default itself, so the key must not bring another.
      secret_key(plan_, *reference);
    } else if (path.is_absolute() || path.string().starts_with("..")) {
      plan_.warnings.insert(fmt::format("{} needs {}, which is outside the project's directory; mount it yourself",
                                        name_, reference->file));
    } else if (json::value file = from_pattern("{key: $0, path: $1}", secret_key(plan_, *reference), path.string());
               std::ranges::find(files, file) == files.end()) {
      files.push_back(std::move(file));
    }
  }
}

std::string Pod::mount_project(const json::value& project) {
  json::array files;
  note_references(project, files);
  // Only the gateway rereads its file. Other pods must be replaced when it changes.
  if (name_ != kGatewayName) annotations_["checksum/project"] = digest_of(project);
  plan_.add("v1", "ConfigMap", name_, from_pattern("{data: {skerry.yaml: $0}}", yaml_text(project)));
  const json::value secret = from_pattern("{secret: {name: $0, items: $1}}", plan_.options.secret, files);
  mount("project", "/etc/skerry",
        from_pattern("{projected: {sources: [{configMap: {name: $0}}, $1]}}", name_,
                     files.empty() ? json::value() : secret));
  return "/etc/skerry/skerry.yaml";
}

void Pod::probe_admin_port(std::optional<std::chrono::milliseconds> start_timeout) {
  using ProbePeriods = std::chrono::duration<std::int64_t, std::ratio<2>>;
  // A service that answers during its start applies the limit itself.
  if (start_timeout) set("SKERRY_START_TIMEOUT", fmt::format("{}ms", start_timeout->count()));
  add(from_pattern(R"({startupProbe: {httpGet: {path: /health, port: $0}, periodSeconds: 2, failureThreshold: $1},
               livenessProbe: {httpGet: {path: /health, port: $0}, timeoutSeconds: 5},
               readinessProbe: {httpGet: {path: /ready, port: $0}, periodSeconds: 2}})",
                   kAdminPort,
                   std::chrono::ceil<ProbePeriods>(start_timeout.value_or(std::chrono::minutes(5))).count()));
  add(from_pattern("{ports: [{name: admin, containerPort: $0}]}", kAdminPort));
  annotations_["prometheus.io/scrape"] = "true";
  annotations_["prometheus.io/port"] = std::to_string(kAdminPort);
}

void Pod::allow_for_stop(std::chrono::milliseconds time) {
  grace_period_ = std::max(grace_period_, std::chrono::ceil<std::chrono::seconds>(time) + kTimeAfterDrain);
}

std::string Pod::account() const { return plan_.kubernetes.service_accounts ? owner_ : "default"; }

json::value Pod::spec() const {
  plan_.workloads[name_] = defined_;
  json::value container = container_;
  merge_json(container, from_pattern("{env: $0, volumeMounts: $1}", variables_, mounts_));
  // Service links would define variables such as SKERRY_ETCD_PORT.
  json::value pod = from_pattern("{enableServiceLinks: false, containers: [$0], volumes: $1}", container, volumes_);
  if (plan_.kubernetes.service_accounts) plan_.accounts.insert(owner_);
  json::array secrets;
  for (const std::string& name : plan_.kubernetes.image_pull_secrets)
    secrets.push_back(from_pattern("{name: $0}", name));
  merge_json(pod, from_pattern("{serviceAccountName: $0, imagePullSecrets: $1}", account(), secrets));
  return pod;
}

json::value Pod::pod_template() const {
  json::value pod = spec();
  merge_json(pod, from_pattern(R"({terminationGracePeriodSeconds: $0, securityContext: {fsGroup: $1},
                                   initContainers: $2, nodeSelector: $3})",
                               grace_period_.count(), kUserId, init_containers_,
                               mapping_of(plan_.pod_entry(owner_).node_selector)));
  return from_pattern(
      "{metadata: {labels: {app.kubernetes.io/name: $0, app.kubernetes.io/part-of: skerry}, annotations: $1}, spec: "
      "$2}",
      name_, mapping_of(annotations_), pod);
}

void Pod::add_workload(std::string_view kind, const json::value& extra) const {
  const json::value selector = from_pattern("{matchLabels: {app.kubernetes.io/name: $0}}", name_);
  json::value workload = extra;
  merge_json(workload, from_pattern("{selector: $0, template: $1}", selector, pod_template()));
  if (kind == "Deployment" || defined_.contains("SKERRY_SLOTS")) {
    // A second constraint for nodes would do nothing in a cluster without zones: the scheduler skips the nodes that
    // lack the label of any constraint.
    merge_json(workload, from_pattern(R"({template: {spec: {
        affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [
            {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: $0}}]}},
        topologySpreadConstraints: [{topologyKey: topology.kubernetes.io/zone, maxSkew: 1, labelSelector: $0,
            whenUnsatisfiable: ScheduleAnyway, matchLabelKeys: [pod-template-hash]}]}}})",
                                      selector));
    // Unlike minAvailable, this never blocks a drain for good, whatever the number of pods.
    plan_.add(
        "policy/v1", "PodDisruptionBudget", name_,
        from_pattern("{spec: {maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow, selector: $0}}", selector));
  }
  plan_.add("apps/v1", kind, name_, from_pattern("{spec: $0}", workload));
}

void Pod::add_job(std::optional<std::uint32_t> max_retries) const {
  constexpr std::uint32_t kEndless = std::numeric_limits<std::int32_t>::max();
  json::value job = from_pattern("{backoffLimit: $0, template: $1}", std::min(max_retries.value_or(kEndless), kEndless),
                                 pod_template());
  // A pod for each attempt keeps its log, but those of endless attempts would pile up.
  merge_json(job, from_pattern("{template: {spec: {restartPolicy: $0}}}", max_retries ? "Never" : "OnFailure"));
  plan_.jobs[name_] = name_ + "-" + digest_of(job);
  plan_.add("batch/v1", "Job", plan_.jobs[name_],
            from_pattern("{metadata: {labels: {app.kubernetes.io/name: $0}}, spec: $1}", name_, job));
}

void Pod::add_service(const json::value& ports, std::uint32_t slots) const {
  json::value service = from_pattern("{spec: {selector: {app.kubernetes.io/name: $0}, ports: $1}}", name_, ports);
  // The registry kubernetes:// skips the Services with this label.
  if (name_.starts_with("skerry-")) {
    merge_json(service, from_pattern("{metadata: {labels: {app.kubernetes.io/component: skerry-platform}}}"));
  }
  if (slots > 0)
    merge_json(service,
               from_pattern("{metadata: {labels: $0}}", json::object{{discovery::kSlotsLabel, std::to_string(slots)}}));
  plan_.add("v1", "Service", name_, service);
}

}  // namespace skerry::platform::deploy
