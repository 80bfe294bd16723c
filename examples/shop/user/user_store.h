// SPDX-License-Identifier: Apache-2.0
//
// UserStore keeps the users table in the service's own database.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "examples/shop/service_database.h"

#include "skerry/base/json.h"
#include "skerry/sql/database.h"

namespace shop {

/// A user as stored, and as a line of users.jsonl.
struct User {
  std::string user_id;
  std::string name;
  std::int32_t age = 0;
  static constexpr std::array<std::string_view, 3> kRequiredFields{"user_id", "name", "age"};
};
BOOST_DESCRIBE_STRUCT(User, (), (user_id, name, age))

/// Thread-safe once open.
class UserStore {
 public:
  /// Opens the database, creates its tables, and seeds them from the file unless already seeded.
  skerry::Task<> open(StoreDatabase database, std::filesystem::path seed);

  /// Precondition: open.
  skerry::sql::Database& database() { return *database_; }

  /// The user with this id. Precondition: open.
  skerry::Task<std::optional<User>> find(std::string user_id);

 private:
  std::shared_ptr<skerry::sql::Database> database_;
};

}  // namespace shop
