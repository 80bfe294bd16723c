// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/unreadable.h"

#include "skerry/base/utf8.h"

namespace skerry::sql::internal {
namespace {

// Stands before and after the problem. No valid text contains it, because it is not UTF-8.
constexpr std::string_view kUnreadableMark = "\xFFskerry:unreadable\xFF";

}  // namespace

Value unless_unreadable(const char* problem, Value value) {
  if (problem == nullptr) return value;
  return fmt::format("{0}{1}{0}", kUnreadableMark, problem);
}

Result<> check_readable(std::span<const Value> arguments) {
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto* text = std::get_if<std::string>(&arguments[i]);
    const std::size_t mark = text != nullptr ? text->find(kUnreadableMark) : std::string::npos;
    if (mark == std::string::npos) continue;
    const std::string_view rest = std::string_view(*text).substr(mark + kUnreadableMark.size());
    return fail(
        Error::internal("argument {} has {}", i + 1, rest.substr(0, rest.find(kUnreadableMark))).as_server_fault());
  }
  return {};
}

Result<> check_utf8(std::span<const Value> arguments) {
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto* text = std::get_if<std::string>(&arguments[i]);
    if (text == nullptr || is_utf8(*text)) continue;
    return fail(Error::invalid_argument("argument {} is not valid UTF-8; convert the text, or use sql::Blob", i + 1)
                    .with_private_message());
  }
  return {};
}

}  // namespace skerry::sql::internal
