// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/project_source.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "platform/settings/fields.h"
#include "platform/settings/overlay.h"
#include "platform/settings/yaml_positions.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/yaml.h"
#include "skerry/process/options.h"

namespace skerry::platform {
namespace {

namespace json = boost::json;

// Scalars stay as they were written, except in a service's `config`, which has numbers and booleans.
Result<json::value> parse_layer(const std::string& text) {
  Result<json::value> strings = config::parse_yaml_as_strings(text);
  json::array* services = strings ? listed_services(*strings) : nullptr;
  if (services == nullptr) return strings;
  Result<json::value> typed = config::parse_yaml(text);
  if (!typed) return typed;
  for (std::size_t i = 0; i < services->size(); ++i) {
    const json::object* entry = listed_services(*typed)->at(i).if_object();
    if (entry != nullptr && entry->contains("config")) (*services)[i].as_object()["config"] = entry->at("config");
  }
  return strings;
}

// The overlay "production" of skerry.yaml is skerry.production.yaml.
std::vector<std::string> layer_paths(const std::filesystem::path& project) {
  std::vector<std::string> paths{project.string()};
  const std::string names = process_variable(kOverlayVariable).value_or("");
  for (std::string_view rest = names; !rest.empty();) {
    const std::string name(trim(take_until(rest, ',')));
    const std::string beside = fmt::format("{}.{}{}", project.stem().string(), name, project.extension().string());
    paths.push_back(name.contains('.') || name.contains('/') ? name : (project.parent_path() / beside).string());
  }
  return paths;
}

// `path` has the keys above the value, without list indexes. `size` adds up the texts.
Result<> supply_variables(json::value& value, const Variables& variables, const std::string& path, std::size_t& size) {
  // A shell expands these, or nobody does.
  const bool is_command = path == "/services/command";
  if (path == "/services/build" || path.starts_with("/services/watch") || (is_command && value.is_string())) return {};
  Result<> outcome;
  if (json::object* mapping = value.if_object()) {
    for (auto& member : *mapping) {
      if (outcome)
        outcome = supply_variables(member.value(), variables,
                                   fmt::format("{}/{}", path, std::string_view(member.key())), size);
    }
  } else if (json::array* list = value.if_array()) {
    for (json::value& element : *list) {
      if (is_command && json_text(element).contains("${PORT}")) continue;
      if (outcome) outcome = supply_variables(element, variables, is_command ? path + "/word" : path, size);
    }
  } else if (value.is_string()) {
    const Result<std::string> text = with_defaults_from(variables, value.get_string());
    if (!text) return fail(text.error());
    size += text->size();
    if (size > config::kMaxYamlBytes)
      return fail(Error::resource_exhausted("with its variables, it is larger than 1 MiB"));
    value = json::string(*text);
  }
  return outcome;
}

Result<> add_env_files(ProjectSource& source, const json::value& project, bool reads_variables) {
  if (!project.is_object() || !project.get_object().contains("env_file")) return {};
  const std::filesystem::path folder = std::filesystem::path(source.files.front()).parent_path();
  const SettingsDocument document(project.at("env_file"));
  const SettingValue key = document.root("env_file", {.folder = folder, .references = References::kExpanded});
  std::vector<EnvFile> files;
  read_setting(key, files);
  for (const EnvFile& file : files) source.files.push_back((folder / file.path).string());
  if (reads_variables && key.is_sound())
    source.variables.merge(key.take(read_env_files(files, folder)).value_or(Variables()));
  if (!key.is_sound()) return fail(Error::invalid_argument("{}", source.located_lines(document.mistakes())));
  return {};
}

Result<json::value> merged_layers(const std::vector<ProjectLayer>& layers) {
  std::optional<json::value> project;
  for (const auto& [file, text] : layers) {
    Result<json::value> layer = parse_layer(text);
    if (!layer) return fail(std::move(layer).error().annotate(file));
    if (!project) {
      project = *std::move(layer);
    } else if (const Result<> merged = merge_overlay(*project, *layer); !merged) {
      return fail(
          Error::invalid_argument("{}", locate_messages(text, {merged.error().message()}).front().in_file(file)));
    }
  }
  return project.value_or(nullptr);
}

// Makes the text from the layers and the variables.
Result<ProjectSource> completed(ProjectSource source, bool reads_variables) {
  Result<json::value> project = merged_layers(source.layers);
  if (!project) return fail(std::move(project));
  source.text = source.layers.size() == 1 ? source.layers.front().text : json_text(*project);
  if (Result<> added = add_env_files(source, *project, reads_variables); !added) return fail(std::move(added));
  if (source.variables.empty()) return source;
  std::size_t size = 0;
  Result<> supplied = supply_variables(*project, source.variables, {}, size);
  if (!supplied) return fail(std::move(supplied).error().annotate(source.files.front()));
  source.text = json_text(*project);
  return source;
}

// `env` is a mapping, or a list of NAME=value.
void add_literal_variable(json::value& env, const std::string& name, std::string value) {
  for (std::size_t at = 0; (at = value.find("${", at)) != std::string::npos; at += 3) value.insert(at, 1, '$');
  if (!env.is_array()) {
    (env.is_object() ? env.get_object() : env.emplace_object()).emplace(name, value);
    return;
  }
  const auto has_name = [&](const json::value& entry) {
    std::string_view text = entry.is_string() ? std::string_view(entry.get_string()) : "";
    return take_until(text, '=') == name;
  };
  if (std::ranges::none_of(env.get_array(), has_name)) env.get_array().emplace_back(name + "=" + value);
}

// Takes "[3]" from the start of `path`.
std::optional<std::size_t> take_list_index(std::string_view& path) {
  return path.starts_with('[') ? parse_number<std::size_t>(take_until(path, ']').substr(1)) : std::nullopt;
}

// How many steps of a path such as ".services[0].name: ..." the document has.
int written_depth(const json::value& value, std::string_view path) {
  const json::value* next = nullptr;
  if (const std::optional<std::size_t> index = take_list_index(path)) {
    if (value.is_array()) next = value.get_array().if_contains(*index);
  } else if (value.is_object() && path.starts_with('.')) {
    const std::string_view key = path.substr(1, path.find_first_of(".[:", 1) - 1);
    next = value.get_object().if_contains(key);
    path.remove_prefix(1 + key.size());
  }
  return next == nullptr ? 0 : 1 + written_depth(*next, path);
}

// A service has another index in each layer. Empty if the layer lacks the service.
std::string message_in_layer(const std::string& message, const json::array* merged, const json::array* own) {
  if (!message.starts_with("services[") || merged == nullptr) return message;
  std::string_view rest = std::string_view(message).substr(message.find('['));
  const json::value* service = merged->if_contains(take_list_index(rest).value_or(merged->size()));
  const auto index = service != nullptr && own != nullptr ? index_of_namesake(*own, *service) : std::nullopt;
  return index ? fmt::format("services[{}]{}", *index, rest) : std::string();
}

// Gives each message to the last of the layers that have the most of its path.
std::vector<std::vector<std::string>> messages_by_layer(const ProjectSource& source,
                                                        const std::vector<std::string>& messages) {
  if (source.layers.size() == 1) return {messages};
  json::value merged = config::parse_yaml_as_strings(source.text).value_or(nullptr);
  std::vector<json::value> documents;
  for (const ProjectLayer& layer : source.layers)
    documents.push_back(config::parse_yaml_as_strings(layer.text).value_or(nullptr));
  std::vector<std::vector<std::string>> sorted(documents.size());
  for (const std::string& message : messages) {
    std::pair<std::size_t, std::string> best(0, message);
    int deepest = 1;
    for (std::size_t i = 0; i < documents.size(); ++i) {
      std::string own = message_in_layer(message, listed_services(merged), listed_services(documents[i]));
      const int depth = written_depth(documents[i], "." + own);
      if (depth >= deepest) best = {i, std::move(own)};
      deepest = std::max(deepest, depth);
    }
    sorted[best.first].push_back(std::move(best.second));
  }
  return sorted;
}

}  // namespace

std::vector<std::string> ProjectSource::locate(const std::vector<std::string>& messages) const {
  const std::vector<std::vector<std::string>> sorted = messages_by_layer(*this, messages);
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < layers.size(); ++i) {
    for (const LocatedMessage& one : locate_messages(layers[i].text, sorted[i]))
      lines.push_back(one.in_file(layers[i].path));
  }
  return lines;
}

