// SPDX-License-Identifier: Apache-2.0
//
// What a client span says about the other side, in the present and the older forms of OpenTelemetry's conventions.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "platform/collector/traces/store/stored_span.h"

namespace skerry::platform::collector {

struct SpanPeer {
  /// A service's name, a host, or a gRPC service. For a database, its system and name. Empty if the span names none.
  std::string name = {};
  /// "host:port", if the span has both.
  std::string address = {};
  /// Such as "postgresql". Empty unless the peer is a database.
  std::string database_system = {};

  /// The name, with the port if the name alone stands for every server of this machine.
  const std::string& distinct_name() const;
};

SpanPeer peer_of(const OtlpSpan& span);

/// The first of these attributes that is not empty, as text of at most kMaxServiceBytes.
std::string first_attribute(const OtlpAttributes& attributes, std::initializer_list<std::string_view> keys);

/// OpenTelemetry's conventions fail a client span also when the server has said no, or the caller has lost interest.
bool was_refused_or_cancelled(const OtlpSpan& span);

/// The `service.namespace` and the instance of a sender. Empty if it does not say.
std::string namespace_of(const OtlpResource& resource);
std::string instance_of(const OtlpResource& resource);

}  // namespace skerry::platform::collector
