// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/database_check.h"

#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/sql/internal/portable_script.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::string_view kDatabaseLabel = ".skerry-db-";
constexpr std::chrono::seconds kDescribeTimeout{2};
constexpr std::chrono::seconds kLeaveMargin{2};
constexpr std::chrono::milliseconds kLeavePollInterval{250};

}  // namespace

Task<std::string> DatabaseCheck::identify(sql::Database& database) {
  co_await database.fill_once("skerry_identity_1", [](sql::Transaction& tx) -> Task<> {
    co_await sql::internal::portable_script(tx, "create table skerry_identity (id {name} primary key)");
    co_await tx.execute("insert into skerry_identity values (?)", random_id());
  });
  const auto id = co_await database.one<std::string>("select id from skerry_identity");
  if (!id) co_return Error::data_loss("the table skerry_identity is empty; insert one row with a random text");
  co_return *id;
}

void DatabaseCheck::label(kafka::ConnectionOptions& connection) const {
  connection.properties.try_emplace("client.id", connection.client_id).first->second.append(kDatabaseLabel).append(id_);
}

Task<std::optional<std::string>> DatabaseCheck::other_database(std::string group) const {
  std::optional<std::string> lowest;
  for (const std::string& client : co_await admin_.group_clients(std::move(group), kDescribeTimeout)) {
    const std::size_t at = client.rfind(kDatabaseLabel);
    if (at == std::string::npos) continue;
    std::string id = client.substr(at + kDatabaseLabel.size());
    if (id != id_ && (!lowest || id < *lowest)) lowest = std::move(id);
  }
  co_return lowest;
}

Task<bool> DatabaseCheck::verify(std::string group, bool joined) const {
  const auto deadline = steady_now() + session_timeout_ + kLeaveMargin;
  Result<std::optional<std::string>> found = co_await other_database(group).result();
  if (!found) {
    if (joined) {
      log::warning("cannot check whether the members of a consumer group share one database",
                   {{"group", group}, {"error", found.error().to_string()}});
    }
    co_return false;
  }
  for (std::optional<std::string> other = *found; other; other = found.value_or(other)) {
    // Of the instances that joined together, those with the lowest id stay.
    if ((joined && *other < id_) || steady_now() >= deadline) {
      co_return Error::failed_precondition(
          "the consumer group \"{}\" has a running member that uses a different database (id {}, "
          "not {}); give all instances the same --database, "
          "which must be PostgreSQL or MySQL if they run on several machines, "
          "or stop the instances that use the old database",
          group, *other, id_)
          .with_detail("reason", kDifferentDatabase);
    }
    co_await sleep(kLeavePollInterval);
    found = co_await other_database(group).result();
  }
  co_return true;
}

}  // namespace skerry::events::internal
