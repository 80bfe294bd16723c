// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/client_settings.h"

#include <utility>

#include "platform/settings/fields.h"
#include "skerry/http/headers.h"

namespace skerry::platform::collector {

Result<std::shared_ptr<net::TlsClient>> ClientTls::make_client(std::vector<std::string> protocols) const {
  return net::TlsClient::make({.ca = ca_file.value,
                               .certificate = {cert_file.value, key_file.value},
                               .server_name = server_name,
                               .protocols = std::move(protocols),
                               .accept_any_server = insecure_skip_verify});
}

void ClientTls::declare(Fields& fields) {
  fields.name("tls_config");
  fields.add("ca_file", ca_file, "The CAs to trust instead of the system's.");
  fields.add("cert_file", cert_file, "A client certificate.");
  fields.add("key_file", key_file, "The private key of `cert_file`.");
  fields.add("server_name", server_name, "The name in the server's certificate, if it is not the host's.");
  fields.add("insecure_skip_verify", insecure_skip_verify, "Accepts any certificate, also an impostor's.");
}

void ClientBasicAuth::declare(Fields& fields) {
  static constexpr KeyAdvice kAdvice[] = {{" password_file ", "write password: file:PATH"}};
  fields.advise(kAdvice);
  fields.add("username", username, "The user for basic authentication.");
  fields.add("password", password, "That user's password.");
}

void ClientAuthorization::declare(Fields& fields) {
  static constexpr KeyAdvice kAdvice[] = {{" credentials_file ", "write credentials: file:PATH"}};
  fields.advise(kAdvice);
  fields.add("type", type, "The scheme in the header.");
  fields.add("credentials", credentials, "The token that follows it.");
}

Result<> check_credentials(const ClientBasicAuth& basic_auth, const ClientAuthorization& authorization) {
  if (!basic_auth.username.empty() && !authorization.credentials.value.empty()) {
    return fail(invalid_field("authorization", "cannot be combined with basic_auth"));
  }
  if (http::is_valid_field_value(authorization.type + authorization.credentials.value)) return {};
  return fail(invalid_field("authorization", "a header cannot hold line breaks or control characters"));
}

}  // namespace skerry::platform::collector
