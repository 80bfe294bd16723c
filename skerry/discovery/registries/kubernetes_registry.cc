// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/kubernetes_registry.h"

#include <optional>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/discovery/registries/retry_pause.h"
#include "skerry/etcd/connect.h"
#include "skerry/http/uri.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::discovery {
namespace {

constexpr std::string_view kServiceAccount = "/var/run/secrets/kubernetes.io/serviceaccount/";
constexpr std::size_t kSlicesPerPage = 200;
constexpr std::size_t kMaxSlicePageBytes = std::size_t{128} << 20;
constexpr std::chrono::seconds kSliceListTimeout{20};
// The server ends a watch after this time. One that lasts much longer has lost its connection.
constexpr std::chrono::seconds kSliceWatchTime{30};
constexpr std::chrono::seconds kSliceWatchSlack{10};
// A watch that ends sooner does not show that the server is well.
constexpr std::chrono::seconds kSliceWatchSuccess{5};
constexpr BackoffPolicy kSliceBackoff{.first = std::chrono::milliseconds(100), .max = std::chrono::seconds(5)};
// The detail with the status of a response.
constexpr std::string_view kApiStatus = "kubernetes_status";

struct ApiStatus {
  std::string message;
};
BOOST_DESCRIBE_STRUCT(ApiStatus, (), (message))

// `services` are replaced; if there are none, everything is.
RegistryUpdate slice_update(const EndpointSlices& slices, const std::string& namespace_name,
                            std::set<std::string> services) {
  RegistryUpdate update{.prefixes = {}};
  for (const std::string& service : services) {
    update.prefixes.push_back(service_prefix(service, namespace_name));
    update.prefixes.push_back(setting_key(Setting::kHealth, {namespace_name, service, ""}));
  }
  if (services.empty()) {
    update.prefixes = {namespace_prefix(namespace_name), settings_prefix(namespace_name, Setting::kHealth)};
    services = slices.services();
  }
  for (const std::string& service : services) {
    for (const Instance& instance : slices.instances(service)) {
      update.entries.key_values.push_back({.key = instance_key(instance), .value = to_json(instance)});
      if (instance.status.healthy) continue;
      update.entries.key_values.push_back({.key = setting_key(Setting::kHealth, name_of(instance)),
                                           .value = to_json(HealthVerdict{false, instance.status.health_reason})});
    }
  }
  return update;
}

// Fills in what a pod knows about its own cluster.
Result<> use_service_account(RegistryUrl& url, const RegistryOptions& options) {
  const std::string host = options.environment("KUBERNETES_SERVICE_HOST").value_or("");
  if (host.empty()) {
    return fail(Error::invalid_argument(
        "KUBERNETES_SERVICE_HOST is not set; outside a pod, use kubernetes://HOST:PORT/NAMESPACE"));
  }
  Result<net::HostPort> server =
      net::HostPort::parse(fmt::format("{}:{}", host.contains(':') ? "[" + host + "]" : host,
                                       options.environment("KUBERNETES_SERVICE_PORT").value_or("443")));
  if (!server) return fail(std::move(server).error().annotate("KUBERNETES_SERVICE_HOST"));
  url.servers.push_back(*std::move(server));
  const std::string folder = url.parameter("service_account", std::string(kServiceAccount)) + "/";
  url.parameters.try_emplace("token_file", folder + "token");
  url.parameters.try_emplace("ca_file", folder + "ca.crt");
  if (!url.path.empty()) return {};
  Result<std::string> own = read_token_file(folder + "namespace");
  if (!own) return fail(std::move(own));
  url.path = *std::move(own);
  return {};
}

http::ClientOptions kubernetes_http_options(std::shared_ptr<net::TlsClient> tls) {
  http::ClientOptions options{.tls = std::move(tls)};
  options.backoff.max = etcd::kReconnectMax;
  return options;
}

// Only then does the watch go on without a list. A server that was unreachable may come back with other data.
bool has_only_turned_away(const Error& error) {
  const std::string_view status = error.detail(kApiStatus);
  return status == "429" || status == "503" || status == "401" || status == "403";
}

}  // namespace

struct KubernetesRegistry::Progress {
  /// Nullopt while a list is needed.
  std::optional<EndpointSlices> slices;
  /// Whether the watcher was last told of a success.
  bool is_connected = false;
  Backoff backoff{kSliceBackoff};
};

Result<std::shared_ptr<Registry>> KubernetesRegistry::open(RegistryUrl url, const RegistryOptions& options) {
  const bool has_tls = url.scheme == "kubernetes";
  Result<> usable = has_tls
                        ? url.allow_only({"port", "token_file", "ca_file", "cert_file", "key_file", "service_account"})
                        : url.allow_only({"port"});
  if (usable && url.servers.empty()) {
    usable = has_tls ? use_service_account(url, options)
                     : fail(Error::invalid_argument("expected {}://HOST:PORT", url.scheme));
  }
  if (usable && url.path.empty()) url.path = "default";
  if (usable) usable = check_name("the Kubernetes namespace", url.path);
  if (!usable) return fail(std::move(usable));
  url.set_default_port(http::default_port(has_tls ? "https" : "http"));
  Result<std::shared_ptr<net::TlsClient>> tls = has_tls ? url.tls() : std::shared_ptr<net::TlsClient>();
  if (!tls) return fail(std::move(tls));
  if (const std::string file = url.parameter("token_file"); !file.empty()) {
    if (Result<std::string> token = read_token_file(file); !token)
      return fail(std::move(token).error().annotate("token_file"));
  }
  return std::make_shared<KubernetesRegistry>(std::move(url), *std::move(tls), options);
}

