// SPDX-License-Identifier: Apache-2.0
//
// The history of the documents in the registry. Store (store.h) writes one Change in the same transaction as the change
// itself; changes_between() finds the changes of all documents in a period, for example to explain an incident.
//
//   std::vector<config::Change> changes = co_await config::changes_between(client, system_now() - 1h, system_now());
//   for (const config::Change& change : changes) fmt::print("{} by {}\n", change.key().path(), change.author);
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/base/json.h"
#include "skerry/config/config_key.h"
#include "skerry/etcd/client.h"

namespace skerry::config {

/// The number of changes kept per document. The current version and a gray release are kept in addition.
inline constexpr std::int64_t kMaxHistory = 100;
/// The maximum number of changes that changes_between() returns.
inline constexpr std::int64_t kMaxListedChanges = 1'000;

enum class Action : std::uint8_t {
  kPublish,
  kRollback,
  kDelete,
  kAdopt,  ///< Records a value that was written directly to the key, before that value is replaced.
  kGrayStart,
  kGrayChange,
  kGrayPromote,
  kGrayAbort,
};
BOOST_DESCRIBE_ENUM(Action, kPublish, kRollback, kDelete, kAdopt, kGrayStart, kGrayChange, kGrayPromote, kGrayAbort)

/// Returns the name used in JSON, such as "gray_start".
std::string action_name(Action action);

struct Change {
  std::string namespace_;
  std::string group;
  std::string data_id;
  /// Counts the changes of the document, from 1.
  std::int64_t version = 0;
  Action action = Action::kPublish;
  /// Unix time in milliseconds, by the author's clock.
  std::int64_t time_ms = 0;
  std::string author;
  std::string comment;
  /// The version that a rollback restores or that a publication only encrypts anew, or the gray release that is
  /// changed, promoted or aborted. Otherwise 0.
  std::int64_t source_version = 0;
  /// Random, so that an author who missed the registry's response can recognise the change.
  std::string id;

  ConfigKey key() const { return {.namespace_ = namespace_, .group = group, .data_id = data_id}; }
  std::chrono::system_clock::time_point time() const {
    return std::chrono::system_clock::time_point(std::chrono::milliseconds(time_ms));
  }
};
BOOST_DESCRIBE_STRUCT(Change, (),
                      (namespace_, group, data_id, version, action, time_ms, author, comment, source_version, id))

/// Returns the changes of all documents from `from` to `to` inclusive, oldest first; of more than kMaxListedChanges,
/// the newest. A value that is written directly to its key has no Change.
Task<std::vector<Change>> changes_between(std::shared_ptr<etcd::Client> client,
                                          std::chrono::system_clock::time_point from,
                                          std::chrono::system_clock::time_point to);

}  // namespace skerry::config
