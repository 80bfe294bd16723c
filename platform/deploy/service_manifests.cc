// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <algorithm>

#include "platform/deploy/env_secrets.h"
#include "platform/deploy/manifests.h"
#include "platform/deploy/secret_references.h"
#include "platform/deploy/stop_times.h"
#include "platform/deploy/storage.h"
#include "platform/project/sidecar_entry.h"
#include "platform/project/supervision.h"
#include "skerry/discovery/instance_traits.h"
#include "skerry/kafka/properties.h"
#include "skerry/process/internal/caller_rules.h"

namespace skerry::platform::deploy {
namespace {

json::value min_ready_seconds(const Plan& plan, const ServiceEntry& service) {
  const auto time = std::chrono::ceil<std::chrono::seconds>(supervision_of(plan.project, service).min_healthy_time);
  return time.count() > 0 ? json::value(time.count()) : json::value();
}

constexpr std::chrono::seconds kLivenessPeriod{10};
// The default of Kubernetes, which gives a database about ten minutes to come up.
constexpr std::uint32_t kMaxMigrationRetries = 6;

void set_library_variables(Plan& plan, const ServiceEntry& service, Pod& pod) {
  pod.set_shared();
  if (plan.registers(service)) {
    pod.set_addresses(Plan::serving_port(service));
  } else {
    pod.set("SKERRY_REGISTRY", "none");
    // Knative allows no admin port to scrape.
    pod.set("OTEL_METRICS_EXPORTER", "otlp");
  }
  pod.export_logs();
  // The default is one worker for each processor of the node.
  pod.set("SKERRY_WORKERS", "2");
  // No user can create this directory, so a program that asks for it fails instead of losing its files with the pod.
  pod.set("SKERRY_DATA", has_volume(plan, service) ? "/data" : "/no-volume");
  if (!has_volume(plan, service)) pod.set("SKERRY_CACHE_DIRECTORY", "/tmp");
  pod.set("SKERRY_DATA_NAME", service.data_name);
  if (!service.release_of.empty()) pod.set("SKERRY_REGISTER_AS", service.name);
  pod.set_registry();
  pod.set("SKERRY_SERVICE_VERSION", service.version);
  pod.set("SKERRY_ZONE", service.zone);
  pod.set("SKERRY_WEIGHT", service.weight);
  pod.set("SKERRY_TAGS", service.tags);
  pod.set("SKERRY_METADATA", service.metadata);
  pod.set("SKERRY_CHECK", service.check);
  const json::value& config = plan.at(plan.pointer_to(service) + "/config");
  if (config.is_object()) pod.set("SKERRY_SERVICE_CONFIG", json_text(config));
  pod.mount_identity(service.name);
  if (plan.project.mtls) pod.set(internal::kCallerRulesVariable, plan.project.mtls->caller_rules(service.own_name()));
}

int port_of(const ServiceEntry& service) { return service.port != 0 ? service.port : kServicePort; }

// Keeps Kubernetes from expanding anything in the word.
std::string verbatim_word(std::string_view word) {
  std::string escaped;
  for (const char c : word) escaped.append(c == '$' ? 2 : 1, c);
  return escaped;
}

// A sidecar chooses its program's port itself.
std::string translate_word(const ServiceEntry& service, std::string_view written, Pod& pod) {
  std::string word;
  std::size_t done = 0;
  for (auto found = find_reference(written); found; found = find_reference(written, found->end)) {
    if (written.substr(found->begin, found->end - found->begin) != kPortReference) continue;
    word += pod.translate(written.substr(done, found->begin - done));
    word += service.sidecar ? verbatim_word(kPortReference) : std::to_string(port_of(service));
    done = found->end;
  }
  return word + pod.translate(written.substr(done));
}

// The shell expands the variables of a command line, and the sidecar those of its options.
void set_command(Plan& plan, const ServiceEntry& service, Pod& pod) {
  json::array words;
  if (service.sidecar) {
    const std::vector<std::string> arguments = sidecar_arguments(service);
    words.emplace_back("skerry");
    for (const std::string& word : std::span(arguments).first(arguments.size() - service.command.size())) {
      words.emplace_back(verbatim_word(word));
      for (auto found = find_reference(word); found; found = find_reference(word, found->end)) {
        if (!found->variable.empty()) pod.set_from_secret(found->variable);
      }
    }
  }
  const std::string pointer = plan.pointer_to(service) + "/command";
  for (std::size_t i = 0; i < service.command.size(); ++i) {
    words.emplace_back(plan.at(pointer).is_array()
                           ? translate_word(service, plan.text_at(fmt::format("{}/{}", pointer, i)), pod)
                           : verbatim_word(service.command[i]));
  }
  pod.add(from_pattern("{command: $0}", words));
  if (!service.sidecar) pod.set("HOST", plan.kubernetes.ipv6 ? "::" : "0.0.0.0");
  // Knative and the sidecar set the variable themselves.
  if (!plan.is_knative(service) && !service.sidecar) pod.set("PORT", std::to_string(port_of(service)));
}

// Whether the shell, the container or the platform gives the variable its value.
bool is_set_in_container(std::string_view name) {
  constexpr std::string_view kNames = " HOME HOSTNAME PATH PORT PPID PWD RANDOM SHELL TMPDIR USER ";
  return kNames.contains(fmt::format(" {} ", name)) || name.front() <= '9' || name.starts_with("SKERRY_") ||
         name.starts_with("KUBERNETES_") || name.starts_with("K_");
}

// Call it last: a variable that the pod already has needs no key.
void set_shell_variables(const Plan& plan, const ServiceEntry& service, Pod& pod) {
  if (!plan.at(plan.pointer_to(service) + "/command").is_string() || service.command.empty()) return;
  const std::string& line = service.command.back();
  for (auto found = find_reference(line); found; found = find_reference(line, found->end)) {
    if (!found->variable.empty() && !is_set_in_container(found->variable))
      pod.set_from_optional_secret(found->variable);
  }
}

void probe_command(const Plan& plan, const ServiceEntry& service, Pod& pod) {
  if (service.health_check == kNoHealthCheck) return;
  const auto traits = discovery::parse_traits({.check = service.health_check});
  const discovery::HealthCheck check = traits->check.value_or(discovery::HealthCheck());
  const int port = check.port != 0 ? check.port : port_of(service);
  json::value probe = from_pattern("{tcpSocket: {port: $0}}", port);
  if (check.kind == discovery::CheckKind::kHttp) {
    probe = from_pattern("{httpGet: {path: $0, port: $1, scheme: $2}}", check.path.empty() ? "/ready" : check.path,
                         port, check.tls ? "HTTPS" : "HTTP");
  } else if (check.kind == discovery::CheckKind::kGrpc) {
    probe = from_pattern("{grpc: {service: $0, port: $1}}", check.path, port);
  }
  pod.add(from_pattern("{readinessProbe: $0}", probe));
  const Supervision supervision = supervision_of(plan.project, service);
  const std::chrono::milliseconds limit = supervision.unresponsive_timeout;
  if (limit.count() == 0 || plan.is_knative(service)) return;
  // The delay is the start timeout of `skerry dev`. The first failure starts the time.
  const auto delay =
      std::chrono::ceil<std::chrono::seconds>(supervision.start_timeout.value_or(std::chrono::minutes(1)));
  merge_json(probe,
             from_pattern("{initialDelaySeconds: $2, timeoutSeconds: 5, periodSeconds: $0, failureThreshold: $1}",
                          kLivenessPeriod.count(), (limit - std::chrono::milliseconds(1)) / kLivenessPeriod + 2,
                          delay.count()));
  pod.add(from_pattern("{livenessProbe: $0}", probe));
}

void expose_pods(const ServiceEntry& service, const Pod& pod) {
  if (service.health_check == kNoHealthCheck) return;
  // The registry kubernetes:// knows only the ports of the Service.
  const json::value admin = from_pattern("{name: admin, port: $0}", kAdminPort);
  pod.add_service(from_pattern("[{name: http, port: 80, targetPort: $0}, $1]", Plan::serving_port(service),
                               pod.watches_endpoints() ? admin : json::value()),
                  service.slots);
}

void add_slots(Plan& plan, const ServiceEntry& service, Pod& pod) {
  if (keeps_files(plan, service) && service.slots > 1)
    plan.warnings.insert(
        service.name +
        " gets an SQLite file for each slot, if it uses a database; to share one, set platform.database");
  pod.mount("data", "/data", nullptr);
  pod.set_from_field("SKERRY_SLOT", "metadata.labels['apps.kubernetes.io/pod-index']");
  pod.set("SKERRY_SLOTS", std::to_string(service.slots));
  // Only the library creates a directory.
  pod.set_verbatim("SKERRY_SLOT_DATA", service.command.empty() ? "/data/slot-$(SKERRY_SLOT)" : "/data");
  if (Plan::uses_library(service)) pod.probe_admin_port(supervision_of(plan.project, service).start_timeout);
  let_service_finish(plan, service, pod);
  pod.add_workload("StatefulSet", from_pattern(R"({replicas: $0, serviceName: $1, podManagementPolicy: Parallel,
      minReadySeconds: $3,
      volumeClaimTemplates: [{metadata: {name: data},
                              spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: $2}}}}]})",
                                               service.slots, service.name, plan.options.volume_size,
                                               min_ready_seconds(plan, service)));
  expose_pods(service, pod);
}

