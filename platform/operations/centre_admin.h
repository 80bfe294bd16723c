// SPDX-License-Identifier: Apache-2.0
//
// CentreAdmin does with the documents of a centre other than etcd what config::Store and its archives do there.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "skerry/config/archive.h"
#include "skerry/config/internal/centre.h"

namespace skerry::platform {

/// Fails if `document` must not take the place of `stored`.
Result<> check_replacement(const config::internal::CentreDocument& stored, const config::Document& document);

struct CentreExport {
  config::Archive archive;
  std::vector<std::string> warnings;
};

/// The centre must outlive this object. A `scope` is a prefix of the documents' names.
class CentreAdmin {
 public:
  CentreAdmin(config::internal::Centre& centre, bool is_spring) : centre_(centre), is_spring_(is_spring) {}

  /// Checks the syntax, and returns the form that services read.
  Result<std::string> check(config::Document& document) const;
  /// It has no name if it does not exist.
  Task<config::internal::CentreDocument> current(config::ConfigKey key);

  Task<std::vector<std::string>> names(std::string scope);
  /// Returns the names of the documents that it has changed.
  Task<std::vector<std::string>> reencrypt(std::string scope, config::KeyRing keys);
  Task<CentreExport> export_documents(std::string scope);
  /// Writes nothing before all documents have been checked.
  Task<config::ImportResult> import_documents(config::Archive archive, config::ImportOptions options);

 private:
  Task<std::map<std::string, config::ConfigKey>> keys_in(std::string scope);

  config::internal::Centre& centre_;
  const bool is_spring_;
};

}  // namespace skerry::platform
