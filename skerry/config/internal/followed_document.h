// SPDX-License-Identifier: Apache-2.0
//
// A service's document together with the shared documents and profiles that belong to it, in any centre.
#pragma once

#include <memory>

#include "skerry/config/internal/centre_url.h"
#include "skerry/config/subscription.h"

namespace skerry::config::internal {

/// The functions are those of Subscription.
class FollowedDocument {
 public:
  virtual ~FollowedDocument() = default;
  virtual Task<> run() = 0;
  virtual Task<Subscription::Start> started() = 0;
  virtual Task<> accepted() = 0;
};

/// The references must outlive the result. For both, SubscriptionOptions::copy_file names the folder of the copies.
/// follow_in_centre() also works without one.
std::unique_ptr<FollowedDocument> follow_in_etcd(Subscriber& subscriber, const Reader& reader,
                                                 const SubscriptionOptions& options);
std::unique_ptr<FollowedDocument> follow_in_centre(const CentreChoice& choice, SubscriptionOptions options);

}  // namespace skerry::config::internal