void add_deployment(Plan& plan, const ServiceEntry& service, Pod& pod) {
  const bool is_alone = has_volume(plan, service);
  std::uint32_t replicas = service.scale ? std::max(service.scale->min, 1U) : service.instances;
  if (is_alone) {
    plan.add("v1", "PersistentVolumeClaim", service.stored_name(),
             from_pattern("{spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: $0}}}}",
                          plan.options.volume_size));
    pod.mount("data", "/data", from_pattern("{persistentVolumeClaim: {claimName: $0}}", service.stored_name()));
    if ((service.scale ? service.scale->max : replicas) > 1) {
      plan.warnings.insert(service.name + " gets one pod, because pods cannot share SQLite; set platform.database");
    }
    replicas = 1;
  }
  const auto start_timeout = supervision_of(plan.project, service).start_timeout;
  if (Plan::uses_library(service)) pod.probe_admin_port(start_timeout);
  let_service_finish(plan, service, pod);
  if (service.restart_order == "stop_first" && !is_alone) {
    plan.warnings.insert(service.name +
                         " starts a new pod before an old one stops, despite restart_order; if it must "
                         "run only once, patch its strategy to Recreate");
  }
  const bool is_scaled = service.scale && add_keda_scaling(plan, service, is_alone ? 1 : service.scale->max, pod);
  const json::value strategy =
      from_pattern(is_alone ? "{type: Recreate}" : "{rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}");
  // By default, a rollout gets ten minutes for each pod, which include pulling its image.
  const json::value ready = min_ready_seconds(plan, service);
  const std::int64_t healthy = ready.is_null() ? 0 : ready.as_int64();
  const auto loading = std::chrono::ceil<std::chrono::seconds>(start_timeout.value_or(std::chrono::seconds(0))).count();
  const json::value progress = loading + healthy > 0 ? json::value(600 + loading + healthy) : json::value();
  // Applying a number of replicas would undo the autoscaler's work.
  pod.add_workload("Deployment",
                   from_pattern("{replicas: $0, strategy: $1, progressDeadlineSeconds: $2, minReadySeconds: $3}",
                                is_scaled ? json::value() : json::value(replicas), strategy, progress, ready));
  expose_pods(service, pod);
}

