// SPDX-License-Identifier: Apache-2.0
//
// The schema migrations of OrderStore.
#pragma once

#include <vector>

#include "skerry/sql/database.h"

namespace shop {

std::vector<skerry::sql::Migration> order_migrations();

}  // namespace shop
