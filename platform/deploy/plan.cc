// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/plan.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "platform/check/project_check.h"
#include "platform/deploy/literal_secrets.h"
#include "platform/deploy/local_urls.h"
#include "platform/deploy/pod_checks.h"
#include "platform/deploy/secret_references.h"
#include "platform/deploy/storage.h"
#include "platform/project/sidecar_entry.h"
#include "platform/settings/settings_document.h"
#include "platform/supervisor/program_marks.h"
#include "skerry/base/internal/edition.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::deploy {
namespace {

constexpr std::string_view kNamePlaceholder = "{name}";
// Leaves room for suffixes such as -identity, and for the number of a Knative revision.
constexpr std::size_t kMaxObjectNameBytes = 52;

bool is_object_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxObjectNameBytes && name.front() >= 'a' && !name.ends_with('-') &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

json::array* services_in(json::value& project) {
  json::value* services = project.is_object() ? project.get_object().if_contains("services") : nullptr;
  return services != nullptr ? services->if_array() : nullptr;
}

Result<json::value> read_as_written(const std::string& text) {
  Result<json::value> typed = config::parse_yaml(text);
  if (!typed) return typed;
  Result<json::value> strings = config::parse_yaml_as_strings(text);
  json::array* services = strings ? services_in(*strings) : nullptr;
  for (std::size_t i = 0; services != nullptr && i < services->size(); ++i) {
    const json::object* entry = (*services_in(*typed))[i].if_object();
    if (entry != nullptr && entry->contains("config")) (*services)[i].get_object()["config"] = entry->at("config");
  }
  return strings;
}

std::string_view owner_of_name(const Plan& plan, const std::string& name) {
  if (name == "skerry") return "the platform's image";
  if (name == "kubernetes" && plan.options.namespace_name == "default") return "the API server's Service";
  if (name == "default" && plan.kubernetes.service_accounts) return "the namespace's own account";
  return {};
}

void warn_of_what_manifests_cannot_hold(Plan& plan) {
  if (!plan.at("/gateway/listeners").is_null())
    plan.warnings.insert(
        "the Service skerry-gateway and its network policy lack the ports of gateway.listeners; add them");
  if (!plan.at("/gateway/tls/acme").is_null()) {
    plan.warnings.insert(
        "gateway.tls.acme in pods needs a shared_secret, a storage below /tmp, and a registry that keeps its data; "
        "otherwise every new pod orders its own certificates");
  }
}

Result<> check_deployable(const Plan& plan) {
  if (!plan.options.image.contains(kNamePlaceholder)) {
    return fail(
        Error::invalid_argument("--image: expected a name with {{name}}, such as registry.example/{{name}}:1.0"));
  }
  if (!RE2::FullMatch(plan.options.volume_size, R"([0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?)"))
    return fail(Error::invalid_argument("--volume-size: expected a quantity as Kubernetes writes it, such as 10Gi"));
  if (plan.options.knative && plan.project.mtls) {
    return fail(invalid_field("platform.mtls",
                              "Knative's proxies call services without TLS; turn it off for --knative, "
                              "and use Knative's own encryption"));
  }
  for (const ServiceEntry& service : plan.project.services) {
    if (!is_object_name(service.name) || service.name.starts_with("skerry-")) {
      return fail(Error::invalid_argument(
          "rename the service {}: Kubernetes needs at most {} of a-z, 0-9 and -, with a letter first, and names that "
          "begin with skerry- are the platform's",
          service.name, kMaxObjectNameBytes));
    }
    if (!service.data_name.empty() && (service.slots > 0 || !is_object_name(service.data_name))) {
      return fail(Error::invalid_argument("{} would not find the volumes of {} on Kubernetes; give it that name again",
                                          service.name, service.data_name));
    }
    if (const std::string_view owner = owner_of_name(plan, service.name); !owner.empty())
      return fail(Error::invalid_argument("rename the service {}: {} has that name", service.name, owner));
  }
  return {};
}

Result<> check_migration_jobs(const Plan& plan) {
  for (const ServiceEntry& service : plan.project.services) {
    if (!plan.pod_entry(service.name).migration_job) continue;
    const std::string key = "kubernetes.pods." + service.name + ".migration_job";
    if (keeps_files(plan, service) || plan.variable_of(service, "SKERRY_DATABASE") == ":memory:") {
      return fail(invalid_field(key, "a Job cannot reach the pod's SQLite; remove the key, or set platform.database"));
    }
    const std::string job = service.name + kMigrationSuffix;
    if (!is_object_name(job) || std::ranges::count(plan.project.services, job, &ServiceEntry::name) > 0) {
      return fail(invalid_field(key, "the name " + job + " is too long or taken; rename the service"));
    }
  }
  return {};
}

// Neither KEDA nor Knative wakes a service for a job.
void keep_jobs_awake(Plan& plan) {
  for (ServiceEntry& service : plan.project.services) {
    if (!service.scale || service.scale->min > 0 || !service.command.empty()) continue;
    if (!plan.options.knative && !service.scale->lag) continue;
    const Result<std::string> path = find_program(service.program, plan.options.project_file);
    // Its description would depend on the pod's environment, which is not known here.
    const Result<ProgramMarks> marks =
        path ? read_program_marks(*path) : Result<ProgramMarks>(fail(Error(path.error())));
    if (!marks) {
      plan.warnings.insert(
          service.name +
          " can scale to zero, and its program cannot be read here; if it has recurring jobs, set scale.min to 1");
    } else if (marks->has_jobs) {
      service.scale->min = 1;
      plan.warnings.insert(service.name + " keeps one pod, because it has recurring jobs");
    }
  }
}

}  // namespace

