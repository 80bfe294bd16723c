// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/launch_view.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/config/yaml.h"

namespace skerry::platform {
namespace {

/// The variables of the platform that hold nothing from a reference that could be a secret.
constexpr auto kPlainVariables = std::to_array<std::string_view>(
    {"HOST", "OTEL_SERVICE_NAME", "PYTHONUNBUFFERED", "SKERRY_DATA", "SKERRY_DATA_NAME", "SKERRY_EDITION",
     "SKERRY_GATEWAY", "SKERRY_KAFKA", "SKERRY_REGISTER_AS", "SKERRY_REGISTER_IN_ETCD", "SKERRY_SERVICE_VERSION",
     "SKERRY_WEIGHT", "SKERRY_ZONE", "SKERRY_HOST_ADDRESS", "SKERRY_LISTEN", "SKERRY_ADMIN",
     "SKERRY_BROKER_IS_UNSHARED"});
constexpr auto kAddressVariables =
    std::to_array<std::string_view>({"OTEL_EXPORTER_OTLP_ENDPOINT", "SKERRY_AMQP", "SKERRY_CONFIG", "SKERRY_DATABASE",
                                     "SKERRY_ETCD", "SKERRY_REDIS", "SKERRY_REGISTRY"});

bool names_a_secret(std::string_view name) {
  const std::string lower = lower_case(name);
  constexpr auto kWords = std::to_array<std::string_view>({"pass", "pw", "secret", "token", "key", "credential", "auth",
                                                           "bearer", "basic", "private", "salt", "dsn", "webhook",
                                                           "cookie", "session", "signature", "headers"});
  return std::ranges::any_of(kWords, [&](std::string_view word) { return lower.contains(word); });
}

// A default or a message after the name may be the secret itself.
bool is_bare_reference(std::string_view text) {
  return text.starts_with("${") && text.find('}') == text.size() - 1 && !text.contains(":-");
}

constexpr std::string_view kSpaces = " \t\r\n";

bool precedes_a_secret(std::string_view word) {
  const bool is_name = word.starts_with('-') ? !word.contains('=') : word.ends_with(':') || word.ends_with('=');
  return is_name && (names_a_secret(word) || word == "-u" || word == "-p");
}

/// Ends an argument or a value where a secret may begin. Only the program knows where that one ends.
std::string until_secret(std::string_view text, bool& follows_secret_name) {
  for (std::size_t start = 0; start < text.size();) {
    const std::size_t end = std::min(text.find_first_of(kSpaces, start), text.size());
    const std::string_view word = text.substr(start, end - start);
    const auto cut = [&](std::size_t kept) { return fmt::format("{}{}", text.substr(0, start + kept), kHiddenValue); };
    if (!word.empty() && std::exchange(follows_secret_name, precedes_a_secret(word)) && !is_bare_reference(word))
      return cut(0);
    if (const Url url(word); word.contains("://") && (Url::unencoded(word).login || url.location.contains('?')))
      return cut(url.scheme.size() + 3);
    // An address without a scheme, as user:password@tcp(host)/name or user/password@host.
    const std::size_t user_end = word.find_first_of(":/");
    const std::size_t at = word.rfind('@');  // tidy: allow(url) these addresses are no URLs
    if (at != std::string_view::npos && user_end < at && !is_bare_reference(word)) {
      const std::size_t equals = word.find('=');
      return cut(std::min(user_end, equals) + 1);
    }
    for (std::size_t sign = word.find_first_of("=:");
         sign + 1 < word.size() && sign != std::string_view::npos && !is_bare_reference(word);
         sign = word.find_first_of("=:", sign + 1)) {
      if (is_bare_reference(word.substr(sign + 1))) break;
      if (names_a_secret(word.substr(0, sign))) return cut(sign + 1);
    }
    start = end + 1;
  }
  return std::string(text);
}

/// Where the shell ends the word at the start of the text. After a substitution, a subshell or a here-document, and
/// after a quote that is not closed, all the rest counts as part of it.
std::size_t shell_word_size(std::string_view text) {
  char quote = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const std::string_view rest = text.substr(at);
    if (quote != 0 && c == quote) {
      quote = 0;
    } else if (quote == '\'') {
      continue;
    } else if (c == '\\') {
      ++at;
    } else if (rest.starts_with("${")) {
      at = text.find_first_of("{}'\"`(\\", at + 2);
      if (at == std::string_view::npos || text[at] != '}') break;
    } else if (c == '`' || rest.starts_with("$(") || rest.starts_with("$'") ||
               (quote == 0 && (c == '(' || rest.starts_with("<<")))) {
      break;
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    } else if (quote == 0 && kSpaces.contains(c)) {
      return at;
    }
  }
  return text.size();
}

/// Hides the secrets of a line for the shell, and keeps the words between them.
std::string shown_shell_line(std::string_view line) {
  std::string shown;
  bool follows_secret_name = false;
  // The value of an option may have several words, as in `--auth Basic c2VjcmV0`.
  bool is_in_value = false;
  while (!line.empty()) {
    const std::string_view word = line.substr(0, std::max<std::size_t>(shell_word_size(line), 1));
    line.remove_prefix(word.size());
    if (kSpaces.contains(word.front())) {
      shown += word.front();
      continue;
    }
    follows_secret_name = follows_secret_name || (is_in_value && !std::string_view("-&|;<>").contains(word.front()));
    is_in_value = follows_secret_name && !is_bare_reference(word);
    std::string part = until_secret(word, follows_secret_name);
    // As in `mysql -u root -pSECRET`. Elsewhere it is more likely an option such as -port.
    if (word.size() > 2 && word.starts_with("-p") && shown.contains(kHiddenValue))
      part = fmt::format("-p{}", kHiddenValue);
    shown += part;
    // Closes the quote in which the secret began.
    const bool ends_quoted = word.ends_with('\'') || word.ends_with('"');
    if (part != word && ends_quoted && std::ranges::count(part, word.back()) % 2 == 1) shown += word.back();
  }
  return shown;
}

std::string shown_value(std::string_view name, std::string_view written) {
  if (is_bare_reference(written)) return std::string(written);
  bool follows_secret_name = false;
  return names_a_secret(name) ? std::string(kHiddenValue) : until_secret(written, follows_secret_name);
}

/// What the layers of the project file say about a service.
struct WrittenService {
  std::map<std::string, std::string> env;
  std::vector<std::string> command;
  bool is_shell_line = false;

