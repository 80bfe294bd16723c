// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/credentials.h"

#include "skerry/grpc/call.h"
#include "skerry/net/tls.h"

namespace skerry::platform::etcd {

Credentials credentials_of_call() {
  constexpr std::string_view kBearer = "Bearer ";
  const grpc::ServerCall* call = grpc::find_call();
  if (call == nullptr) return {};
  Credentials credentials;
  // gRPC clients send the first, clients of the JSON gateway the second.
  for (const std::string_view name : {"token", "authorization"}) {
    if (credentials.token.empty()) credentials.token = call->metadata().find(name).value_or("");
  }
  if (credentials.token.starts_with(kBearer)) credentials.token.remove_prefix(kBearer.size());
  if (const net::TlsIdentity* client = call->peer_identity()) credentials.certificate_name = client->common_name;
  return credentials;
}

}  // namespace skerry::platform::etcd