KubernetesRegistry::KubernetesRegistry(RegistryUrl url, std::shared_ptr<net::TlsClient> tls,
                                       const RegistryOptions& options)
    : ReadOnlyRegistry(options, "change the Service or its pods in Kubernetes"),
      url_(std::move(url)),
      scheme_(tls ? "https" : "http"),
      http_(kubernetes_http_options(std::move(tls))) {}

Task<http::Body> KubernetesRegistry::get(net::HostPort server, std::string query) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  http::RequestHead head{.method = "GET",
                         .target = fmt::format("/apis/discovery.k8s.io/v1/namespaces/{}/endpointslices?{}",
                                               http::percent_encode(url_.path), query),
                         .authority = server.to_string(),
                         .scheme = scheme_};
  if (const std::string file = url_.parameter("token_file"); !file.empty()) {
    // The kubelet replaces the token before it expires.
    const std::string token = co_await blocking([file] { return read_token_file(file); });
    if (!head.headers.add("authorization", "Bearer " + token))
      co_return Error::invalid_argument("{} is not a token", file);
  }
  http::Response response = co_await http_.send(http::Request(std::move(head)), server);
  if (response.status == 200) co_return std::move(response.body);
  const std::string body = co_await response.body.read_all(kMaxJsonBytes);
  const std::string message = as_reason(parse_json<ApiStatus>(body).value_or(ApiStatus{body}).message);
  Error error = Error::make(response.status == 410 ? Code::kOutOfRange : Code::kUnavailable,
                            "Kubernetes at {}: status {}: {}", server.to_string(), response.status, message);
  if (response.status == 401 || response.status == 403) {
    error = Error::permission_denied(
        "Kubernetes: {}; check the token, and that its role may list and watch endpointslices", message);
  }
  co_return with_asked_pause(response.headers,
                             std::move(error).with_detail(std::string(kApiStatus), std::to_string(response.status)));
}

Task<> KubernetesRegistry::list_slices(net::HostPort server, EndpointSlices& slices) {
  std::string next;
  do {
    http::Body body =
        co_await get(server, fmt::format("limit={}&continue={}", kSlicesPerPage, http::percent_encode(next)));
    next = co_await slices.add_page(co_await body.read_all(kMaxSlicePageBytes));
  } while (!next.empty());
}

Task<> KubernetesRegistry::watch_slices(net::HostPort server, RegistryWatch& watcher, Progress& progress) {
  EndpointSlices& slices = *progress.slices;
  http::Body body =
      co_await get(server, fmt::format("watch=true&allowWatchBookmarks=true&timeoutSeconds={}&resourceVersion={}",
                                       kSliceWatchTime.count(), http::percent_encode(slices.resource_version())));
  if (!std::exchange(progress.is_connected, true)) watcher.on_connection({});
  std::string pending;
  while (const std::optional<std::string> chunk = co_await body.read()) {
    pending += *chunk;
    std::set<std::string> affected;
    for (std::size_t end = pending.find('\n'); end != std::string::npos; end = pending.find('\n')) {
      affected.merge(co_await slices.apply_event(std::string_view(pending).substr(0, end)));
      pending.erase(0, end + 1);
    }
    if (!affected.empty()) watcher.on_update(slice_update(slices, watcher.namespace_, std::move(affected)));
    if (pending.size() > kMaxJsonBytes)
      co_await Error::unavailable("a watch event has more than {} bytes", kMaxJsonBytes);
  }
}

// Ends only by failing.
Task<> KubernetesRegistry::list_and_watch(net::HostPort server, RegistryWatch& watcher, Progress& progress) {
  if (!progress.slices) {
    EndpointSlices slices(watcher.namespace_, url_.parameter("port"));
    co_await with_timeout(kSliceListTimeout, list_slices(server, slices));
    progress.is_connected = true;
    watcher.on_connection({});
    watcher.on_update(slice_update(slices, watcher.namespace_, {}));
    progress.slices.emplace(std::move(slices));
  }
  for (;;) {
    const auto began = steady_now();
    Result<> ended =
        co_await with_timeout(kSliceWatchTime + kSliceWatchSlack, watch_slices(server, watcher, progress)).result();
    if (progress.is_connected && steady_now() - began >= kSliceWatchSuccess) progress.backoff.reset();
    co_await std::move(ended);
    co_await sleep(progress.backoff.next());
  }
}

Task<> KubernetesRegistry::watch_instances(RegistryWatch watcher) {
  Progress progress;
  bool has_worked = false;
  for (std::size_t attempt = 0;; ++attempt) {
    Result<> ended = co_await list_and_watch(url_.servers[attempt % url_.servers.size()], watcher, progress).result();
    const Error error = std::move(ended).error().as_server_fault();
    // A server that is starting also refuses valid tokens.
    if (error.code() == Code::kPermissionDenied && !has_worked) co_await Error(error);
    has_worked = has_worked || progress.slices.has_value();
    // Listing is expensive for the API server.
    if (!has_only_turned_away(error)) progress.slices.reset();
    progress.is_connected = false;
    if (error.code() != Code::kOutOfRange && attempt + 1 >= url_.servers.size()) watcher.on_connection(fail(error));
    co_await sleep(pause_after(error, progress.backoff));
  }
}

}  // namespace skerry::discovery
