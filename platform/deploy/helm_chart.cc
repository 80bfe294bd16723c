// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/helm_chart.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <utility>

#include "platform/deploy/job_wait.h"
#include "platform/deploy/manifests.h"
#include "platform/deploy/secret_references.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform::deploy {
namespace {

// These stand in the manifests until those have become text.
constexpr std::string_view kChartMark = "skerry-chart-";
constexpr const char* kNamespaceMark = "skerry-chart-namespace";
constexpr std::string_view kImageMark = "skerry-chart-image/";
constexpr const char* kTemplateFile = "templates/skerry.yaml";

std::string text_in(const json::value& value) { return std::string(std::string_view(value.as_string())); }

void replace_each(std::string& text, std::string_view from, std::string_view to) {
  for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
}

// A template that gives `text`, in the release's namespace. Alert rules have braces of their own.
std::string as_template(std::string text) {
  replace_each(text, "{{", R"({{ "{{" }})");
  replace_each(text, fmt::format(": {}\n", kNamespaceMark), ": {{ quote .Release.Namespace }}\n");
  replace_each(text, kNamespaceMark, "{{ .Release.Namespace }}");
  return text;
}

// Allows only the keys that `value` has, down to `depth` levels, so that Helm refuses a misspelt one.
json::value schema_of_values(const json::value& value, int depth) {
  if (value.is_number()) return from_pattern("{type: integer, minimum: 0}");
  if (!value.is_object()) return from_pattern("{type: $0}", value.is_array() ? "array" : "string");
  if (depth == 0) return from_pattern("{type: object}");
  json::object properties;
  for (const auto& member : value.get_object()) properties[member.key()] = schema_of_values(member.value(), depth - 1);
  return from_pattern("{type: object, additionalProperties: false, properties: $0}", properties);
}

class ChartTemplate {
 public:
  explicit ChartTemplate(const DeployOptions& options)
      : values_(from_pattern("{image: $0, images: {skerry: $1}, imagePullSecrets: '', pods: {}}", options.image,
                             options.platform_image)) {}

  /// A Job must come before the pods that wait for it.
  void add(json::value manifest) {
    expressions_.clear();
    const json::object* spec = manifest.as_object().contains("spec") ? manifest.at("spec").if_object() : nullptr;
    if (spec != nullptr && spec->contains("template")) open_workload(manifest);
    if (manifest.at("kind") == "PersistentVolumeClaim") {
      merge_json(manifest, from_pattern("{metadata: {annotations: {helm.sh/resource-policy: keep}}}"));
    }
    if (manifest.at("kind") == "ConfigMap" && manifest.at("metadata").at("name") == kCurrentJobs) {
      for (auto& entry : manifest.at("data").as_object())
        entry.value() = mark_for(job_variables_.at(text_in(entry.value())));
    }
    std::string text = as_template(yaml_text(manifest));
    for (const auto& [mark, expression] : expressions_) replace_each(text, mark, expression);
    text_ += "---\n" + text;
  }
  const std::string& text() const { return text_; }
  const json::value& values() const { return values_; }

 private:
  json::value mark_for(const std::string& pipeline) {
    const std::string mark = fmt::format("{}{}-value", kChartMark, expressions_.size());
    expressions_[mark] = "{{ " + pipeline + " | toJson }}";
    return json::string(mark);
  }

  std::string open_image(json::value& container) {
    const std::string name = text_in(container.at("image")).substr(kImageMark.size());
    values_.at("images").as_object().emplace(name, "");
    std::string image =
        fmt::format(R"((index .Values.images "{0}" | default (replace "{{name}}" "{0}" .Values.image)))", name);
    container.at("image") = mark_for(image);
    return image;
  }

  void open_workload(json::value& manifest) {
    json::object& spec = manifest.at("spec").as_object();
    json::object& pod = spec.at("template").at("spec").as_object();
    json::value& container = pod.at("containers").at(0);
    const std::string name = text_in(container.at("name"));
    const std::string own = fmt::format(R"((index .Values.pods "{}"))", name);
    json::object& values = values_.at("pods").as_object()[name].emplace_object();
    const auto open = [&](json::object& holder, const char* key, const json::value& otherwise) {
      values[key] = holder.contains(key) ? holder.at(key) : otherwise;
      holder[key] = mark_for(own + "." + key);
    };
    std::string inputs = open_image(container);
    open(container.as_object(), "resources", json::object());
    // A pod with a volume must stay alone, and KEDA sets the number of its pods itself.
    const bool is_alone = spec.contains("strategy") && spec.at("strategy").as_object().contains("type");
    if (manifest.at("kind") == "Deployment" && spec.contains("replicas") && !is_alone) open(spec, "replicas", 1);
    // Knative refuses these unless the cluster allows them.
    if (manifest.at("kind") != "Service") {
      open(pod, "nodeSelector", json::object());
      open(pod, "tolerations", json::array());
    }
    json::value& secrets = pod["imagePullSecrets"];
    values_.at("imagePullSecrets") = secrets.is_null() ? json::value(json::array()) : secrets;
    secrets = mark_for(".Values.imagePullSecrets");
    if (pod.contains("initContainers")) {
      json::value& waiter = pod.at("initContainers").at(0);
      inputs += " " + open_image(waiter);
      for (json::value& word : waiter.at("args").as_array()) {
        const auto job = job_variables_.find(text_in(word));
        if (job == job_variables_.end()) continue;
        inputs += " " + job->second;
        word = mark_for(job->second);
      }
    }
    if (manifest.at("kind") != "Job") return;
    // A Job cannot be changed, so its name follows all values that it uses.
    json::value& job = manifest.at("metadata").at("name");
    const std::string variable = fmt::format("$job{}", job_variables_.size());
    text_ += fmt::format(
        "{{{{ {} := list \"{}\" {} {} .Values.imagePullSecrets | toJson | sha256sum | trunc {} | print \"{}-\" -}}}}\n",
        variable, text_in(job), inputs, own, kDigestLength, name);
    job_variables_[text_in(job)] = variable;
    job = mark_for(variable);
  }

  json::value values_;
  std::string text_;
  /// Those of the current manifest, by their marks.
  std::map<std::string, std::string> expressions_;
  /// By the Job's name in the plan.
  std::map<std::string, std::string> job_variables_;
};

Result<std::string> name_of_chart(const DeployOptions& options) {
  std::error_code ignored;
  const std::filesystem::path folder = (std::filesystem::absolute(options.chart, ignored) / "").lexically_normal();
  std::string name = folder.parent_path().filename().string();
  if (!RE2::FullMatch(name, "[a-z0-9]+([-.][a-z0-9]+)*")) {
    return fail(Error::invalid_argument("--chart: the directory names the chart, so use only a-z, 0-9 and - in it"));
  }
  if (!RE2::FullMatch(options.chart_version, R"((0|[1-9]\d*)(\.(0|[1-9]\d*)){2}([-+][0-9A-Za-z.-]+){0,2})")) {
    return fail(Error::invalid_argument("--chart-version: expected a semantic version such as 1.4.0"));
  }
  if (std::filesystem::exists(folder, ignored) && !std::filesystem::is_empty(folder, ignored) &&
      !std::filesystem::exists(folder / kTemplateFile, ignored)) {
    return fail(Error::invalid_argument("--chart: {} has other files; name a new directory", options.chart));
  }
  return name;
}

}  // namespace

Result<> write_chart(const DeployOptions& options) {
  const Result<std::string> name = name_of_chart(options);
  if (!name) return fail(name.error());
  DeployOptions marked = options;
  marked.namespace_name = kNamespaceMark;
  marked.image = std::string(kImageMark) + "{name}";
  marked.platform_image.clear();
  const Result<Plan> plan = plan_manifests(marked);
  if (!plan) return fail(plan.error());
  ChartTemplate chart(options);
  for (const json::value& manifest : plan->manifests) chart.add(manifest);
  json::value schema = schema_of_values(chart.values(), 3);
  // A chart that includes this one passes both.
  merge_json(schema, from_pattern("{properties: {global: {type: object}, enabled: {type: boolean}}}"));
  const std::pair<const char*, std::string> files[] = {
      {kTemplateFile, chart.text()},
      {"templates/NOTES.txt", as_template(secret_instructions(*plan))},
      {"values.yaml",
       "# `skerry deploy` replaces this file. Keep your values in another one.\n" + yaml_text(chart.values())},
      {"values.schema.json", json_text(schema) + "\n"},
      {"Chart.yaml", yaml_text(from_pattern("{apiVersion: v2, name: $0, version: $1, description: A Skerry project}",
                                            *name, options.chart_version))}};
  for (const auto& [path, text] : files) {
    Result<> written = disk::internal::replace_file(std::filesystem::path(options.chart) / path, text);
    if (!written) return written;
  }
  return {};
}

}  // namespace skerry::platform::deploy
