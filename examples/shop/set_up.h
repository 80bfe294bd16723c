// SPDX-License-Identifier: Apache-2.0
//
// Each function adds everything that one service does. Its main() calls it, and so does the simulation of the shop.
#pragma once

#include "skerry/service/service.h"

namespace shop {

void set_up_user(skerry::Service& app);
void set_up_inventory(skerry::Service& app);
void set_up_payment(skerry::Service& app);
void set_up_points(skerry::Service& app);
void set_up_logistics(skerry::Service& app);
void set_up_order(skerry::Service& app);

}  // namespace shop