Pod pod_of(Plan& plan, const ServiceEntry& service) {
  Pod pod(plan, service.name, plan.image_of(service.name));
  pod.set_resources(service.limits);
  if (!service.env_files.empty()) {
    pod.add(from_pattern("{envFrom: [{secretRef: {name: $0, optional: $1}}]}", env_secret_name(plan, service),
                         std::ranges::none_of(service.env_files, &EnvFile::required)));
  }
  const json::value& env = plan.at(plan.pointer_to(service) + "/env");
  pod.set_all(env);
  if (!service.command.empty()) set_command(plan, service, pod);
  if (Plan::uses_library(service)) {
    set_library_variables(plan, service, pod);
  } else {
    probe_command(plan, service, pod);
    if (plan.pod_entry(service.name).volume) pod.set("SKERRY_DATA", "/data");
  }
  pod.set_kafka(pairs_of(env)[skerry::kafka::kPropertiesVariable]);
  pod.set_collector();
  pod.set_platform("SKERRY_DATABASE", "database");
  if (service.database_connections)
    pod.set("SKERRY_DATABASE_CONNECTIONS", std::to_string(*service.database_connections));
  pod.set_platform("SKERRY_REDIS", "redis");
  pod.set_platform("SKERRY_AMQP", "amqp");
  pod.set("SKERRY_CONFIG", plan.text_at("/platform/config"));
  set_shell_variables(plan, service, pod);
  return pod;
}

