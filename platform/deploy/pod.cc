// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/pod.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "platform/deploy/secret_references.h"
#include "platform/project/supervision.h"
#include "skerry/config/internal/references.h"
#include "skerry/kafka/properties.h"
#include "skerry/process/internal/identity.h"

namespace skerry::platform::deploy {
namespace {

// The user of Skerry's own image.
constexpr int kUserId = 65532;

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
  constexpr std::string_view kNamingKeys[] = {"service", "name", "release_of", "auth", "receiver", "job", "topic"};
  return std::ranges::count(kNamingKeys, key) > 0 && value.is_string() &&
         !find_reference(as_reference(std::string(std::string_view(value.get_string()))));
}

}  // namespace

Pod::Pod(Plan& plan, std::string name, const std::string& image)
    : plan_(plan),
      name_(std::move(name)),
      container_(from_pattern(R"({name: $0, image: $1, resources: {requests: {cpu: 100m, memory: 64Mi}},
                          securityContext: {runAsNonRoot: true, runAsUser: $2, allowPrivilegeEscalation: false,
                                            capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}})",
                              name_, image, kUserId)) {}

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

void Pod::set_shared() {
  json::array files;
  for (const auto& [name, value] : plan_.shared_env) {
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

void Pod::define_pod_ip() {
  if (!defined_.insert("POD_IP").second) return;
  variables_.push_back(from_pattern("{name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}"));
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
  plan_.add("v1", "ConfigMap", name_, from_pattern("{data: {skerry.yaml: $0}}", yaml_text(project)));
  const json::value secret = from_pattern("{secret: {name: $0, items: $1}}", plan_.options.secret, files);
  mount("project", "/etc/skerry",
        from_pattern("{projected: {sources: [{configMap: {name: $0}}, $1]}}", name_,
                     files.empty() ? json::value() : secret));
  return "/etc/skerry/skerry.yaml";
}

void Pod::probe_admin_port() {
  // A service listens only after its migrations and start hooks, and a server after it has read its data.
  add(from_pattern(R"({startupProbe: {httpGet: {path: /health, port: $0}, periodSeconds: 2, failureThreshold: 150},
               livenessProbe: {httpGet: {path: /health, port: $0}, timeoutSeconds: 5},
               readinessProbe: {httpGet: {path: /ready, port: $0}, periodSeconds: 2}})",
                   kAdminPort));
}

void Pod::allow_for_stop(std::chrono::milliseconds time) {
  grace_period_ = std::max(grace_period_, std::chrono::ceil<std::chrono::seconds>(time) + kTimeAfterDrain);
}

json::value Pod::spec() const {
  json::value container = container_;
  merge_json(container, from_pattern("{env: $0, volumeMounts: $1}", variables_, mounts_));
  // Service links would define variables such as SKERRY_ETCD_PORT.
  return from_pattern("{enableServiceLinks: false, containers: [$0], volumes: $1}", container, volumes_);
}

void Pod::add_workload(std::string_view kind, const json::value& extra) const {
  json::value pod = spec();
  merge_json(pod, from_pattern("{terminationGracePeriodSeconds: $0, securityContext: {fsGroup: $1}}",
                               grace_period_.count(), kUserId));
  json::value workload = extra;
  merge_json(workload, from_pattern(R"({selector: {matchLabels: {app.kubernetes.io/name: $0}},
                                template: {metadata: {labels: {app.kubernetes.io/name: $0}}, spec: $1}})",
                                    name_, pod));
  plan_.add("apps/v1", kind, name_, from_pattern("{spec: $0}", workload));
}

void Pod::add_service(const json::value& ports) const {
  plan_.add("v1", "Service", name_,
            from_pattern("{spec: {selector: {app.kubernetes.io/name: $0}, ports: $1}}", name_, ports));
}

}  // namespace skerry::platform::deploy
