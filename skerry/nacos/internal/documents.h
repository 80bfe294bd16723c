// SPDX-License-Identifier: Apache-2.0
//
// Nacos's configuration documents, in the namespace of the client's URL. The sessions are those of Module::kConfig. The
// server chooses between a document and its gray release, by the address, tag and labels in Settings.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "skerry/async/live.h"
#include "skerry/nacos/internal/client.h"

namespace skerry::nacos {

struct DocumentName {
  std::string data_id;
  /// Usually Settings::group.
  std::string group;
  auto operator<=>(const DocumentName&) const = default;
};

struct Document {
  std::string content;
  /// Empty if there is no such document.
  std::string md5;
  /// Such as "yaml", "json", "properties" or "text". May be empty.
  std::string type;
  /// Since 1970.
  std::int64_t modified_ms = 0;
  bool is_gray = false;

  bool exists() const { return !md5.empty(); }
};

struct Publication {
  /// Nacos refuses an empty one.
  std::string content;
  std::string type = "text";
  /// Fails with ABORTED if the document exists with another Document::md5. r-nacos ignores this.
  std::optional<std::string> expected_md5 = std::nullopt;
  /// Either makes it a gray release: for clients with these comma-separated addresses, or with this tag.
  std::string gray_ips = {};
  std::string gray_tag = {};
};

Task<Document> get_document(Session& session, DocumentName name);
/// Nacos shows a change a moment after it has accepted it. Except for a gray release, these two wait for that, and
/// fail with UNAVAILABLE after Settings::timeout.
Task<> publish_document(Session& session, DocumentName name, Publication publication);
Task<> remove_document(Session& session, DocumentName name);

using Documents = std::map<DocumentName, Document>;

struct DocumentWatch {
  Live<std::set<DocumentName>> names{std::set<DocumentName>()};
  /// Gets all documents, missing ones too: first when all have been read, and then whenever one changes or is added.
  std::function<void(const Documents&)> on_documents = [](const Documents&) {};
  /// Called with success whenever the documents are known to be current, and with the error after each failure.
  std::function<void(const Result<>&)> on_connection = [](const Result<>&) {};
  /// Called at the start of each session, before which the server may have restarted without any failure being seen.
  std::function<void()> on_session = [] {};
};

/// Runs until cancelled, in sessions of its own. Tries again after any failure, also after a refusal.
Task<> follow_documents(Client& client, DocumentWatch watch);

std::string md5_hex(std::string_view bytes);

}  // namespace skerry::nacos
