// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/inherited_variables.h"

#include <algorithm>
#include <string_view>

#include "platform/supervisor/dev_settings.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform {
namespace {

// In these lists, a final * stands for any rest.
constexpr std::string_view kForEveryService =
    // The user, the terminal and the locale.
    "PATH,HOME,USER,LOGNAME,SHELL,HOSTNAME,TMPDIR,XDG_*,TERM,COLORTERM,NO_COLOR,LANG,LANGUAGE,LC_*,TZ,TZDIR,"
    // The way to other machines, and whom to trust there.
    "HTTP_PROXY,HTTPS_PROXY,ALL_PROXY,NO_PROXY,http_proxy,https_proxy,all_proxy,no_proxy,"
    "SSL_CERT_FILE,SSL_CERT_DIR,CURL_CA_BUNDLE,REQUESTS_CA_BUNDLE,NODE_EXTRA_CA_CERTS,OPENSSL_CONF,"
    "KUBERNETES_SERVICE_HOST,KUBERNETES_SERVICE_PORT,"
    // The loader, the allocator and the sanitizers.
    "LD_LIBRARY_PATH,LD_PRELOAD,GLIBC_TUNABLES,MALLOC_*,ASAN_*,LSAN_*,TSAN_*,UBSAN_*,"
    // Where other languages are installed, and the profile that their frameworks run in.
    "JAVA_HOME,VIRTUAL_ENV,CONDA_PREFIX,PYTHONHOME,PYTHONPATH,PYTHONDONTWRITEBYTECODE,NODE_PATH,GOROOT,GOPATH,GOCACHE,"
    "GOMODCACHE,CARGO_HOME,RUSTUP_HOME,GEM_HOME,GEM_PATH,DOTNET_ROOT,NODE_ENV,SPRING_PROFILES_ACTIVE,"
    // The options that all services have.
    "SKERRY_*,OTEL_*";
constexpr std::string_view kForThePlatform =
    "SKERRY_ADMIN_TOKEN,SKERRY_DASHBOARD_TOKEN,SKERRY_QUERY_TOKEN,SKERRY_KAFKA_USERS,"
    // The platform merges these into the service's own.
    "SKERRY_KAFKA_CONFIG,SKERRY_KAFKA_PROPERTIES,"
    // The shell's settings were made for another program.
    "OTEL_SERVICE_NAME,OTEL_SDK_DISABLED,OTEL_TRACES_EXPORTER,OTEL_METRICS_EXPORTER,OTEL_LOGS_EXPORTER";
// Not all of PG*, which may be a name of the project's own.
constexpr std::string_view kVariablesOfLibpq =
    "PGHOST,PGHOSTADDR,PGPORT,PGDATABASE,PGUSER,PGPASSWORD,PGPASSFILE,PGSERVICE,PGSERVICEFILE,PGOPTIONS,PGAPPNAME,"
    "PGSSL*,PGGSS*,PGKRBSRVNAME,PGREQUIREAUTH,PGREQUIRESSL,PGREQUIREPEER,PGCHANNELBINDING,PGCONNECT_TIMEOUT,"
    "PGCLIENTENCODING,PGTARGETSESSIONATTRS,PGLOADBALANCEHOSTS,PGMINPROTOCOLVERSION,PGMAXPROTOCOLVERSION,PGDATESTYLE,"
    "PGTZ,PGGEQO,PGSYSCONFDIR,PGLOCALEDIR";

// These variables complete a URL that the service gets, and keep its login out of the project file.
std::string_view variables_for_url(std::string_view url) {
  if (url.starts_with("postgres")) return kVariablesOfLibpq;
  if (url.starts_with("consul")) return "CONSUL_HTTP_TOKEN,CONSUL_HTTP_TOKEN_FILE";
  if (url.starts_with("nacos")) return "NACOS_USERNAME,NACOS_PASSWORD";
  if (url.starts_with("eureka")) return "EUREKA_USERNAME,EUREKA_PASSWORD";
  if (url.starts_with("spring")) return "SPRING_CLOUD_CONFIG_USERNAME,SPRING_CLOUD_CONFIG_PASSWORD";
  return {};
}

bool lists_variable(std::string_view list, std::string_view name) {
  while (!list.empty()) {
    const std::string_view entry = trim(take_until(list, ','));
    if (entry.ends_with('*') ? name.starts_with(entry.substr(0, entry.size() - 1)) : name == entry) return true;
  }
  return false;
}

// As $NAME or ${NAME}, which a shell will expand.
bool refers_to_variable(std::string_view word, std::string_view name) {
  constexpr std::string_view kNameCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
  while (word.contains('$')) {
    (void)take_until(word, '$');
    const std::string_view rest = trim_start(word, "{");
    if (rest.substr(0, rest.find_first_not_of(kNameCharacters)) == name) return true;
  }
  return false;
}

}  // namespace

std::vector<std::string> withheld_variables(const Environment& inherited, const ServiceEntry& service,
                                            const Environment& given, bool has_own_collector) {
  const auto setting = [&](const std::string& name) {
    return variable_in(given.contains(name) ? given : inherited, name);
  };
  std::string for_engines;
  for (const char* url : {"SKERRY_DATABASE", "SKERRY_REGISTRY", "SKERRY_CONFIG"})
    for_engines.append(variables_for_url(setting(url))) += ',';
  const std::string for_placeholders = setting("SKERRY_PLACEHOLDER_VARIABLES");
  const auto is_passed = [&](const std::string& name) {
    if (lists_variable(kForThePlatform, name)) return false;
    if (name.starts_with("OTEL_EXPORTER_OTLP_")) return has_own_collector && !name.ends_with("_ENDPOINT");
    const auto names_it = [&name](const std::string& word) { return refers_to_variable(word, name); };
    return lists_variable(kForEveryService, name) || lists_variable(for_placeholders, name) ||
           std::ranges::any_of(service.command, names_it) || lists_variable(for_engines, name);
  };
  std::vector<std::string> withheld;
  for (const auto& [name, value] : inherited) {
    if (!is_passed(name)) withheld.push_back(name);
  }
  return withheld;
}

}  // namespace skerry::platform