std::string ProjectSource::located_lines(const std::vector<std::string>& messages) const {
  return fmt::format("{}", fmt::join(locate(messages), "\n"));
}

Result<std::string> pinned_document(const ProjectSource& source, const PinnedVariables& of_project,
                                    const std::vector<PinnedVariables>& of_services) {
  Result<json::value> project = merged_layers(source.layers);
  if (!project) return fail(std::move(project));
  if (of_project.are_all && project->is_object()) project->get_object().erase("env_file");
  for (std::size_t i = 0; i < of_services.size(); ++i) {
    json::object& service = listed_services(*project)->at(i).as_object();
    if (of_services[i].are_all) service.erase("env_file");
    for (const auto& [name, value] : of_services[i].values) add_literal_variable(service["env"], name, value);
  }
  return json_text(*project);
}

Result<ProjectSource> source_of_document(const std::string& path, const std::string& document, Variables pinned) {
  return completed({.layers = {{path, document}}, .files = {path}, .variables = std::move(pinned)}, true);
}

Result<ProjectSource> read_project_source(const std::string& path, bool reads_variables) {
  ProjectSource source{.files = layer_paths(path)};
  for (const std::string& file : source.files) {
    Result<std::string> text = read_file(file, config::kMaxYamlBytes);
    if (!text) return fail(std::move(text));
    source.layers.push_back({file, *std::move(text)});
  }
  return completed(std::move(source), reads_variables);
}

}  // namespace skerry::platform
