// SPDX-License-Identifier: Apache-2.0
//
// Finds the references in values of the project file, and gives each a key in the project's Secret.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "platform/deploy/plan.h"

namespace skerry::platform::deploy {

inline constexpr std::string_view kVariableCharacters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

/// The only default that the shell is meant to run.
inline constexpr const char* kRandomToken = ":-$(openssl rand -hex 16)";

/// A reference in a value of the project file.
struct SecretReference {
  std::size_t begin = 0;
  std::size_t end = 0;
  /// One of the two is set.
  std::string variable = {};
  std::string file = {};
  /// ":-default" or ":?message", which a shell reads in the same way.
  std::string fallback = {};
};

/// The first ${NAME}, ${NAME:-default}, ${NAME:?message} or ${file:PATH} at or after `from`.
std::optional<SecretReference> find_reference(std::string_view text, std::size_t from = 0);

/// The Secret's key for a reference. Notes that the Secret needs it.
std::string secret_key(Plan& plan, const SecretReference& reference);

/// How to create the Secrets that the manifests need. Empty if there are none.
std::string secret_instructions(const Plan& plan);

/// The entries of a mapping of scalars, or of a list of NAME=value. A name without a value refers to its variable.
std::map<std::string, std::string> pairs_of(const json::value& written);

/// The Kafka client properties as written. A value of the form file:PATH becomes ${file:PATH}, as does every path.
std::map<std::string, std::string> kafka_properties(const Plan& plan);

struct KafkaSecurity {
  bool tls = false;
  /// In capitals; empty without SASL.
  std::string mechanism = {};
};

/// What the properties ask for, for the clients of KEDA and Knative.
KafkaSecurity kafka_security(const Plan& plan);

/// `written`, or ${file:PATH} if it has the form file:PATH.
std::string as_reference(const std::string& written);

}  // namespace skerry::platform::deploy