Result<Plan> Plan::read(const DeployOptions& options) {
  Result<ProjectFile> project = read_checked_project(options.project_file, {.use = ProjectUse::kManifests});
  if (!project) return fail(std::move(project));
  Result<json::value> written = read_as_written(project->text);
  if (!written) return fail(std::move(written));
  Plan plan;
  plan.options = options;
  plan.folder = std::filesystem::absolute(options.project_file).parent_path();
  plan.project = *std::move(project);
  plan.warnings.insert(plan.project.warnings.begin(), plan.project.warnings.end());
  plan.written = *std::move(written);
  plan.triggers = plan.project.triggers;
  json::array pairs;
  for (const std::string& pair : options.env) pairs.emplace_back(pair);
  plan.shared_env = pairs_of(pairs);
  plan.shared_env.merge(pairs_of(plan.at("/kubernetes/env")));
  // A program that was built with release 0.3 takes its behaviour from this variable.
  std::string& chosen = plan.shared_env[edition::kVariable];
  if (Result<> accepted = edition::check(chosen); !accepted)
    return fail(std::move(accepted).error().annotate(fmt::format("{} in --env or kubernetes.env", edition::kVariable)));
  chosen = "2027";
  const SettingsDocument document(plan.written);
  const SettingValue root = document.root({}, {.references = References::kExpanded});
  plan.kubernetes = read_kubernetes(root["kubernetes"], plan.project.services);
  Result<> checked = check_deployable(plan);
  if (checked) checked = check_storage(plan);
  if (checked) checked = check_migration_jobs(plan);
  if (checked) checked = adapt_local_urls(plan);
  if (checked) checked = check_pods_can_start(plan);
  if (checked) checked = check_no_literal_secrets(plan);
  if (!checked) return fail(std::move(checked));
  keep_jobs_awake(plan);
  warn_of_what_manifests_cannot_hold(plan);
  return plan;
}

const json::value& Plan::at(std::string_view pointer) const {
  static const json::value absent;
  boost::system::error_code ignored;
  const json::value* found = written.find_pointer(pointer, ignored);
  return found != nullptr ? *found : absent;
}

std::string Plan::text_at(std::string_view pointer) const {
  const json::value& value = at(pointer);
  if (value.is_string()) return std::string(std::string_view(value.get_string()));
  std::string joined;
  for (std::size_t i = 0; value.is_array() && i < value.get_array().size(); ++i) {
    joined += (i == 0 ? "" : ",") + text_at(fmt::format("{}/{}", pointer, i));
  }
  return joined;
}

std::string Plan::pointer_to(const ServiceEntry& service) const {
  return fmt::format("/services/{}", &service - project.services.data());
}

std::optional<std::string> Plan::variable_of(const ServiceEntry& service, const std::string& name,
                                             std::string_view key) const {
  const std::map<std::string, std::string> own = pairs_of(at(pointer_to(service) + "/env"));
  if (own.contains(name)) return own.at(name);
  if (uses_library(service) && shared_env.contains(name)) return shared_env.at(name);
  const std::string platform = key.empty() ? "" : text_at(fmt::format("/platform/{}", key));
  return platform.empty() ? std::nullopt : std::optional(as_reference(platform));
}

int Plan::serving_port(const ServiceEntry& service) {
  if (!uses_library(service)) return service.port != 0 ? service.port : kServicePort;
  int port = kServicePort;
  while (port == service.port || std::to_string(port) == sidecar_option(service, "--api-port")) ++port;
  return port;
}

std::string Plan::kafka_brokers() const {
  if (at("/platform/kafka").is_null()) return host_of(kKafkaName) + ":9092";
  return as_reference(text_at(at("/platform/kafka").is_object() ? "/platform/kafka/brokers" : "/platform/kafka"));
}

std::string Plan::host_of(std::string_view name) const {
  return fmt::format("{}.{}.svc", name, options.namespace_name);
}

std::string Plan::image_of(std::string_view name) const {
  if (name == "skerry" && !options.platform_image.empty()) return options.platform_image;
  std::string image = options.image;
  return image.replace(image.find(kNamePlaceholder), kNamePlaceholder.size(), name);
}

PodEntry Plan::pod_entry(const std::string& name) const {
  return kubernetes.pods.contains(name) ? kubernetes.pods.at(name) : PodEntry();
}

std::string Plan::listen_address(int port) const {
  return fmt::format("{}:{}", kubernetes.ipv6 ? "[::]" : "0.0.0.0", port);
}

void Plan::add(std::string_view api_version, std::string_view kind, std::string_view name, const json::value& body) {
  json::value manifest = from_pattern(
      "{apiVersion: $0, kind: $1, metadata: {name: $2, namespace: $3, labels: {app.kubernetes.io/managed-by: skerry}}}",
      api_version, kind, name, options.namespace_name);
  merge_json(manifest, body);
  manifests.push_back(std::move(manifest));
}

}  // namespace skerry::platform::deploy
