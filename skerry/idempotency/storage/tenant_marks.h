// SPDX-License-Identifier: Apache-2.0
//
// Digests of the parts of a request that usually select a tenant. A retry must agree in them. Other headers and claims
// are left out, because proxies, SDKs and renewed tokens change them between two attempts.
//
// They are stored at the end of the attempt's id, which older instances treat as opaque. In the fingerprint, they
// would make those instances refuse a retry during a release.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "skerry/http/message.h"

namespace skerry::idempotency {

struct TenantMarks {
  /// Empty for a call to an instance's address, which says nothing about the tenant.
  std::string host;
  /// Of the headers and claims with names such as X-Tenant-Id and org_id.
  std::string fields;

  static TenantMarks of(const http::Request& request);
  /// Returns nullopt for an id without marks.
  static std::optional<TenantMarks> in_attempt(std::string_view id);
  std::string attempt_suffix() const { return '/' + host + '/' + fields; }
};

}  // namespace skerry::idempotency
