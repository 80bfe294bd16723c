// SPDX-License-Identifier: Apache-2.0
//
// The one protobuf message of Nacos's gRPC protocol, which carries a type name and JSON. Pure.
#pragma once

#include <boost/json/value.hpp>

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "skerry/base/internal/loose_json.h"
#include "skerry/base/result.h"

namespace skerry::nacos {

using skerry::internal::LooseJson;

/// Nacos's own default is 10 MiB.
inline constexpr std::size_t kMaxEnvelopeBytes = std::size_t{64} << 20;
inline constexpr std::string_view kCallPath = "/Request/request";
inline constexpr std::string_view kStreamPath = "/BiRequestStream/requestBiStream";

struct Envelope {
  std::string type;
  boost::json::value body;
  std::map<std::string, std::string> headers = {};
  std::string client_ip = {};

  LooseJson operator[](std::string_view key) const { return LooseJson(body)[key]; }

  /// With gRPC's prefix.
  std::string to_frame() const;
  /// Without the prefix. Fails with UNAVAILABLE.
  static Result<Envelope> parse(std::string_view bytes);
};

/// The failure that a response reports in its JSON, if any. ABORTED stands for a concurrent change, and
/// FAILED_PRECONDITION for a connection that the server does not know.
Result<> outcome_of(const Envelope& response);

}  // namespace skerry::nacos
