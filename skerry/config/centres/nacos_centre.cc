// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/centres/nacos_centre.h"

#include <algorithm>
#include <map>

#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/centres/document_names.h"
#include "skerry/config/internal/document_checks.h"
#include "skerry/nacos/internal/documents.h"

namespace skerry::config::internal {
namespace {

// The server refuses a whole batch for one other name, such as the address that a gRPC client calls.
bool is_nacos_name(std::string_view name) {
  return std::ranges::all_of(name, [](char c) {
    return (to_lower(c) >= 'a' && to_lower(c) <= 'z') || static_cast<unsigned char>(c) >= 0x80 ||
           std::string_view("0123456789-_.:").contains(c);
  });
}

void add_if_exists(CentreLayer& layer, const nacos::DocumentName& name, const nacos::Document& found) {
  if (!found.exists()) return;
  const Format by_type = format_by_extension('.' + found.type).value_or(Format::kText);
  layer.push_back(
      {name.data_id, {format_by_extension(name.data_id).value_or(by_type), found.content}, found.md5, found.is_gray});
}

class NacosCentre final : public Centre {
 public:
  explicit NacosCentre(nacos::Settings settings)
      : Centre("Nacos", std::chrono::hours(1)), settings_(std::move(settings)) {}

  Task<CentreLayer> read(ConfigKey key) override {
    CentreLayer layer;
    co_await namespace_of(key).client.with_session(nacos::Module::kConfig, [&](nacos::Session& session) -> Task<> {
      layer.clear();
      for (const nacos::DocumentName& name : names_of(key))
        add_if_exists(layer, name, co_await nacos::get_document(session, name));
    });
    co_return layer;
  }

  Task<std::vector<CentreLayer>> read_layers(std::vector<ConfigKey> keys, bool) override {
    Namespace& space = namespace_of(keys.front());
    std::set<nacos::DocumentName> wanted = *space.names.get();
    for (const ConfigKey& key : keys) std::ranges::copy(names_of(key), std::inserter(wanted, wanted.end()));
    if (wanted != *space.names.get()) space.names.set(wanted);
    // Names are never removed, so the counts tell whether all have been read.
    for (Live<bool>::Watcher news = watch(); space.state && space.documents.size() < wanted.size();)
      (void)co_await news.changed();
    if (!space.state) co_return space.state.error();
    std::vector<CentreLayer> layers;
    for (const ConfigKey& key : keys) {
      CentreLayer& layer = layers.emplace_back();
      for (const nacos::DocumentName& name : names_of(key)) add_if_exists(layer, name, space.documents.at(name));
    }
    co_return layers;
  }

  Task<> run() override {
    co_await with_scope([this](Scope& scope) -> Task<> {
      for (;;) {
        added_.reset();
        for (auto& entry : namespaces_) {
          if (!std::exchange(entry.second.is_followed, true))
            scope.go([this, space = &entry.second] { return follow(*space); });
        }
        co_await added_.wait();
      }
    });
  }

  Task<std::string> write(ConfigKey key, CentreDocument stored) override {
    if (names_of(key).empty()) co_return Error::invalid_argument("a name in Nacos has only letters, digits and -_.:");
    if (stored.name.empty()) stored.name = co_await with_extension(key.data_id, stored.document.format);
    const nacos::DocumentName name{stored.name, group_of(key)};
    const nacos::Publication publication{.content = stored.document.text,
                                         .type = std::string(trim(to_json(stored.document.format), "\"")),
                                         .expected_md5 = stored.revision};
    co_await namespace_of(key).client.with_session(nacos::Module::kConfig, [&](nacos::Session& session) {
      return nacos::publish_document(session, name, publication);
    });
    co_return std::move(stored.name);
  }

  Task<> remove(ConfigKey key, CentreDocument stored) override {
    const nacos::DocumentName name{stored.name, group_of(key)};
    co_await namespace_of(key).client.with_session(
        nacos::Module::kConfig, [&](nacos::Session& session) { return nacos::remove_document(session, name); });
  }

 private:
  struct Namespace {
    explicit Namespace(nacos::Settings settings) : client(std::move(settings)) {}

    nacos::Client client;
    Live<std::set<nacos::DocumentName>> names{std::set<nacos::DocumentName>()};
    nacos::Documents documents;
    Result<> state;
    bool is_new_session = false;
    bool is_followed = false;
  };

  std::string group_of(const ConfigKey& key) const { return key.group == "default" ? settings_.group : key.group; }

  std::vector<nacos::DocumentName> names_of(const ConfigKey& key) const {
    std::vector<nacos::DocumentName> names;
    if (!is_nacos_name(key.group + key.data_id)) return names;
    for (const std::string& data_id : with_extensions(key.data_id)) names.push_back({data_id, group_of(key)});
    return names;
  }

  Namespace& namespace_of(const ConfigKey& key) {
    nacos::Settings settings = settings_;
    if (key.namespace_ != "public") settings.namespace_id = key.namespace_;
    const auto [entry, is_new] = namespaces_.try_emplace(settings.namespace_id, settings);
    if (is_new) added_.set();
    return entry->second;
  }

  Task<> follow(Namespace& space) {
    nacos::DocumentWatch listener{.names = space.names};
    listener.on_session = [&space] { space.is_new_session = true; };
    listener.on_documents = [&space](const nacos::Documents& documents) { space.documents = documents; };
    listener.on_connection = [this, &space](const Result<>& state) {
      if (std::exchange(space.is_new_session, false)) note_gap();
      space.state = state;
      refresh();
    };
    return nacos::follow_documents(space.client, std::move(listener));
  }

  const nacos::Settings settings_;
  std::map<std::string, Namespace> namespaces_;
  Event added_;
};

}  // namespace

Result<std::shared_ptr<Centre>> make_nacos_centre(http::internal::ServerUrl url, const Reader& reader) {
  Result<nacos::Settings> settings = nacos::Settings::from(std::move(url), reader.environment);
  if (!settings) return fail(settings.error());
  return std::make_shared<NacosCentre>(*std::move(settings));
}

}  // namespace skerry::config::internal
