// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/port_credentials.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "platform/hosting/service_login.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/port_guard.h"
#include "skerry/auth/internal/service_token.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"

namespace skerry::platform {
namespace {

using skerry::internal::kServiceTokenVariable;

// Root may have restored or copied the data. Its directory may be closed too.
Error with_owner(Error error, const std::filesystem::path& data) {
  struct stat status{};
  const bool is_found = ::stat((data / "service-token").c_str(), &status) == 0 || ::stat(data.c_str(), &status) == 0;
  if (!is_found || status.st_uid == ::geteuid()) return error;
  return Error::make(error.code(), "{}; it belongs to user {}, so run skerry as that user, or chown -R {}:{} {}",
                     error.message(), status.st_uid, ::geteuid(), ::getegid(), data.string());
}

Result<std::string> wanted_service_token(const DevSettings& settings) {
  const std::string given = variable_in(settings.inherited, kServiceTokenVariable);
  if (given == "none") return std::string();
  if (!given.empty()) return auth::internal::parse_port_token(given, kServiceTokenVariable);
  if (!settings.options.is_production) return std::string();
  std::error_code ignored;
  if (std::filesystem::is_directory(settings.data, ignored)) {
    Result<std::string> stored = read_service_token(settings.data);
    if (stored) return stored;
    if (stored.error().code() != Code::kNotFound) return fail(with_owner(stored.error(), settings.data));
  }
  return hex_encode(auth::internal::random_bytes());
}

Result<> check_no_open_server(const DevSettings& settings) {
  const PlatformEntry& platform = settings.project.platform;
  if (!platform.etcd && embedded_registry_login(settings).empty()) {
    return fail(Error::invalid_argument(
        "the embedded registry would ask for no login, because services would also send that to the etcd in "
        "platform.registry; set SKERRY_ETCD_USER to a login for both"));
  }
  if (!platform.kafka && embedded_broker_password(settings).empty()) {
    return fail(Error::invalid_argument(
        "the embedded broker would ask for no login, because a Kafka property sets security.protocol; remove that "
        "property"));
  }
  return {};
}

bool names_an_etcd(std::string_view registry) {
  if (registry.starts_with("file:")) return false;
  return !registry.contains("://") || registry.starts_with("etcd:") || registry.starts_with("http");
}

// Each is a URL or "host:port".
bool is_local_address_of(const std::string& given, const std::string& server) {
  const auto parse = [](const std::string& text) {
    return http::Uri::parse(text.contains("://") ? text : "http://" + text);
  };
  const Result<http::Uri> one = parse(given);
  const Result<http::Uri> other = parse(server);
  return one && other && one->port == other->port && (one->host == other->host || one->host == "localhost");
}

// A signal's own variable replaces the general one, and may name another company's collector.
void add_otlp_login(Environment& environment, const std::string& token, const Endpoints& endpoints) {
  const std::string general = "OTEL_EXPORTER_OTLP_";
  const std::array signals{general + "TRACES_", general + "METRICS_", general + "LOGS_"};
  const auto setting = [&](const std::string& prefix, const char* name) {
    const std::string own = variable_in(environment, prefix + name);
    return own.empty() ? variable_in(environment, general + name) : own;
  };
  const auto is_embedded = [&](const std::string& prefix) {
    const std::string url = setting(prefix, "ENDPOINT");
    return is_local_address_of(url, endpoints.otlp_grpc) || is_local_address_of(url, endpoints.otlp_http);
  };
  const auto add = [&](const std::string& prefix) {
    const std::string headers = setting(prefix, "HEADERS");
    if (lower_case(headers).contains("authorization=")) return;
    environment[prefix + "HEADERS"] = headers + (headers.empty() ? "" : ",") + otlp_login(token);
  };
  if (std::ranges::all_of(signals, is_embedded)) add(general);
  for (const std::string& prefix : signals) {
    if (is_embedded(prefix)) add(prefix);
  }
}

}  // namespace

Result<DevSettings> with_service_token(Result<DevSettings> settings, const std::optional<std::string>& running) {
  if (!settings) return settings;
  Result<std::string> wanted = running && !running->empty() ? *running : wanted_service_token(*settings);
  if (!wanted) return fail(std::move(wanted));
  settings->options.service_token = running.value_or(*wanted);
  if (!settings->options.service_token.empty()) {
    if (Result<> closed = check_no_open_server(*settings); !closed) return fail(std::move(closed));
  } else if (settings->options.is_production && variable_in(settings->inherited, kServiceTokenVariable) != "none") {
    settings->project.warnings.emplace_back(
        "every user of this machine can change this system through its loopback ports; to require credentials, "
        "restart skerry");
  }
  return settings;
}

std::string embedded_registry_login(const DevSettings& settings) {
  const PlatformEntry& platform = settings.project.platform;
  if (settings.options.service_token.empty() || platform.etcd) return {};
  // A service has one login for every etcd.
  std::string given = variable_in(settings.inherited, "SKERRY_ETCD_USER");
  if (!given.empty() || (platform.registry && names_an_etcd(*platform.registry))) return given;
  return registry_login(settings.options.service_token);
}

std::string embedded_broker_password(const DevSettings& settings) {
  const PlatformEntry& platform = settings.project.platform;
  const bool is_chosen = platform.kafka || platform.kafka_properties.contains("security.protocol");
  return is_chosen ? std::string() : settings.options.service_token;
}

void add_credentials(Environment& environment, const DevSettings& settings, const Endpoints& endpoints) {
  const std::string& token = settings.options.service_token;
  if (token.empty()) return;
  environment.try_emplace(kServiceTokenVariable, token);
  if (const std::string login = embedded_registry_login(settings); !login.empty())
    environment.try_emplace("SKERRY_ETCD_USER", login);
  if (const std::string password = embedded_broker_password(settings);
      !password.empty() && is_local_address_of(variable_in(environment, "SKERRY_KAFKA"), endpoints.kafka)) {
    // combine_settings() has formatted this text.
    std::string& text = environment[skerry::kafka::kPropertiesVariable];
    text = skerry::kafka::format_properties(with_broker_login(skerry::kafka::parse_properties(text).value(), password));
  }
  add_otlp_login(environment, token, endpoints);
}

}  // namespace skerry::platform
