// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/properties.h"

#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>
#include <utility>

#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/kafka/internal/properties_file.h"

namespace skerry::kafka {
namespace {

constexpr std::string_view kKeyCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
// Inside quotes, a backslash and kEscapeLetters[i] stand for kEscaped[i].
constexpr std::string_view kEscapeLetters = "nr\"\\";
constexpr std::string_view kEscaped = "\n\r\"\\";
constexpr std::string_view kPropertyBlanks = " \t\r";

bool is_quoted(std::string_view value) { return value.size() >= 2 && value.front() == '"' && value.back() == '"'; }

std::string unquote(std::string_view value) {
  if (!is_quoted(value)) return std::string(value);
  std::string plain;
  for (std::size_t i = 1; i + 1 < value.size(); ++i) {
    const bool is_escape = value[i] == '\\' && i + 2 < value.size() && kEscapeLetters.contains(value[i + 1]);
    plain += is_escape ? kEscaped[kEscapeLetters.find(value[++i])] : value[i];
  }
  return plain;
}

std::string quote_if_needed(std::string_view value) {
  if (value == trim(value, kPropertyBlanks) && !is_quoted(value) && !value.contains('\n') && !value.contains('\r'))
    return std::string(value);
  std::string text = "\"";
  for (const char character : value) {
    const std::size_t escape = kEscaped.find(character);
    if (escape != std::string_view::npos) text += '\\';
    text += escape == std::string_view::npos ? character : kEscapeLetters[escape];
  }
  return text + '"';
}

bool is_property_key(std::string_view key) { return key.find_first_not_of(kKeyCharacters) == std::string_view::npos; }

// With blanks, the mistaken line "alice c2VjcmV0==" would define a user whose password is "=".
bool is_user_name(std::string_view name) {
  return std::ranges::all_of(name, [](unsigned char c) { return c > ' ' && c != '\x7f'; });
}

std::optional<std::pair<std::string, std::string_view>> split_assignment(
    std::string_view text, bool (*is_key)(std::string_view) = is_property_key) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos) return std::nullopt;
  const std::string_view key = trim(text.substr(0, equals), kPropertyBlanks);
  if (key.empty() || !is_key(key)) return std::nullopt;
  return std::pair(std::string(key), text.substr(equals + 1));
}

Result<Properties> parse_assignments(std::string_view text, bool (*is_key)(std::string_view),
                                     std::string_view expected) {
  const Result<std::string> decoded = decode_saved_text(text);
  if (!decoded) return fail(decoded.error());
  text = *decoded;
  Properties properties;
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view whole_line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(whole_line.size() + 1, text.size()));
    const std::string_view line = trim(whole_line, kPropertyBlanks);
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    const auto assignment = split_assignment(line, is_key);
    if (!assignment) {
      return fail(Error::invalid_argument("line {}: expected {}", number, expected));
    }
    properties[assignment->first] = unquote(trim(assignment->second, kPropertyBlanks));
  }
  return properties;
}

std::string variable(const PropertySources& sources, const char* name) {
  if (sources.environment) return sources.environment(name).value_or("");
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): the library never changes the environment
  return value == nullptr ? "" : value;
}

Result<Properties> read_properties(const std::string& path) {
  if (path.empty()) return Properties();
  const Result<std::string> text = read_file(path, kMaxPropertiesFileBytes);
  if (text) return parse_properties(*text);
  if (text.error().code() == Code::kResourceExhausted) {
    return fail(Error::invalid_argument("the file is larger than {} bytes", kMaxPropertiesFileBytes));
  }
  // The callers name the path.
  return fail(Error::invalid_argument("cannot read the file{}", text.error().message().substr(path.size())));
}

Properties credentials_in(Properties properties) {
  std::erase_if(properties,
                [](const auto& one) { return !one.first.starts_with("sasl.") && !one.first.starts_with("ssl."); });
  return properties;
}

/// The files that have supplied credentials in this process, by the credentials that they supplied.
class CredentialOrigins {
 public:
  struct Origin {
    std::string path;
    Properties loaded;
    Properties latest;
  };

  static CredentialOrigins& instance() {
    static CredentialOrigins origins;
    return origins;
  }
  void note(const Origin& origin) {
    const std::lock_guard lock(mutex_);
    if (!origin.loaded.empty()) origins_[origin.loaded] = origin;
  }
  /// Returns the file that has supplied most of the properties.
  std::optional<Origin> find(const Properties& properties) const {
    const std::lock_guard lock(mutex_);
    std::optional<Origin> best;
    for (const auto& [loaded, origin] : origins_) {
      if (std::ranges::includes(properties, loaded) && (!best || loaded.size() > best->loaded.size())) best = origin;
    }
    return best;
  }

 private:
  mutable std::mutex mutex_;
  std::map<Properties, Origin> origins_;
};

}  // namespace

bool internal::has_credentials_from_file(const Properties& properties) {
  return CredentialOrigins::instance().find(properties).has_value();
}

Result<> internal::update_credentials(Properties& properties) {
  auto origin = CredentialOrigins::instance().find(properties);
  if (!origin) return {};
  Result<Properties> read = read_properties(origin->path);
  for (const auto& [name, value] : origin->loaded) {
    if (read && !read->contains(name)) read = fail(Error::invalid_argument("{} is missing", name));
    properties.erase(name);
  }
  if (read) {
    origin->latest = credentials_in(*read);
    CredentialOrigins::instance().note(*origin);
  }
  properties.merge(origin->latest);
  if (!read) return fail(std::move(read).error().annotate(origin->path));
  return {};
}

Result<Properties> parse_properties(std::string_view text) {
  return parse_assignments(text, is_property_key, "KEY=VALUE, such as security.protocol=SSL");
}

Result<Properties> internal::parse_passwords(std::string_view text) {
  return parse_assignments(text, is_user_name, "a name without spaces, then = and the password");
}

std::string format_properties(const Properties& properties) {
  std::string text;
  for (const auto& [key, value] : properties) text += fmt::format("{}={}\n", key, quote_if_needed(value));
  return text;
}

Result<Properties> load_properties(const PropertySources& sources) {
  const std::string path = sources.file.empty() ? variable(sources, kConfigVariable) : sources.file;
  Result<Properties> from_file = read_properties(path);
  if (!from_file) {
    const char* origin = sources.file.empty() ? kConfigVariable : "--kafka-config";
    return fail(std::move(from_file).error().annotate(fmt::format("{} {}", origin, path)));
  }
  Result<Properties> properties = parse_properties(variable(sources, kPropertiesVariable));
  if (!properties) return fail(std::move(properties).error().annotate(kPropertiesVariable));
  Properties credentials = credentials_in(*from_file);
  for (const auto& [name, value] : *properties) credentials.erase(name);
  properties->merge(*from_file);
  for (const std::string& text : sources.assignments) {
    const auto assignment = split_assignment(text);
    if (!assignment) {
      return fail(Error::invalid_argument("--kafka-property: expected KEY=VALUE, such as security.protocol=SSL"));
    }
    (*properties)[assignment->first] = assignment->second;
    credentials.erase(assignment->first);
  }
  // A pipe can be read only once.
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return properties;
  CredentialOrigins::instance().note(
      {.path = std::filesystem::absolute(path, ignored), .loaded = credentials, .latest = credentials});
  return properties;
}

}  // namespace skerry::kafka
