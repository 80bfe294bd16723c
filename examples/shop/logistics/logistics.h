// SPDX-License-Identifier: Apache-2.0
//
// Logistics implements the gRPC and HTTP APIs of the `logistics` service. Over HTTP, a shipment is
// {"order_id", "user_id", "status", "address": {"street", "postal_code", "city", "country"}} with status "created" or
// "cancelled". Until it has a delivery address, "address" is absent and the status is "accepted", or "refused" with
// "reason" and "message".
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "examples/shop/accepted_requests.h"
#include "examples/shop/logistics/logistics_config.h"
#include "examples/shop/logistics/shipment_store.h"
#include "logistics.skerry.h"

#include "skerry/http/message.h"

namespace shop {

/// Maximum body size for POST /api/shipments.
inline constexpr std::size_t kMaxShipmentBytes = std::size_t{16} << 10;

class Logistics final : public LogisticsService {
 public:
  explicit Logistics(std::shared_ptr<ShipmentStore> store,
                     skerry::Live<LogisticsConfig> config = skerry::Live(LogisticsConfig()),
                     std::shared_ptr<Participant> participant = lone_participant("logistics"))
      : store_(std::move(store)), config_(std::move(config)), participant_(std::move(participant)) {}

  /// Takes the configured processing time.
  skerry::Task<Shipment> CreateShipment(CreateShipmentRequest request) override;
  skerry::Task<Shipment> CancelShipment(ShipmentRequest request) override;
  skerry::Task<Shipment> GetShipment(ShipmentRequest request) override;

  /// POST /api/shipments with {"order_id", "user_id"}; idempotent. Returns 201 with the shipment and its Location.
  /// RequestMode::kSync creates it after the configured processing time, or returns 409 if the user's address is not
  /// served; kEvents only accepts it, or returns 503 without an event broker.
  skerry::Task<skerry::http::Response> post(skerry::http::Request request);
  /// GET /api/shipments/{order_id}.
  skerry::Task<skerry::http::Response> get(skerry::http::Request request);

 private:
  skerry::Task<> check(WantedShipment wanted);
  skerry::Task<ShipmentRow> shipped(WantedShipment wanted);
  skerry::Task<AcceptedRequest<ShipOrder>> accepted(WantedShipment wanted);
  skerry::Task<ShipmentRow> shipment(std::string order_id);

  const std::shared_ptr<ShipmentStore> store_;
  const skerry::Live<LogisticsConfig> config_;
  const std::shared_ptr<Participant> participant_;
};

}  // namespace shop
