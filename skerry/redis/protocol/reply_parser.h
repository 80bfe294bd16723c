// SPDX-License-Identifier: Apache-2.0
//
// An incremental parser for RESP2 and RESP3 replies. It skips attributes, and shortens very long error messages.
#pragma once

#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/redis/reply.h"

namespace skerry::redis::internal {

inline constexpr std::size_t kMaxReplyLineBytes = 32 * 1024;
inline constexpr std::size_t kMaxReplyDepth = 64;

class ReplyParser {
 public:
  /// `max_reply_bytes` limits the memory of one parsed reply.
  explicit ReplyParser(std::size_t max_reply_bytes) : max_bytes_(max_reply_bytes) {}
  ReplyParser(const ReplyParser&) = delete;
  ReplyParser& operator=(const ReplyParser&) = delete;

  /// Consumes input up to the end of the next reply, which the caller may move from until the next call. Returns null
  /// if it needs more input: fewer than kMaxReplyLineBytes are then left, and must be passed again. An error is final.
  Result<Reply*> parse(std::string_view& input);

 private:
  enum class Step : std::uint8_t { kValueComplete, kContinue, kNeedsInput, kMalformed, kTooLarge };
  struct Aggregate {
    Reply* reply;
    std::size_t size;
    bool is_attribute;
  };

  Step read_line(std::string_view& input);
  Step begin_long_error(std::string_view& input);
  Step skip_line(std::string_view& input);
  Step begin_string(char marker, std::string_view length);
  Step read_string(std::string_view& input);
  Step begin_aggregate(char marker, std::string_view length);
  /// Moves to the place of the next value. Returns true if the whole reply is complete.
  bool advance();
  bool charge(std::size_t count, std::size_t bytes_each = 1);

  const std::size_t max_bytes_;
  std::size_t used_bytes_ = 0;
  Reply root_;
  Reply* current_ = &root_;
  std::vector<Aggregate> open_;
  /// The type marker of the string whose bytes come next, or 0.
  char string_marker_ = 0;
  std::size_t string_size_ = 0;
  bool skips_line_ = false;
};

}  // namespace skerry::redis::internal
