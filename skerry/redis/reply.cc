// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/reply.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/value_panic.h"

namespace skerry::redis {
namespace {

struct KnownError {
  std::string_view start;
  Code code;
  std::string_view advice = {};
};

// The first match counts.
constexpr KnownError kKnownErrors[] = {
    {"NOAUTH", Code::kUnauthenticated, "set a password in the URL or the options"},
    {"WRONGPASS", Code::kUnauthenticated, "check the user and the password"},
    {"ERR invalid password", Code::kUnauthenticated},
    {"ERR AUTH", Code::kUnauthenticated},
    {"NOPERM", Code::kPermissionDenied, "check the user's ACL rules"},
    {"DENIED", Code::kPermissionDenied},
    {"OOM", Code::kResourceExhausted, "raise maxmemory or set maxmemory-policy"},
    {"ERR max number of clients", Code::kResourceExhausted, "raise maxclients"},
    {"MOVED", Code::kUnavailable, "a cluster needs a redis+cluster:// URL"},
    {"CROSSSLOT", Code::kInvalidArgument, "give the keys the same {hash tag}"},
    {"ASK ", Code::kUnavailable},
    {"BUSY ", Code::kUnavailable},
    {"CLUSTERDOWN", Code::kUnavailable},
    {"LOADING", Code::kUnavailable},
    {"MASTERDOWN", Code::kUnavailable},
    {"MISCONF", Code::kUnavailable},
    {"NOREPLICAS", Code::kUnavailable},
    {"READONLY", Code::kUnavailable},
    {"TRYAGAIN", Code::kUnavailable},
    {"UNBLOCKED", Code::kUnavailable},
    {"BUSYGROUP", Code::kAlreadyExists},
    {"BUSYKEY", Code::kAlreadyExists},
    {"NOGROUP", Code::kNotFound},
    {"NOSCRIPT", Code::kNotFound},
    {"WRONGTYPE", Code::kFailedPrecondition},
    {"EXECABORT", Code::kAborted},
    {"ERR unknown command", Code::kUnimplemented},
    {"ERR", Code::kInvalidArgument},
    {"", Code::kUnknown},
};

std::optional<std::int64_t> whole_number(std::string_view text) {
  if (!text.contains("e+")) return parse_number<std::int64_t>(text);
  // Redis writes a large score with an exponent.
  const std::optional<double> value = parse_number<double>(text);
  if (!value || std::abs(*value) >= 0x1p63 || std::trunc(*value) != *value) return std::nullopt;
  return static_cast<std::int64_t>(*value);
}

// The value is not quoted, because it may be secret.
Error unexpected_reply(const Reply& reply, std::string_view expected) {
  if (reply.is_error()) return reply.error();
  if (reply.is_null()) return Error::not_found("the Redis reply is null, not {}", expected).with_private_message();
  return Error::failed_precondition("the Redis reply is not {}; read it with text()", expected).as_server_fault();
}

// A missing value counts as 0, as it does for INCR.
template <class T>
T number_or_panic(const Reply& reply, const Result<T>& number) {
  if (number || reply.is_null()) return number.value_or(0);
  throw skerry::internal::ValuePanic(number.error().message());  // tidy: allow(throw) a panic that data can cause
}

bool holds_pairs(const Reply& reply) { return reply.type() != Reply::Type::kMap && reply[0].elements().size() == 2; }

}  // namespace

Result<std::int64_t> Reply::to_integer() const {
  if (const std::optional<std::int64_t> value = whole_number(text_); value && !is_error()) return *value;
  return fail(unexpected_reply(*this, "an integer"));
}

Result<double> Reply::to_real() const {
  if (const std::optional<double> value = parse_number<double>(text_); value && !is_error()) return *value;
  return fail(unexpected_reply(*this, "a number"));
}

std::int64_t Reply::integer() const { return number_or_panic(*this, to_integer()); }

double Reply::real() const { return number_or_panic(*this, to_real()); }

const Reply& Reply::operator[](std::size_t index) const {
  static const Reply kNull;
  return index < elements_.size() ? elements_[index] : kNull;
}

std::vector<std::pair<Reply, Reply>> Reply::pairs() const {
  std::vector<std::pair<Reply, Reply>> found;
  if (holds_pairs(*this)) {
    for (const Reply& pair : elements_) found.emplace_back(pair[0], pair[1]);
  } else {
    for (std::size_t i = 0; i < elements_.size(); i += 2) found.emplace_back(elements_[i], (*this)[i + 1]);
  }
  return found;
}

const Reply& Reply::field(std::string_view key) const {
  std::size_t index = 0;
  if (holds_pairs(*this)) {
    while (index < elements_.size() && elements_[index][0].text_ != key) ++index;
    return (*this)[index][1];
  }
  while (index < elements_.size() && elements_[index].text_ != key) index += 2;
  return (*this)[index + 1];
}

std::string_view Reply::error_prefix() const {
  return is_error() ? std::string_view(text_).substr(0, text_.find(' ')) : std::string_view();
}

Error Reply::error() const {
  const KnownError* known = kKnownErrors;
  while (!text_.starts_with(known->start)) ++known;
  // The server quotes the arguments of an unknown command, which may be secret.
  std::string message = "Redis: " + text_.substr(0, text_.find(", with args beginning"));
  if (!known->advice.empty()) message += fmt::format(" ({})", known->advice);
  Error error = Error(known->code, std::move(message)).with_detail("redis_error", std::string(error_prefix()));
  return std::move(error).as_server_fault();
}

bool Reply::operator==(const Reply& other) const = default;

}  // namespace skerry::redis
