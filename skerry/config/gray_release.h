// SPDX-License-Identifier: Apache-2.0
//
// A gray release (canary) gives a new version of a document to some instances only. Each instance decides for itself
// whether it is selected, and reports what it runs and how many of its requests fail. The functions are pure.
//
//   config::GrayRelease gray{.tags = {"canary"}, .percent = 10};
//   bool selected = gray.selects("order-1", {"zone=a"});
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::config {

/// When instances abort a gray release on their own. The comparison needs requests on an instance without the release.
/// Health probes do not count.
struct RollbackRule {
  bool enabled = true;
  /// The requests that the selected instances, and also the others, must have served in the last minute.
  std::uint64_t min_requests = 20;
  /// By how many percentage points the error rate of the selected instances may exceed that of the others.
  double max_error_increase = 5;
};
BOOST_DESCRIBE_STRUCT(RollbackRule, (), (enabled, min_requests, max_error_increase))

/// An instance is selected if it matches any of `instances`, `tags` and `percent`. An instance that starts later is
/// selected with the probability of `percent`. An instance that rejects the release keeps the current version.
struct GrayRelease {
  std::vector<std::string> instances = {};
  std::vector<std::string> tags = {};
  int percent = 0;
  RollbackRule rollback = {};
  /// Set by Store: the version on trial, and the salt of the hash that `percent` applies to.
  std::int64_t version = 0;
  std::uint32_t salt = 0;

  bool selects(std::string_view instance, const std::vector<std::string>& instance_tags) const;
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(GrayRelease, (), (instances, tags, percent, rollback, version, salt))

struct Rejection {
  /// 0 for a value that was written directly to the key.
  std::int64_t version = 0;
  std::string reason;
  friend bool operator==(const Rejection&, const Rejection&) = default;
};
BOOST_DESCRIBE_STRUCT(Rejection, (), (version, reason))

/// What a running instance reports about one document.
struct InstanceStatus {
  std::string instance = {};
  std::string service = {};
  std::vector<std::string> tags = {};
  /// The version in effect; 0 for none, and for a value that was written directly to the key.
  std::int64_t version = 0;
  /// The revisions of the document's key and of its release record that the instance has applied or rejected.
  std::int64_t revision = 0;
  std::int64_t release_revision = 0;
  /// Set while the instance does not run the version that is meant for it.
  std::optional<Rejection> rejected = {};
  /// The name of the instance's schema; empty if it has none.
  std::string schema = {};
  /// During a gray release: its version, and the instance's requests and errors in the last minute of it.
  std::int64_t gray_version = 0;
  std::uint64_t requests = 0;
  std::uint64_t errors = 0;
  friend bool operator==(const InstanceStatus&, const InstanceStatus&) = default;
};
BOOST_DESCRIBE_STRUCT(InstanceStatus, (),
                      (instance, service, tags, version, revision, release_revision, rejected, schema, gray_version,
                       requests, errors))

/// Returns the salt with which `gray.percent` selects the nearest share of the running instances, and at least one. A
/// larger percentage than in `previous` keeps the running instances that the smaller one selected.
std::uint32_t choose_salt(const GrayRelease& gray, const std::optional<GrayRelease>& previous,
                          const std::vector<InstanceStatus>& running);

/// Returns why the release must be aborted, or nullopt. The increase must exceed the rule's limit and be statistically
/// significant.
std::optional<std::string> reason_to_abort(const GrayRelease& gray, const std::vector<InstanceStatus>& running);

}  // namespace skerry::config
