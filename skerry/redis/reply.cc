// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/reply.h"

#include "skerry/redis/protocol/number.h"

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

}  // namespace

std::int64_t Reply::integer() const {
  return type_ == Type::kString ? internal::parse_number<std::int64_t>(text_).value_or(0) : integer_;
}

double Reply::real() const { return internal::parse_number<double>(text_).value_or(static_cast<double>(integer_)); }

const Reply& Reply::operator[](std::size_t index) const {
  static const Reply kNull;
  return index < elements_.size() ? elements_[index] : kNull;
}

const Reply& Reply::field(std::string_view key) const {
  std::size_t index = 0;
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
  return Error(known->code, std::move(message)).with_detail("redis_error", std::string(error_prefix()));
}

bool Reply::operator==(const Reply& other) const = default;

}  // namespace skerry::redis