  void add(const boost::json::object& entry) {
    for (const auto& member : entry) {
      const boost::json::value& value = member.value();
      if (member.key() == "env" && value.is_object()) add_env(value.get_object());
      if (member.key() == "env" && value.is_array()) add_env(value.get_array());
      if (member.key() != "command" && member.key() != "program") continue;
      is_shell_line = member.key() == "command" && value.is_string();
      if (value.is_string()) command = {std::string(value.get_string())};
      if (value.is_array()) command = from_json<std::vector<std::string>>(value).value_or(std::vector<std::string>());
    }
  }

  void add_env(const boost::json::array& assignments) {
    for (const boost::json::value& assignment : assignments) {
      const std::string_view text = assignment.is_string() ? std::string_view(assignment.get_string()) : "";
      const std::size_t sign = text.find('=');
      if (sign != std::string_view::npos) env[std::string(text.substr(0, sign))] = text.substr(sign + 1);
    }
  }

  void add_env(const boost::json::object& variables) {
    for (const auto& variable : variables) {
      const std::string name(variable.key());
      env.erase(name);
      if (variable.value().is_string()) env[name] = std::string(variable.value().get_string());
    }
  }
};

WrittenService written_service(const ProjectSource& source, const std::string& name) {
  WrittenService written;
  for (const ProjectLayer& layer : source.layers) {
    const boost::json::value parsed = config::parse_yaml_as_strings(layer.text).value_or(nullptr);
    const boost::json::value* services = parsed.is_object() ? parsed.get_object().if_contains("services") : nullptr;
    if (services == nullptr || !services->is_array()) continue;
    for (const boost::json::value& entry : services->get_array()) {
      const boost::json::value* own = entry.is_object() ? entry.get_object().if_contains("name") : nullptr;
      if (own != nullptr && *own == name.c_str()) written.add(entry.get_object());
    }
  }
  return written;
}

}  // namespace

bool may_hold_secret(std::string_view name, std::string_view value) { return shown_value(name, value) != value; }

std::set<std::string> secret_values_in(const Environment& environment) {
  constexpr std::size_t kMinSecretBytes = 6;
  std::set<std::string> values;
  for (const auto& [name, value] : environment) {
    if (names_a_secret(name) && !value.starts_with('/')) values.insert(value);
    for (const std::string_view password : Url(value).passwords()) values.emplace(trim(password, " '"));
  }
  std::erase_if(values, [](const std::string& value) { return value.size() < kMinSecretBytes; });
  return values;
}

LaunchView launch_view(const LaunchPlan& plan, const ProjectSource& source, const Environment& inherited) {
  const ProcessOptions& process = plan.instance.program;
  const WrittenService written = written_service(source, plan.entry.name);
  LaunchView view{.program = process.program, .working_directory = process.working_directory};
  bool follows_secret_name = false;
  for (const std::string& word : written.command) {
    view.command.push_back(written.is_shell_line ? shown_shell_line(word) : until_secret(word, follows_secret_name));
  }
  const Environment& released = plan.instance.released_variables;
  for (const auto& [name, value] : released) view.environment.push_back({name, shown_value(name, value), "release"});
  for (const auto& [name, value] : process.environment) {
    if (released.contains(name)) continue;
    ShownVariable variable{name, std::string(kHiddenValue), plan.entry.env.contains(name) ? "env_file" : "platform"};
    if (const auto own = written.env.find(name); own != written.env.end()) {
      variable = {name, shown_value(name, own->second), "project"};
    } else if (variable.source == "platform" &&
               std::ranges::count(kPlainVariables, name) + std::ranges::count(kAddressVariables, name) > 0) {
      // Without a scheme, an address may be a list of settings, with a password among them.
      if (value.contains("://") || std::ranges::count(kPlainVariables, name) > 0)
        variable.value = shown_value("", value);
    }
    view.environment.push_back(std::move(variable));
  }
  for (const auto& entry : inherited) {
    if (released.contains(entry.first)) continue;
    if (process.environment.contains(entry.first) || std::ranges::count(process.withheld, entry.first) > 0) continue;
    view.environment.push_back({entry.first, std::string(kHiddenValue), "inherited"});
  }
  return view;
}

}  // namespace skerry::platform
