// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/gateway_registry.h"

#include <utility>

#include "platform/hosting/registry_access.h"
#include "skerry/async/scope.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform {

GatewayRegistry::GatewayRegistry(std::shared_ptr<discovery::Registry> registry, Options options)
    : options_(std::move(options)),
      log_outages_(log_registry_outages(options_.url)),
      directory_(std::make_shared<discovery::Directory>(
          std::move(registry),
          discovery::DirectoryOptions{
              .on_connection = [this](const Result<>& state) { on_connection(state); },
              .on_warning = [](const std::string& why) { log::warning("registry entry ignored", {{"reason", why}}); },
              .keep_lost = discovery::kKeepLost,
              .cache_file = options_.cache_file,
              .cache_source = options_.url,
              .only_requested = true})) {}

Task<> GatewayRegistry::run() {
  const Result<> ended = co_await with_scope([this](Scope& scope) -> Task<> {
                           scope.go([this] { return directory_->run(); });
                           co_await directory_->ready();
                           listed_.set(true);
                           contacted_.set();
                           co_await check_health_beside(directory_, options_.upstream_tls);
                         }).result();
  if (ended) co_return;
  co_await Error::failed_precondition(
      "cannot read the registry {}: {}; check {}, the credentials and their permissions", options_.url,
      ended.error().message(), options_.flag);
}

void GatewayRegistry::on_connection(const Result<>& state) {
  log_outages_(state);
  if (!state) contacted_.set();
}

}  // namespace skerry::platform
