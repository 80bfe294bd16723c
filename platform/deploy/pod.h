// SPDX-License-Identifier: Apache-2.0
//
// Pod collects the settings of a pod with one container. References in values become references to the Secret.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "platform/deploy/plan.h"

namespace skerry::platform::deploy {

class Pod {
 public:
  /// `plan` must outlive the pod.
  Pod(Plan& plan, std::string name, const std::string& image);
  /// A copy under another name, with the same service account and settings.
  Pod renamed(const std::string& name) const;

  /// Sets a variable to a value from the project file. The first value for a name counts; an empty one does not.
  void set(const std::string& name, std::string_view written);
  /// The same for a value that Kubernetes gets as it is.
  void set_verbatim(const std::string& name, const std::string& value);
  /// Sets a variable from the Secret's key of the same name.
  void set_from_secret(const std::string& name);
  /// The same, but without that key the variable keeps the value that the image gives it.
  void set_from_optional_secret(const std::string& name);
  /// Sets a token that several pods must agree on. The Secret gets a random one unless the shell has it.
  void set_token(const std::string& name);
  /// Sets the variables of a service's `env`.
  void set_all(const json::value& env);
  /// Sets the variable from `platform.KEY`, or to `embedded` if the project file has no such key.
  void set_platform(const std::string& name, std::string_view key, const std::string& embedded = {});
  /// Sets the variables of the pod's entry in `kubernetes.pods`, and the shared ones that begin with `prefix`. A value
  /// of the form file:PATH becomes the path of that file, mounted from the Secret.
  void set_shared(std::string_view prefix = {});
  /// Sets the variables for the registry, and for the collector.
  void set_registry();
  void set_collector();
  /// Sets the brokers and the client properties. A service's `own` properties, as written, override the platform's.
  void set_kafka(const std::string& own = {});
  /// Sets the addresses at which a Skerry service listens and registers.
  void set_addresses(int port);
  /// Sets a variable to a field of the pod itself, such as status.podIP.
  void set_from_field(const std::string& name, std::string_view field);
  /// Makes a Skerry program send its logs to the collector.
  void export_logs();
  /// Whether set_registry() has given the pod its own cluster as the registry.
  bool watches_endpoints() const { return watches_endpoints_; }

  /// Turns a value from the project file into one for Kubernetes, and defines the variables that it needs.
  std::string translate(std::string_view written);
  void mount(const std::string& volume, const std::string& path, const json::value& source);
  /// Mounts the certificate that cert-manager issues for `name`, if the project has mutual TLS.
  void mount_identity(const std::string& name);
  /// Mounts `project` as a file, together with the files and variables that it refers to. Returns its path.
  std::string mount_project(const json::value& project);

  /// Merges keys into the container.
  void add(const json::value& keys) { merge_json(container_, keys); }
  void set_resources(const ResourceLimits& limits);
  /// Delays the start until these Jobs are complete, and these HOST:PORT accept connections.
  void wait_for(const std::set<std::string>& targets);
  /// Declares the admin port, and probes it.
  void probe_admin_port(std::optional<std::chrono::milliseconds> start_timeout = {});
  /// Makes the grace period long enough for requests that end this long after the pod was told to stop.
  void allow_for_stop(std::chrono::milliseconds time);

  /// The pod's `spec`, with only the keys that Knative allows. Notes the pod and its account in the plan.
  json::value spec() const;
  /// Adds a Deployment or StatefulSet. `extra` has further keys of its `spec`.
  void add_workload(std::string_view kind, const json::value& extra) const;
  /// Adds a Job, whose name changes with its content.
  void add_job(std::optional<std::uint32_t> max_retries) const;
  /// Adds a Service for the pods, with these entries of `spec.ports`.
  void add_service(const json::value& ports, std::uint32_t slots = 0) const;

 private:
  std::string account() const;
  json::value pod_template() const;
  void unset(const std::string& name);
  void note_references(const json::value& value, json::array& files);

  Plan& plan_;
  std::string name_;
  /// The service or server that the pod belongs to.
  std::string owner_;
  json::value container_;
  std::set<std::string> defined_;
  /// In order: a value can refer only to the variables before it.
  json::array variables_;
  json::array mounts_;
  json::array volumes_;
  json::array init_containers_;
  std::map<std::string, std::string> annotations_;
  bool watches_endpoints_ = false;
  /// Starts at the default of Kubernetes.
  std::chrono::seconds grace_period_{30};
};

}  // namespace skerry::platform::deploy
