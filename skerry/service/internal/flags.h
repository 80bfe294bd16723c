// SPDX-License-Identifier: Apache-2.0
//
// Flags reads a service's own command-line flags from the arguments that are not among the standard options.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/process/options.h"

namespace skerry::internal {

/// True for a flag of skerry/service/service_options.h.
bool is_standard_option(std::string_view flag);

struct Flag {
  std::string name;
  std::string help;
  /// The environment variable that applies if the flag is absent; may be empty.
  std::string variable;
};

class Flags {
 public:
  Flags() = default;
  Flags(std::vector<std::string> arguments, ReadEnvironment environment);

  // Each declares a flag and returns its value, or `usual` if it is absent or invalid.
  std::string text(const Flag& flag, const std::string& usual);
  std::optional<std::string> optional_text(const Flag& flag) { return take(flag, "TEXT", ""); }
  bool boolean(const Flag& flag, bool usual);
  std::int64_t integer(const Flag& flag, std::int64_t usual, std::int64_t min, std::int64_t max);
  double number(const Flag& flag, double usual);
  std::chrono::milliseconds duration(const Flag& flag, std::chrono::milliseconds usual);

  bool is_declared(const std::string& name) const { return declared_.contains(name); }
  /// The section for --help; empty without flags.
  std::string help() const;
  /// Fails with the first invalid declaration or value, or with the arguments that no flag has taken.
  Result<> check() const;

 private:
  /// An empty `kind` declares a flag that needs no value.
  std::optional<std::string> take(const Flag& flag, std::string_view kind, std::string_view usual);
  void refuse(Error error);
  void refuse_value(const Flag& flag, std::string_view expected, std::string_view value);

  std::vector<std::string> arguments_;
  ReadEnvironment environment_;
  std::set<std::string> declared_;
  std::string help_;
  std::optional<Error> refusal_;
};

}  // namespace skerry::internal
