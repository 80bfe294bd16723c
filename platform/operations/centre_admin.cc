// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/centre_admin.h"

#include <boost/json/value.hpp>

#include <set>
#include <utility>

#include "platform/operations/document_admin.h"
#include "skerry/config/internal/document_checks.h"

namespace skerry::platform {

using config::internal::CentreDocument;
using config::internal::CentreLayer;

Result<> check_replacement(const CentreDocument& stored, const config::Document& document) {
  if (stored.is_gray) return fail(Error::failed_precondition("{} has a gray release; end it first", stored.name));
  const config::Format format = stored.document.format;
  const bool is_bare_json = format == config::Format::kText && document.format == config::Format::kJson;
  if (stored.name.empty() || format == document.format || is_bare_json) return {};
  return fail(Error::invalid_argument("{} has the format {}; keep that, or delete the document first", stored.name,
                                      to_json(format)));
}

Result<std::string> CentreAdmin::check(config::Document& document) const {
  return config::internal::prepare_document(document, nullptr, is_spring_);
}

Task<CentreDocument> CentreAdmin::current(config::ConfigKey key) {
  const CentreLayer found = co_await centre_.read(std::move(key));
  if (found.size() > 1) {
    co_return Error::failed_precondition("both {} and {} exist; name one with its extension", found[0].name,
                                         found[1].name);
  }
  co_return found.empty() ? CentreDocument() : found.front();
}

Task<std::map<std::string, config::ConfigKey>> CentreAdmin::keys_in(std::string scope) {
  std::map<std::string, config::ConfigKey> keys;
  for (const config::ConfigKey& key : co_await centre_.list()) {
    if (document_name(key).starts_with(scope)) keys.emplace(document_name(key), key);
  }
  co_return std::move(keys);
}

Task<std::vector<std::string>> CentreAdmin::names(std::string scope) {
  std::vector<std::string> found;
  for (const auto& [name, key] : co_await keys_in(std::move(scope))) found.push_back(name);
  co_return std::move(found);
}

Task<std::vector<std::string>> CentreAdmin::reencrypt(std::string scope, config::KeyRing keys) {
  const std::map<std::string, config::ConfigKey> listed = co_await keys_in(scope);
  if (listed.empty() && !scope.empty())
    co_await Error::not_found("keep the old keys: no documents in {}; see `skerry ctl config list`", scope);
  std::vector<std::string> changed;
  for (const auto& [name, key] : listed) {
    CentreLayer found = co_await centre_.read(key);
    for (CentreDocument& stored : found) {
      const Result<std::string> text = keys.reencrypt(stored.document.text);
      if (!text) co_await Error(text.error()).annotate("keep the old keys: " + name);
      if (std::exchange(stored.document.text, *text) != *text) changed.push_back(co_await centre_.write(key, stored));
    }
  }
  co_return std::move(changed);
}

Task<CentreExport> CentreAdmin::export_documents(std::string scope) {
  config::Archive archive;
  std::vector<std::string> warnings;
  for (const auto& [name, key] : co_await keys_in(std::move(scope))) {
    CentreLayer found = co_await centre_.read(key);
    if (found.size() > 1) {
      warnings.push_back(
          fmt::format("{} is made up of {} and {}, which etcd would not merge; join them before you import there", name,
                      found[0].name, found[1].name));
    }
    for (CentreDocument& stored : found) {
      if (Result<std::string> valid = check(stored.document); !valid) co_await std::move(valid).error().annotate(name);
      const bool needs_extension = found.size() > 1 && config::internal::format_by_extension(stored.name);
      const std::string id = key.data_id + (needs_extension ? stored.name.substr(stored.name.rfind('.')) : "");
      archive.documents.push_back({key.namespace_, key.group, id, stored.document.format, stored.document.text, {}});
    }
  }
  co_return CentreExport{std::move(archive), std::move(warnings)};
}

Task<config::ImportResult> CentreAdmin::import_documents(config::Archive archive, config::ImportOptions options) {
  config::ImportResult result;
  std::set<std::string> seen;
  std::vector<std::pair<config::ConfigKey, CentreDocument>> planned;
  for (const config::ArchivedDocument& archived : archive.documents) {
    const config::ConfigKey key{options.namespace_.empty() ? archived.namespace_ : options.namespace_, archived.group,
                                archived.data_id};
    co_await key.validate();
    const std::string name = document_name(key);
    if (!seen.insert(name).second) co_await Error::invalid_argument("{} occurs twice; nothing was imported", name);
    config::Document document{archived.format, archived.text};
    if (Result<std::string> valid = check(document); !valid) co_await std::move(valid).error().annotate(name);
    CentreDocument stored = co_await current(key);
    if (!stored.name.empty() && stored.document == document) {
      result.unchanged.push_back(name);
    } else if (stored.name.empty() || options.on_conflict == config::OnConflict::kOverwrite) {
      co_await check_replacement(stored, document);
      stored.document = std::move(document);
      planned.emplace_back(key, std::move(stored));
      result.published.push_back(name);
    } else if (options.on_conflict == config::OnConflict::kSkip) {
      result.skipped.push_back(name);
    } else {
      co_await Error::already_exists("nothing was imported: {} exists with other content; see --on-conflict", name);
    }
  }
  for (const auto& [key, stored] : planned) {
    Result<std::string> written = co_await centre_.write(key, stored).result();
    if (!written) co_await std::move(written).error().annotate("the import stopped at " + document_name(key));
  }
  co_return std::move(result);
}

}  // namespace skerry::platform
