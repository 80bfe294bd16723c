// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/secret_references.h"

#include <fmt/format.h>

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/config/internal/references.h"

namespace skerry::platform::deploy {
namespace {

using config::internal::kFileReference;

std::string shell_word(std::string_view text) {
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string(R"('\'')") : std::string(1, c);
  return word + "'";
}

// One key serves every reference to a variable, so it has a default only if they agree.
std::string shell_fallback(Plan& plan, const std::string& variable) {
  const std::set<std::string>& all = plan.fallbacks[variable];
  const auto required = std::ranges::find_if(all, [](const std::string& one) { return one.starts_with(":?"); });
  if (required == all.end() && plan.database_keys.contains(variable)) return ":?expected a postgres:// URL";
  if (required == all.end() && all.size() > 1) {
    plan.warnings.insert(variable + " has different defaults, but one key in the Secret; set it, or use two variables");
    return ":?the project file gives it different defaults";
  }
  if (all.empty()) return {};
  const std::string& fallback = required != all.end() ? *required : *all.begin();
  if (fallback == kRandomToken || fallback.find_first_of("$`\"'\\!") == std::string::npos) return fallback;
  return fmt::format("{}$(printf %s {})", fallback.substr(0, 2), shell_word(fallback.substr(2)));
}

}  // namespace

std::optional<SecretReference> find_reference(std::string_view text, std::size_t from) {
  for (std::size_t begin = text.find("${", from); begin != std::string_view::npos; begin = text.find("${", begin + 1)) {
    const std::size_t close = text.find('}', begin);
    if (close == std::string_view::npos) break;
    if (begin > 0 && text[begin - 1] == '$') continue;
    const std::string_view inner = text.substr(begin + 2, close - begin - 2);
    if (inner.starts_with(kFileReference)) {
      return SecretReference{begin, close + 1, {}, std::string(inner.substr(kFileReference.size()))};
    }
    const std::string_view name = inner.substr(0, inner.find_first_not_of(kVariableCharacters));
    const std::string_view rest = inner.substr(name.size());
    if (!name.empty() && (rest.empty() || rest.starts_with(":-") || rest.starts_with(":?"))) {
      return SecretReference{begin, close + 1, std::string(name), {}, std::string(rest)};
    }
  }
  return std::nullopt;
}

std::string secret_key(Plan& plan, const SecretReference& reference) {
  if (reference.file.empty()) {
    if (!reference.fallback.empty()) plan.fallbacks[reference.variable].insert(reference.fallback);
    plan.secret_keys[reference.variable] =
        fmt::format("--from-literal={0}=\"${{{0}{1}}}\"", reference.variable, shell_fallback(plan, reference.variable));
    return reference.variable;
  }
  std::string key = "file_" + reference.file;
  for (char& c : key) c = kVariableCharacters.contains(c) ? c : '_';
  for (;; key += '_') {
    // The shell drops the final line ending, as Skerry does when it reads the file.
    const std::string option = fmt::format("--from-literal={}=\"$(cat {})\"", key, shell_word(reference.file));
    if (plan.secret_keys.try_emplace(key, option).first->second == option) return key;
  }
}

std::string secret_instructions(const Plan& plan) {
  std::string text;
  for (const ServiceEntry& service : plan.project.services) {
    if (service.env_files.empty()) continue;
    text = "The services' env_file needs Secrets. Pipe `skerry deploy ... --env-secrets` into `kubectl apply -f -`.\n";
  }
  if (plan.secret_keys.empty()) return text;
  text += "The manifests need this Secret. Create it in the project's directory:\n";
  text += fmt::format("  kubectl create secret generic {} --namespace {}", plan.options.secret,
                      plan.options.namespace_name);
  for (const auto& [key, option] : plan.secret_keys) text += " \\\n    " + option;
  return text + "\n";
}

std::map<std::string, std::string> pairs_of(const json::value& written) {
  std::map<std::string, std::string> pairs;
  const auto passed_on = [](std::string_view name) { return fmt::format("${{{}}}", name); };
  if (const json::object* mapping = written.if_object()) {
    for (const auto& member : *mapping) {
      const json::string* value = member.value().if_string();
      pairs[member.key()] = value != nullptr ? std::string(std::string_view(*value)) : passed_on(member.key());
    }
  } else if (const json::array* list = written.if_array()) {
    for (const json::value& element : *list) {
      const std::string_view pair = element.is_string() ? std::string_view(element.get_string()) : "";
      const std::string name(pair.substr(0, pair.find('=')));
      if (!name.empty()) pairs[name] = name == pair ? passed_on(name) : std::string(pair.substr(name.size() + 1));
    }
  }
  return pairs;
}

std::string as_reference(const std::string& written) {
  return written.starts_with(kFileReference) ? "${" + written + "}" : written;
}

std::map<std::string, std::string> kafka_properties(const Plan& plan) {
  std::map<std::string, std::string> properties = pairs_of(plan.at("/platform/kafka/properties"));
  for (auto& [name, value] : properties) {
    const bool is_path = name.ends_with(".location") && value != "probe" && !value.starts_with(kFileReference);
    if (is_path && !value.contains("${")) value.insert(0, kFileReference);
    value = as_reference(value);
  }
  return properties;
}

KafkaSecurity kafka_security(const Plan& plan) {
  std::map<std::string, std::string> properties = kafka_properties(plan);
  const auto capitals = [&properties](const char* name) { return upper_case(properties[name]); };
  const std::string protocol = capitals("security.protocol");
  KafkaSecurity security{.tls = protocol.ends_with("SSL")};
  if (!protocol.starts_with("SASL")) return security;
  // librdkafka takes both spellings.
  security.mechanism = capitals(properties.contains("sasl.mechanism") ? "sasl.mechanism" : "sasl.mechanisms");
  return security;
}

}  // namespace skerry::platform::deploy
