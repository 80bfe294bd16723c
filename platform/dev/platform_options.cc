// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/platform_options.h"

#include <utility>

#include "platform/dashboard/find_page.h"
#include "platform/hosting/service_login.h"
#include "platform/hosting/this_program.h"
#include "platform/identity/identity_issuer.h"
#include "platform/operations/operation_groups.h"
#include "platform/supervisor/host_mode.h"
#include "platform/supervisor/port_credentials.h"
#include "skerry/process/internal/identity.h"

namespace skerry::platform {

PlatformOptions platform_options_of(const DevSettings& settings, std::shared_ptr<Terminal> terminal,
                                    PlatformTelemetry* own_telemetry, const Handover* handover) {
  PlatformOptions platform{.data = settings.data,
                           .project_file = settings.project_file,
                           .gateway = settings.project.gateway,
                           .terminal = std::move(terminal)};
  platform.own_telemetry = own_telemetry;
  if (!settings.options.host_address.empty()) platform.ports.admin = kHostAdminPort;
  if (settings.free_ports) platform.ports = PlatformPorts::free();
  platform.etcd = settings.project.platform.etcd;
  platform.otlp = settings.project.platform.otlp.value_or("");
  platform.registry = settings.project.platform.registry;
  platform.config = settings.project.platform.config;
  platform.etcd_tls = settings.etcd_tls;
  platform.kafka = settings.project.platform.kafka;
  platform.telemetry = settings.project.telemetry;
  platform.broker = settings.project.broker;
  platform.service_token = settings.options.service_token;
  platform.registry_login = embedded_registry_login(settings);
  platform.broker_password = embedded_broker_password(settings);
  platform.kafka_properties = with_broker_login(settings.project.platform.kafka_properties, platform.broker_password);
  platform.dashboard.kafka_properties = platform.kafka_properties;
  platform.dashboard.amqp = settings.project.platform.amqp.value_or("");
  platform.dashboard.boards = std::filesystem::absolute(settings.project_file).parent_path() / "boards";
  platform.triggers = settings.project.triggers;
  platform.groups_scaled_to_zero = groups_scaled_to_zero(settings.project);
  platform.dashboard_listen = settings.dashboard_listen;
  platform.allowed_hosts = settings.allowed_hosts;
  platform.page = dashboard::find_page(this_program());
  platform.listen = settings.options.listen;
  platform.host_address = settings.options.host_address;
  platform.zone = host_zone(settings.options);
  if (platform.zone.empty()) platform.zone = variable_in(settings.inherited, "SKERRY_ZONE");
  platform.admin_listen = settings.options.admin;
  platform.requires_token = settings.options.is_production || !platform.service_token.empty();
  if (handover == nullptr) return platform;
  platform.ports = handover->ports();
  platform.listen = handover->gateway_listen;
  platform.is_successor = true;
  if (!handover->is_for_stand_in) return platform;
  platform.stands_in_for = handover->endpoints;
  platform.etcd = handover->endpoints.etcd;
  return platform;
}

Task<std::shared_ptr<net::TlsClient>> platform_identity(std::filesystem::path data) {
  const internal::Identity own = co_await internal::load_identity(IdentityIssuer::identity_of(data, kPlatformIdentity));
  co_return own.client;
}

}  // namespace skerry::platform
