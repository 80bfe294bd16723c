// SPDX-License-Identifier: Apache-2.0
//
// Describes an RPC as declared in its .proto file. Generated code defines one Method constant per RPC.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace skerry::grpc {

enum class MethodKind : std::uint8_t {
  kUnary,
  kServerStream,
  kClientStream,
  kBidirectional,
};

/// Returns the conventional metric label: "unary", "server_stream", "client_stream" or "bidi_stream".
std::string_view method_kind_name(MethodKind kind);

struct Method {
  /// The HTTP path, such as "/shop.v1.UserService/GetUser", with static storage duration. service() and name() return
  /// views into it.
  std::string_view path;
  MethodKind kind = MethodKind::kUnary;
  /// Whether the idempotency_level option declares the method safe to run twice.
  bool idempotent = false;

  /// For example, "shop.v1.UserService".
  std::string_view service() const;
  /// For example, "GetUser".
  std::string_view name() const;
};

/// The two parts of a request path.
struct MethodPath {
  std::string_view service;
  std::string_view method;
};

/// Splits "/pkg.Service/Method" (case-sensitive, no query). Returns nullopt for any other form. The views point into
/// `path`.
std::optional<MethodPath> parse_method_path(std::string_view path);

}  // namespace skerry::grpc
