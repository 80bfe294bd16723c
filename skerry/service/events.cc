// SPDX-License-Identifier: Apache-2.0
//
// A library of its own, skerry::service_events, so that services without events do not link librdkafka.
#include "skerry/events/internal/http_events.h"
#include "skerry/events/internal/waiting_routes.h"
#include "skerry/events/service_bus.h"
#include "skerry/process/internal/shared_host.h"
#include "skerry/service/lifecycle/state.h"
#include "skerry/service/service.h"

namespace skerry::internal {

std::shared_ptr<events::ServiceBus> make_service_bus(const std::string& service) {
  return std::make_shared<events::ServiceBus>(service);
}

void connect_service_bus(Service& app, ServiceState& state) {
  const std::shared_ptr<events::ServiceBus> bus = app.events();
  sql::Database* database = state.has_database() || bus->needs_database() ? &app.database() : nullptr;
  const std::string transport = app.flag("--event-transport", "kafka", "kafka, or http on Knative", "SKERRY_EVENTS");
  const std::string sink = app.flag("--event-sink", "", "URL that takes published events over http", "K_SINK");
  std::string brokers = app.kafka();
  if (transport == "http") {
    const kafka::ConnectionOptions kafka{std::exchange(brokers, {}), app.name(), app.kafka_properties()};
    Result<> used = events::internal::use_http_events(*bus, app.routes(), sink, kafka);
    if (!used) state.refuse(std::move(used).error());
  } else if (transport != "kafka") {
    state.refuse(Error::invalid_argument("SKERRY_EVENTS: expected kafka or http"));
  } else if (!state.is_platform_command() && state.variable(kUnsharedBrokerVariable)) {
    state.refuse(Error::failed_precondition("{}", kUnsharedBrokerReason));
  }
  if (const auto slot = state.slot().number(); slot && slot->count > 1) {
    if (Result<> checked = bus->check_for_slots(); !checked) state.refuse(std::move(checked).error());
  }
  const bool exposes =
      app.flag("--expose-waiting-events", false, "Show and change waiting events on an admin port beyond loopback",
               "SKERRY_EXPOSE_WAITING_EVENTS");
  if (database != nullptr) {
    const std::string& host = state.options().admin.host;
    const Result<net::Address> address = net::Address::from_ip(host, 0);
    const bool is_local = address ? address->is_loopback() : host == "localhost";
    events::internal::add_waiting_routes(app.admin_routes(), *database, bus->options(), is_local || exposes);
  }
  state.add_first_start_hook(
      [&app, bus, database, brokers] { return bus->open(database, brokers, app.kafka_properties()); });
  app.background("events", [bus] { return bus->run(); });
}

}  // namespace skerry::internal
