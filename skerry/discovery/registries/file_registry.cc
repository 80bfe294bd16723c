// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/file_registry.h"

#include <boost/json/value.hpp>

#include <map>
#include <set>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/discovery/registries/registry_url.h"

namespace skerry::discovery {
namespace {

// A changed file is used once it has stayed the same for this long, so that its writer can finish.
constexpr std::chrono::milliseconds kInstanceFilePoll{250};

struct InstanceFile {
  std::map<std::string, std::optional<std::vector<boost::json::value>>> services;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"services"};
};
BOOST_DESCRIBE_STRUCT(InstanceFile, (), (services))

Result<Instance> listed_instance(const boost::json::value& listed, const std::string& namespace_name,
                                 const std::string& service) {
  boost::json::object fields;
  if (listed.is_object()) {
    fields = listed.get_object();
  } else {
    fields["address"] = listed;
  }
  const boost::json::value* address = fields.if_contains("address");
  if (address == nullptr || !address->is_string()) return fail(invalid_field("address", "expected HOST:PORT"));
  fields.emplace("id", boost::json::value(*address));
  fields["service"] = service;
  fields["namespace"] = namespace_name;
  return from_json<Instance>(boost::json::value(std::move(fields)), {.unknown_fields = UnknownFields::kReject});
}

}  // namespace

Result<std::vector<Instance>> parse_instance_file(const boost::json::value& document,
                                                  const std::string& namespace_name) {
  const Result<InstanceFile> file = from_json<InstanceFile>(document, {.unknown_fields = UnknownFields::kReject});
  if (!file) return fail(file.error());
  std::vector<Instance> instances;
  for (const auto& [service, list] : file->services) {
    std::set<std::string> ids;
    for (std::size_t i = 0; list && i < list->size(); ++i) {
      Result<Instance> instance = listed_instance((*list)[i], namespace_name, service);
      if (instance && !ids.insert(instance->id).second)
        instance = fail(invalid_field("id", "duplicate id " + instance->id));
      if (!instance) return fail(std::move(instance).error().annotate(fmt::format("services.{}[{}]", service, i)));
      instances.push_back(*std::move(instance));
    }
  }
  return instances;
}

Result<std::shared_ptr<Registry>> FileRegistry::open(const std::string& path, const RegistryOptions& options) {
  if (path.empty()) return fail(Error::invalid_argument("expected file:PATH"));
  auto registry = std::make_shared<FileRegistry>(path, options);
  Result<std::vector<Instance>> valid = registry->parse(read_edited_file(path), std::string(kDefaultNamespace));
  if (!valid) return fail(std::move(valid));
  return registry;
}

FileRegistry::FileRegistry(std::string path, const RegistryOptions& options)
    : ReadOnlyRegistry(options, "edit " + path), path_(std::move(path)), parse_file_(options.parse_file) {}

Result<std::vector<Instance>> FileRegistry::parse(const Result<std::string>& text,
                                                  const std::string& namespace_name) const {
  if (!text) return fail(text.error());
  const Result<boost::json::value> document = parse_file_ ? parse_file_(*text) : parse_json_value(*text);
  Result<std::vector<Instance>> instances =
      document ? parse_instance_file(*document, namespace_name) : fail(document.error());
  if (!instances) return fail(std::move(instances).error().annotate(path_));
  return instances;
}

Task<> FileRegistry::watch_instances(RegistryWatch watcher) {
  std::optional<std::string> seen;
  std::optional<std::string> taken;
  for (;; co_await skerry::internal::pause_between_rounds(kInstanceFilePoll)) {
    const Result<std::string> text = co_await blocking([path = path_] { return read_edited_file(path); }).result();
    const std::string content = text ? *text : text.error().message();
    if (std::exchange(seen, content).value_or(content) != content || taken == content) continue;
    taken = content;
    const Result<std::vector<Instance>> instances = parse(text, watcher.namespace_);
    watcher.on_connection(instances ? Result<>() : fail(instances.error()));
    if (!instances) continue;
    watcher.on_update(
        {.entries = {.key_values = entries_of(*instances)}, .prefixes = {namespace_prefix(watcher.namespace_)}});
  }
}

}  // namespace skerry::discovery
