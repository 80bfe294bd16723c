// SPDX-License-Identifier: Apache-2.0
//
// An Archive holds the current versions of documents, for backups and for copying them to another namespace or
// registry. Secrets stay encrypted. Link skerry::config_store.
//
//   config::Archive archive = co_await config::export_documents(store, "staging/");
//   co_await config::import_documents(store, archive, {.namespace_ = "production", .write = {.author = "ada"}});
//
// An archive has no history and no gray releases.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/config/store.h"

namespace skerry::config {

struct ArchivedDocument {
  std::string namespace_ = "public";
  std::string group;
  std::string data_id;
  Format format = Format::kJson;
  std::string text;
  /// By name. They determine the types of values in YAML and properties, so they travel with the text.
  std::map<std::string, std::string> schemas;
  static constexpr std::array<std::string_view, 3> kRequiredFields{"group", "data_id", "text"};
};
BOOST_DESCRIBE_STRUCT(ArchivedDocument, (), (namespace_, group, data_id, format, text, schemas))

struct Archive {
  std::vector<ArchivedDocument> documents;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"documents"};
};
BOOST_DESCRIBE_STRUCT(Archive, (), (documents))

/// What to do with a document that exists with other content.
enum class OnConflict : std::uint8_t { kFail, kSkip, kOverwrite };

struct ImportOptions {
  /// If not empty, replaces the namespace of every document.
  std::string namespace_ = {};
  OnConflict on_conflict = OnConflict::kFail;
  /// The conditions are ignored.
  WriteOptions write = {};
};

struct ImportResult {
  /// Names, such as "public/shop/order".
  std::vector<std::string> published;
  std::vector<std::string> unchanged;
  std::vector<std::string> skipped;
};
BOOST_DESCRIBE_STRUCT(ImportResult, (), (published, unchanged, skipped))

/// Exports what Store::list() finds. `store` must outlive the task.
Task<Archive> export_documents(Store& store, std::string prefix = {});

/// Checks every document before it publishes the first. Each document is a transaction of its own, so repeat an import
/// that was interrupted. `store` must outlive the task.
Task<ImportResult> import_documents(Store& store, Archive archive, ImportOptions options);

}  // namespace skerry::config
