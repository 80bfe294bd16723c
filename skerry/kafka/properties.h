// SPDX-License-Identifier: Apache-2.0
//
// Kafka client properties (TLS, SASL, tuning) from a file, the environment and the command line. The names are
// librdkafka's. The CMake target skerry::kafka_properties does not link librdkafka.
//
//   Result<kafka::Properties> properties = kafka::load_properties({.file = "client.properties"});
//
// The text format is one KEY=VALUE per line. Blank lines and lines that start with # or ! are ignored, and so is white
// space around keys and values. A value is taken literally unless it is enclosed in double quotes; inside quotes, \n,
// \r, \" and \\ are escapes. Error messages never contain a value, which may be a password.
//
// A client checks every second whether the files in ssl.*.location have changed, or the sasl.* and ssl.* properties of
// its file. It logs a warning and keeps its previous credentials until a broker accepts the new ones on a separate
// connection. It then reconnects, which makes a consumer's group rebalance.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::kafka {

using Properties = std::map<std::string, std::string>;

/// The environment variable that names a properties file.
inline constexpr const char* kConfigVariable = "SKERRY_KAFKA_CONFIG";
/// The environment variable that holds properties as text.
inline constexpr const char* kPropertiesVariable = "SKERRY_KAFKA_PROPERTIES";
inline constexpr std::size_t kMaxPropertiesFileBytes = std::size_t{1} << 20;

struct PropertySources {
  /// The value of --kafka-config. Empty: the file that SKERRY_KAFKA_CONFIG names, if any.
  std::string file = {};
  /// The values of --kafka-property, each KEY=VALUE with a literal value.
  std::vector<std::string> assignments = {};
  /// Looks up an environment variable. Empty: the environment of the process.
  std::function<std::optional<std::string>(const std::string&)> environment = {};
};

/// Merges the file, SKERRY_KAFKA_PROPERTIES and the assignments; a later source overrides an earlier one. Blocks while
/// reading the file. INVALID_ARGUMENT, naming the source, for an unreadable file or a malformed line.
Result<Properties> load_properties(const PropertySources& sources = {});

/// Parses the text format, in any encoding that decode_saved_text reads. INVALID_ARGUMENT with the line number.
Result<Properties> parse_properties(std::string_view text);
/// The inverse of parse_properties, for SKERRY_KAFKA_PROPERTIES.
std::string format_properties(const Properties& properties);

}  // namespace skerry::kafka
