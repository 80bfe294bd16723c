// SPDX-License-Identifier: Apache-2.0
//
// The topic names from proto/events.proto. They are held in a struct so that tests that share brokers can override
// them.
#pragma once

#include <string>

namespace shop {

struct Topics {
  std::string users = "shop.users";
  std::string products = "shop.products";
  std::string orders = "shop.orders";
  std::string inventory_commands = "shop.inventory.commands";
  std::string payment_commands = "shop.payment.commands";
  std::string points_commands = "shop.points.commands";
  std::string logistics_commands = "shop.logistics.commands";
  std::string inventory = "shop.inventory";
  std::string payment = "shop.payment";
  std::string points = "shop.points";
  std::string logistics = "shop.logistics";
  std::string risk = "shop.risk";
};

}  // namespace shop
