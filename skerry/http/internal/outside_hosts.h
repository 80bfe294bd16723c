// SPDX-License-Identifier: Apache-2.0
//
// A service passes the errors of its system's other services on to its client. The errors of any other host, such as
// another company's API, describe the service's own account and request, so they belong in the log. The task's
// telemetry says which service makes a call; the platform's servers and tools belong to none, and have no outside.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/error.h"
#include "skerry/base/result.h"
#include "skerry/telemetry/ambient.h"

namespace skerry::http::internal {

inline constexpr const char* kInternalHostsVariable = "SKERRY_INTERNAL_HOSTS";
/// The client adds it to an outside host's error response, for error_for_status. No server sends it on.
inline constexpr std::string_view kOutsideHeader = "x-skerry-outside";

/// Attached to a request whose sender calls as_outside_error itself, whatever the host.
struct KnownAsOutside {};

/// The hosts of a service's own system: names without a dot but localhost, Kubernetes services, and the listed ones.
class InternalHosts {
 public:
  /// Reads "billing.corp.example, *.corp.test, 10.0.0.7".
  static Result<InternalHosts> parse(std::string_view list);
  bool contains(std::string_view host) const;

 private:
  std::vector<std::string> patterns_{"*.svc", "*.svc.cluster.local"};
};

/// While it exists, the calls of tasks with this telemetry tell outside hosts from internal ones.
class SystemBoundary {
 public:
  SystemBoundary(const telemetry::Telemetry& service, InternalHosts hosts);
  ~SystemBoundary();
  SystemBoundary(const SystemBoundary&) = delete;
  SystemBoundary& operator=(const SystemBoundary&) = delete;

  /// Whether the running task belongs to a service, and `authority` is outside its system. Thread-safe.
  static bool is_outside(std::string_view authority);

 private:
  const telemetry::Telemetry* const service_;
  const InternalHosts hosts_;
};

/// The handler still sees the code, the message and the details. Its client sees none of them.
Error as_outside_error(Error error, std::string_view authority);
bool is_outside_error(const Error& error);

}  // namespace skerry::http::internal
