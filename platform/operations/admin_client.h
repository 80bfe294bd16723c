// SPDX-License-Identifier: Apache-2.0
//
// Finds the instances whose admin port serves /debug/SUBJECT, for the clients of sagas and jobs. An unreachable
// instance is skipped with a warning, unless no other instance has the subject.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/discovery/registry.h"
#include "skerry/http/client.h"

namespace skerry::platform {

/// Response timeout per instance.
inline constexpr std::chrono::seconds kAdminLimit{5};
/// Maximum response size.
inline constexpr std::size_t kMaxAdminAnswerBytes = std::size_t{64} << 20;

/// Returns the registered instances, skipping entries that are not instances. Gives up soon, for interactive commands.
Task<std::vector<discovery::Instance>> read_instances(std::shared_ptr<discovery::Registry> registry);

/// For use by a single task. The HTTP client must outlive this object.
class AdminClient {
 public:
  AdminClient(const AdminClient&) = delete;
  AdminClient& operator=(const AdminClient&) = delete;

  /// Sets the service token, which is sent with changes. May be empty.
  void set_token(std::string token) { token_ = std::move(token); }
  /// Finds the services with the subject, or checks only the named one. Call this first. Errors: NOT_FOUND, listing the
  /// alternatives; UNAVAILABLE if no candidate instance responds.
  Task<> find_services(std::string service);
  /// One line per skipped instance, with the reason.
  const std::vector<std::string>& warnings() const { return warnings_; }
  /// The instances that answered that they do not have the subject.
  const std::vector<discovery::Instance>& without_subject() const { return without_subject_; }
  /// True if the service is registered only by the stand-in that wakes it.
  bool is_asleep(const std::string& service) const;

 protected:
  static constexpr int kOk = 200;
  static constexpr int kNotFound = 404;
  struct Answer {
    int status = 0;
    std::string body;
  };

  AdminClient(std::string subject, http::Client& client, std::vector<discovery::Instance> instances,
              std::chrono::nanoseconds probe_timeout)
      : subject_(std::move(subject)),
        client_(client),
        instances_(std::move(instances)),
        probe_timeout_(probe_timeout) {}
  ~AdminClient() = default;

  Task<Answer> ask(std::string admin_address, std::string method, std::string target);
  /// Converts an error response to an Error, keeping the service's message.
  static Error error_of(int status, const std::string& body);

  std::map<std::string, std::vector<std::string>> hosts_;  // admin addresses by service
  std::map<std::string, std::string> probed_;              // the body of /debug/SUBJECT?limit=0 by admin address

 private:
  Task<> probe(std::string admin_address, Result<Answer>& answer);
  void add_host(const discovery::Instance& instance, const Result<Answer>& answer);
  Error none_found(const std::string& service, bool asked_somebody) const;

  const std::string subject_;
  http::Client& client_;
  const std::vector<discovery::Instance> instances_;
  const std::chrono::nanoseconds probe_timeout_;
  std::string token_;
  std::vector<std::string> warnings_;
  std::vector<discovery::Instance> without_subject_;
};

}  // namespace skerry::platform
