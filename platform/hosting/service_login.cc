// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/service_login.h"

#include "skerry/auth/internal/port_guard.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/http/uri.h"

namespace skerry::platform {
namespace {

constexpr const char* kServiceTokenFile = "service-token";

}  // namespace

Result<std::string> read_service_token(const std::filesystem::path& data) {
  const std::filesystem::path file = data / kServiceTokenFile;
  Result<std::string> text = read_file(file, 2 * auth::internal::kMaxPortTokenBytes);
  if (!text) return text;
  return auth::internal::parse_port_token(*text, file.string());
}

Result<> store_service_token(const std::filesystem::path& data, const std::string& token) {
  using std::filesystem::perms;
  if (token.empty()) return {};
  const std::filesystem::path file = data / kServiceTokenFile;
  std::error_code ignored;
  const bool is_private = (std::filesystem::status(file, ignored).permissions() & ~perms::owner_all) == perms::none;
  if (is_private && read_service_token(data) == token) return {};
  return disk::internal::replace_file(file, token + "\n");
}

std::string registry_login(const std::string& token) { return std::string(kServiceUser) + ":" + token; }

skerry::kafka::Properties with_broker_login(skerry::kafka::Properties properties, const std::string& token) {
  if (token.empty()) return properties;
  properties.try_emplace("security.protocol", "SASL_PLAINTEXT");
  if (!properties.contains("sasl.mechanisms")) properties.try_emplace("sasl.mechanism", "SCRAM-SHA-256");
  if (properties.try_emplace("sasl.username", kServiceUser).second) properties.try_emplace("sasl.password", token);
  return properties;
}

std::string otlp_login(const std::string& token) { return "authorization=" + http::percent_encode("Bearer " + token); }

}  // namespace skerry::platform
