// SPDX-License-Identifier: Apache-2.0
//
// What the client must know about a command to route it, to repeat it and to share a connection. An unknown command
// counts as a write whose first argument is its key; a cluster corrects a wrong guess with a redirection.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "skerry/redis/command.h"
#include "skerry/redis/reply.h"

namespace skerry::redis::internal {

inline constexpr std::size_t kSlotCount = 16'384;
/// Stands for a blocking command's timeout of 0.
inline constexpr std::chrono::milliseconds kBlocksForever = std::chrono::years(10);

/// The cluster slot of a key, or of its {hash tag}.
std::uint16_t slot_of(std::string_view key);

/// The command that puts back what a blocking pop has taken. Nullopt for any other command, or if it took nothing.
std::optional<Command> undo_pop(const Command& command, const Reply& reply);

class CommandTraits {
 public:
  explicit CommandTraits(std::string_view name);

  bool is_read_only() const { return read_only_; }
  /// Whether it is a blocking command whose reply has the only copy of what it takes.
  bool pops() const { return pops_; }
  /// Whether the command would change the connection for the other tasks that share it.
  bool changes_connection(const Command& command) const;
  /// Returns slot 0 for a command without a key.
  std::uint16_t slot(const Command& command) const;
  /// How long the server may hold back the reply; nullopt if the command does not block.
  std::optional<std::chrono::milliseconds> block_time(const Command& command) const;

 private:
  enum class Kind : std::uint8_t {
    kPlain,
    kStateful,
    kClient,
    kScript,
    kSecondsLast,
    kSecondsFirst,
    kMillisLast,
    kStreamRead
  };

  Kind kind_ = Kind::kPlain;
  bool read_only_ = false;
  bool pops_ = false;
  /// 0 if there is no key.
  std::uint8_t key_index_ = 1;
};

}  // namespace skerry::redis::internal
