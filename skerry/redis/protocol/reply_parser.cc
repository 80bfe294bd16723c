// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/protocol/reply_parser.h"

#include <algorithm>

#include "skerry/base/internal/number.h"

namespace skerry::redis::internal {
namespace {

// A verbatim string starts with its format, such as "txt:".
constexpr std::size_t kVerbatimPrefixBytes = 4;
// What is kept of an error that exceeds kMaxReplyLineBytes.
constexpr std::size_t kLongErrorBytes = 1024;

}  // namespace

Result<Reply*> ReplyParser::parse(std::string_view& input) {
  for (;;) {
    switch (string_marker_ != 0 ? read_string(input) : read_line(input)) {
      case Step::kValueComplete:
        if (advance()) return &root_;
        break;
      case Step::kContinue:
        break;
      case Step::kNeedsInput:
        return nullptr;
      case Step::kMalformed:
        return fail(Error::internal("the reply is not valid RESP; check that a Redis server listens on this port"));
      case Step::kTooLarge:
        return fail(Error::resource_exhausted("a reply exceeds max_reply_bytes ({})", max_bytes_));
    }
  }
}

ReplyParser::Step ReplyParser::read_line(std::string_view& input) {
  if (skips_line_) return skip_line(input);
  const std::size_t end = input.substr(0, kMaxReplyLineBytes).find('\n');
  if (end == std::string_view::npos)
    return input.size() < kMaxReplyLineBytes ? Step::kNeedsInput : begin_long_error(input);
  if (end < 2 || input[end - 1] != '\r') return Step::kMalformed;
  const char marker = input.front();
  const std::string_view line = input.substr(1, end - 2);
  input.remove_prefix(end + 1);

  Reply& reply = *current_;
  reply.type_ = Reply::Type::kNull;
  reply.text_.clear();
  reply.elements_.clear();
  switch (marker) {
    case '$':
    case '=':
    case '!':
      return begin_string(marker, line);
    case '*':
    case '~':
    case '%':
    case '>':
    case '|':
      return begin_aggregate(marker, line);
    case '+':
    case '(':
    case '-':
    case ',':
      reply.type_ = marker == '-' ? Reply::Type::kError : marker == ',' ? Reply::Type::kDouble : Reply::Type::kString;
      reply.text_.append(line);
      return charge(line.size()) ? Step::kValueComplete : Step::kTooLarge;
    case ':': {
      const std::string_view digits = line.substr(line.starts_with('+') ? 1 : 0);
      if (!parse_number<std::int64_t>(digits)) return Step::kMalformed;
      reply.type_ = Reply::Type::kInteger;
      reply.text_.append(digits);
      return charge(digits.size()) ? Step::kValueComplete : Step::kTooLarge;
    }
    case '#':
      reply.type_ = Reply::Type::kBoolean;
      reply.text_.push_back(line == "t" ? '1' : '0');
      return line == "t" || line == "f" ? Step::kValueComplete : Step::kMalformed;
    case '_':
      return line.empty() ? Step::kValueComplete : Step::kMalformed;
    default:
      return Step::kMalformed;
  }
}

// The server quotes keys and arguments of any length in its errors.
ReplyParser::Step ReplyParser::begin_long_error(std::string_view& input) {
  if (!input.starts_with('-')) return Step::kMalformed;
  if (!charge(kLongErrorBytes)) return Step::kTooLarge;
  current_->type_ = Reply::Type::kError;
  current_->text_ = input.substr(1, kLongErrorBytes);
  current_->elements_.clear();
  return skip_line(input);
}

ReplyParser::Step ReplyParser::skip_line(std::string_view& input) {
  const std::size_t end = input.find('\n');
  skips_line_ = end == std::string_view::npos;
  input.remove_prefix(skips_line_ ? input.size() : end + 1);
  return skips_line_ ? Step::kNeedsInput : Step::kValueComplete;
}

ReplyParser::Step ReplyParser::begin_string(char marker, std::string_view length) {
  const auto size = parse_number<std::size_t>(length);
  if (!size) return marker == '$' && length == "-1" ? Step::kValueComplete : Step::kMalformed;
  if (!charge(*size)) return Step::kTooLarge;
  current_->type_ = marker == '!' ? Reply::Type::kError : Reply::Type::kString;
  current_->text_.reserve(*size);
  string_marker_ = marker;
  string_size_ = *size;
  return Step::kContinue;
}

ReplyParser::Step ReplyParser::read_string(std::string_view& input) {
  std::string& text = current_->text_;
  const std::string_view part = input.substr(0, string_size_ - text.size());
  text.append(part);
  input.remove_prefix(part.size());
  if (input.size() < 2) return Step::kNeedsInput;
  if (!input.starts_with("\r\n")) return Step::kMalformed;
  input.remove_prefix(2);
  if (std::exchange(string_marker_, 0) == '=') text.erase(0, kVerbatimPrefixBytes);
  return Step::kValueComplete;
}

ReplyParser::Step ReplyParser::begin_aggregate(char marker, std::string_view length) {
  const auto count = parse_number<std::uint32_t>(length);
  if (!count) return marker == '*' && length == "-1" ? Step::kValueComplete : Step::kMalformed;
  if (open_.size() == kMaxReplyDepth) return Step::kMalformed;
  const bool is_attribute = marker == '|';
  const std::size_t size = std::size_t{*count} * (marker == '%' || is_attribute ? 2 : 1);
  if (!charge(size, sizeof(Reply))) return Step::kTooLarge;
  current_->type_ = marker == '*'   ? Reply::Type::kArray
                    : marker == '~' ? Reply::Type::kSet
                    : marker == '>' ? Reply::Type::kPush
                                    : Reply::Type::kMap;
  if (size == 0) return is_attribute ? Step::kContinue : Step::kValueComplete;
  open_.push_back({current_, size, is_attribute});
  current_->elements_.reserve(size);
  current_ = &current_->elements_.emplace_back();
  return Step::kContinue;
}

bool ReplyParser::advance() {
  while (!open_.empty()) {
    const Aggregate parent = open_.back();
    if (parent.reply->elements_.size() < parent.size) {
      current_ = &parent.reply->elements_.emplace_back();
      return false;
    }
    open_.pop_back();
    current_ = parent.reply;
    // The value that the attribute describes overwrites it.
    if (parent.is_attribute) return false;
  }
  used_bytes_ = 0;
  return true;
}

bool ReplyParser::charge(std::size_t count, std::size_t bytes_each) {
  if (count > (max_bytes_ - used_bytes_) / bytes_each) return false;
  used_bytes_ += count * bytes_each;
  return true;
}

}  // namespace skerry::redis::internal