void add_on_knative(Plan& plan, const ServiceEntry& service, Pod& pod) {
  if (!plan.pod_entry(service.name).node_selector.empty()) {
    plan.warnings.insert(service.name + " ignores its node_selector, which Knative refuses by default");
  }
  if (keeps_files(plan, service))
    plan.warnings.insert(service.name + " cannot start under Knative if it uses a database; set platform.database");
  if (service.scale->lag && !service.command.empty()) {
    plan.warnings.insert(service.name + " is not woken by its lag under Knative; give it an entry in `triggers`");
  }
  pod.add(from_pattern("{ports: [{name: $0, containerPort: $1}]}", Plan::speaks_http2(service) ? "h2c" : "http1",
                       Plan::serving_port(service)));
  add_knative_service(plan, service, pod);
}

// `awaited` has what the pods wait for.
void add_service(Plan& plan, const ServiceEntry& service, std::set<std::string> awaited) {
  Pod pod = pod_of(plan, service);
  if (plan.pod_entry(service.name).migration_job) {
    Pod job = pod.renamed(service.name + kMigrationSuffix);
    job.add(from_pattern("{args: ['--migrate-only']}"));
    if (has_volume(plan, service)) job.mount("data", "/data", from_pattern("{emptyDir: {}}"));
    job.wait_for(awaited);
    job.add_job(kMaxMigrationRetries);
    awaited.insert(plan.jobs.at(service.name + kMigrationSuffix));
    pod.set("SKERRY_NO_MIGRATE", "true");
  }
  if (plan.is_knative(service)) {
    if (!awaited.empty())
      plan.warnings.insert(service.name + " does not wait for Jobs under Knative; apply those first");
    return add_on_knative(plan, service, pod);
  }
  pod.wait_for(awaited);
  if (service.once) return pod.add_job(service.restart.max_retries);
  if (service.restart != RestartRule()) {
    plan.warnings.insert(service.name + " always restarts, despite `restart`; only `once: true` makes a Job");
  }
  if (service.slots > 0) return add_slots(plan, service, pod);
  add_deployment(plan, service, pod);
}

// `jobs_of` has, for each service that has been added, the Jobs that its dependents wait for.
void add_after_dependencies(Plan& plan, const ServiceEntry& service,
                            std::map<std::string, std::set<std::string>>& jobs_of) {
  if (jobs_of.contains(service.name)) return;
  std::set<std::string>& jobs = jobs_of[service.name];
  std::set<std::string> awaited;
  for (const std::string& name : service.depends_on) {
    const ServiceEntry& other = *std::ranges::find(plan.project.services, name, &ServiceEntry::name);
    add_after_dependencies(plan, other, jobs_of);
    jobs.insert(jobs_of[name].begin(), jobs_of[name].end());
    // A Deployment must start while another is down, but a Job may have only one attempt.
    if (!service.once || other.once) continue;
    if (other.health_check == kNoHealthCheck || (other.scale && other.scale->lag && other.scale->min == 0)) {
      plan.warnings.insert(
          fmt::format("{} does not wait for {}, which may have no pod that listens", service.name, name));
      continue;
    }
    awaited.insert(plan.host_of(name) + ":80");
    // The pods of the previous release may be what is ready.
    if (plan.pod_entry(name).migration_job) awaited.insert(plan.jobs.at(name + kMigrationSuffix));
  }
  awaited.insert(jobs.begin(), jobs.end());
  add_service(plan, service, std::move(awaited));
  if (service.once) jobs = {plan.jobs.at(service.name)};
}

}  // namespace

void add_services(Plan& plan) {
  std::map<std::string, std::set<std::string>> jobs_of;
  for (const ServiceEntry& service : plan.project.services) add_after_dependencies(plan, service, jobs_of);
}

}  // namespace skerry::platform::deploy
