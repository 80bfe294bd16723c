// SPDX-License-Identifier: Apache-2.0
//
// WatchOutput is a watch response before encoding. It shares key versions with the store, so queues are cheap and
// encoding happens outside the store's lock. An event for many watchers is encoded once.
//
//   for (WatchMessage& message : to_messages(output, kMaxWatchResponseBytes))
//     co_await responses.send_merged(std::move(message.response), message.events);
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "proto/etcd/watch.pb.h"

#include "platform/etcd/mvcc/key_value.h"

namespace skerry::platform::etcd {

using WatchId = std::int64_t;

/// The id in responses that are about no single watcher.
inline constexpr WatchId kNoWatchId = -1;

/// A response that is larger is split for a watcher that allows it: etcd's limit of a request, 1.5 MiB, and 512 KiB for
/// what is around it.
inline constexpr std::size_t kMaxWatchResponseBytes = (std::size_t{1536} + 512) << 10;

/// Some events as bytes of a response: made when they are first asked for, by any thread, for all watchers that get
/// them.
class EncodedEvents {
 public:
  struct Encoding {
    std::string bytes;              // fields of a WatchResponse, one for each event
    std::vector<std::size_t> ends;  // of each event in `bytes`
    std::once_flag once;
  };
  /// `events` are the same at every call.
  const Encoding& encoding(const std::vector<Event>& events, bool with_previous);

 private:
  Encoding plain_;
  Encoding with_previous_;
};

struct WatchOutput {
  WatchId watch_id = kNoWatchId;
  Revision header_revision = 0;  // everything of the watcher up to here has been sent, this output included
  bool created = false;
  bool canceled = false;
  Revision compact_revision = 0;
  std::string cancel_reason;
  std::shared_ptr<const std::vector<Event>> events;  // null when there are none
  std::shared_ptr<EncodedEvents> encoded;            // theirs; there when they are
  std::size_t events_bytes = 0;                      // what they count for in the stream's queue
  bool with_previous = false;
  bool may_fragment = false;
};

/// What an event costs in a response, roughly.
std::size_t event_bytes(const Event& event, bool with_previous);

/// A response without its events, and they, encoded; a view into the output. Together they are the message.
struct WatchMessage {
  etcdserverpb::WatchResponse response;
  std::string_view events;
};

/// The messages for an output: one, or, when it may be fragmented and is larger than `max_bytes`, several of which all
/// but the last say `fragment`. Fills header.revision alone.
std::vector<WatchMessage> to_messages(const WatchOutput& output, std::size_t max_bytes);

}  // namespace skerry::platform::etcd
