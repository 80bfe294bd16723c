// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/literal_secrets.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "platform/deploy/secret_references.h"
#include "skerry/base/json.h"

namespace skerry::platform::deploy {
namespace {

// One rule for variables, keys of the file and parameters of URLs.
bool is_name_of_secret(const std::string& name) {
  static const RE2 ending(
      R"((?i)(password|passwd|passphrase|secret|token|credentials|authorization|password_hash|[_.-]keys?|)"
      R"((?-i:[a-z]Key)|)"
      R"((api|access|secret|private|signing|hmac|routing)key|(^|[_.-])(pass|pwd?|salt|pepper|dsn|webhook(_url)?))$)");
  static const RE2 ordinary("partition_key|(max|min)_.*(keys|per_key)");
  return RE2::PartialMatch(name, ending) && !RE2::FullMatch(name, ordinary);
}

bool has_secret_parameter(const std::string& text) {
  static const RE2 parameter(R"([?&]([\w.-]+)=[^$&/\s])");
  static const RE2 short_name("(?i)key|sig|signature");
  re2::StringPiece rest(text);
  for (std::string name; RE2::FindAndConsume(&rest, parameter, &name);) {
    if (is_name_of_secret(name) || RE2::FullMatch(name, short_name)) return true;
  }
  return false;
}

// The options such as "--password VALUE" in a command or one of its words. A value that a shell supplies is left out.
std::vector<std::pair<std::string, std::string>> secret_options_in(const json::value& command) {
  static const RE2 option(R"((?:^|[\s"'])--?([\w.-]+)(?:=|[\s\\]+)["']?([^\s\\"'`$|&;<>-][^\s"';]*))");
  std::string line;
  for (const json::value& word : command.is_array() ? command.get_array() : json::array(1, command)) {
    const std::string text = word.is_string() ? std::string(word.get_string()) : json_text(word);
    line.append(text.empty() ? "''" : text) += ' ';
  }
  std::vector<std::pair<std::string, std::string>> options;
  re2::StringPiece rest(line);
  for (std::string name, value; RE2::FindAndConsume(&rest, option, &name, &value);) {
    if (is_name_of_secret(name) && !name.starts_with("no-")) options.emplace_back(name, value);
  }
  return options;
}

// `name` is the last key of `place`.
Result<> refuse_secrets_in(const Plan& plan, const json::value& value, const std::string& place,
                           const std::string& name) {
  if (std::ranges::count(plan.options.not_secret, name) > 0) return {};
  Result<> checked;
  if (name == "env") {
    for (const auto& [variable, text] : pairs_of(value)) {
      if (checked && variable != name)
        checked = refuse_secrets_in(plan, json::value(text), fmt::format("{}.{}", place, variable), variable);
    }
  } else if (value.is_object()) {
    for (const auto& member : value.get_object()) {
      const std::string key = member.key();
      if (checked) checked = refuse_secrets_in(plan, member.value(), fmt::format("{}.{}", place, key), key);
    }
  } else if (value.is_array()) {
    for (std::size_t i = 0; checked && i < value.get_array().size(); ++i)
      checked = refuse_secrets_in(plan, value.get_array()[i], fmt::format("{}[{}]", place, i), name);
  } else if (value.is_number()) {
    checked = refuse_secrets_in(plan, json::value(json_text(value)), place, name);
  } else if (value.is_string() && is_literal_secret(name, value.get_string())) {
    // The manifests refer to a file of the project through the Secret.
    if (std::error_code ignored; std::filesystem::is_regular_file(plan.folder / value.get_string().c_str(), ignored))
      return {};
    return fail(Error::invalid_argument(
        "{} looks like a secret, which the manifests would show; write ${{NAME}} or ${{file:PATH}} instead, or pass "
        "--not-secret {}",
        place, name));
  }
  if (name == "command") {
    for (const auto& [option, text] : secret_options_in(value)) {
      if (checked) checked = refuse_secrets_in(plan, json::value(text), fmt::format("{}: --{}", place, option), option);
    }
  }
  return checked;
}

}  // namespace

bool is_literal_secret(std::string_view name, std::string_view written) {
  // A private key, a JWT, a Slack webhook, and the tokens of AWS, GitHub, GitLab, Google, Slack and Stripe.
  static const RE2 secret_form(R"(PRIVATE KEY-----|\beyJ[\w-]+\.eyJ[\w-]+\.|hooks\.slack\.com/services/\w|)"
                               R"(\b(AKIA|gh[opsu]_|github_pat_|glpat-|AIza|xox[abp]-|[rs]k_live_|whsec_)[\w-]{16})");
  static const RE2 no_secret(R"((?i)|true|false|none|file:.*|/.*)");
  static const RE2 inner_secret(
      R"((?i)://[^/@:\s]*:[^/@\s$][^/@\s]*@|(password|secret|token|api[_-]?key|authorization)=[^$&;,\s])");
  std::string text(written);
  for (auto found = find_reference(text); found; found = find_reference(text, found->begin + 1))
    text.replace(found->begin, found->end - found->begin, "$");
  if (RE2::PartialMatch(text, inner_secret) || RE2::PartialMatch(text, secret_form) || has_secret_parameter(text))
    return true;
  if (name == "SKERRY_ETCD_USER") return RE2::PartialMatch(text, "^[^$]*:[^$]") && !text.starts_with("file:");
  return is_name_of_secret(std::string(name)) && !find_reference(written) && !RE2::FullMatch(text, no_secret);
}

Result<> check_no_literal_secrets(const Plan& plan) {
  for (const char* section : {"platform", "gateway", "services", "telemetry", "triggers", "kubernetes"}) {
    // With another collector, no pod gets this section.
    if (std::string_view(section) == "telemetry" && !plan.text_at("/platform/otlp").empty()) continue;
    Result<> checked = refuse_secrets_in(plan, plan.at(fmt::format("/{}", section)), section, section);
    if (!checked) return checked;
  }
  return refuse_secrets_in(plan, json::array(plan.options.env.begin(), plan.options.env.end()), "--env", "env");
}

}  // namespace skerry::platform::deploy
