// SPDX-License-Identifier: Apache-2.0
//
// Answers ACME's DNS challenge (RFC 8555 section 8.4) through the user's program. Its arguments are those of lego's
// `exec` provider, so scripts for that work unchanged.
#pragma once

#include <chrono>
#include <string>

#include "skerry/async/task.h"

namespace skerry::platform::gateway {

inline constexpr std::chrono::minutes kDnsCommandTimeout{5};

struct DnsRecord {
  /// With the final dot.
  std::string name;
  std::string value;

  static DnsRecord of(const std::string& host, const std::string& key_authorization);
};

/// `action` is "present" or "cleanup". The error has the end of the program's output.
Task<> run_dns_command(std::string program, std::string action, DnsRecord record);

}  // namespace skerry::platform::gateway
