// SPDX-License-Identifier: Apache-2.0
//
// UserStore keeps the users table in the service's own database.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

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

/// Thread-safe.
class UserStore {
 public:
  static std::vector<skerry::sql::Migration> migrations();
  /// The database must have those migrations, and outlive the store.
  explicit UserStore(skerry::sql::Database& database) : database_(database) {}

  /// Fills the users from the file, unless that has been done.
  skerry::Task<> seed(std::filesystem::path file);

  skerry::sql::Database& database() { return database_; }

  /// The user with this id.
  skerry::Task<std::optional<User>> find(std::string user_id);

 private:
  skerry::sql::Database& database_;
};

}  // namespace shop
