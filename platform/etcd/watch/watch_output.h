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

/// The id in responses that are not specific to one watcher.
inline constexpr WatchId kNoWatchId = -1;

/// Larger responses are fragmented if the watcher allows it. Equals etcd's 1.5 MiB request limit plus 512 KiB of
/// overhead.
inline constexpr std::size_t kMaxWatchResponseBytes = (std::size_t{1536} + 512) << 10;

/// Events serialized for a response. Encoded lazily on first use, by any thread, and shared by all watchers that
/// receive them.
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
  std::shared_ptr<EncodedEvents> encoded;            // encoding of `events`; set whenever they are
  std::size_t events_bytes = 0;                      // size charged to the stream's queue
  bool with_previous = false;
  bool may_fragment = false;
};

/// Approximate size of an event in a response.
std::size_t event_bytes(const Event& event, bool with_previous);

/// A message in two parts: the response without events, and the encoded events (a view into the output).
struct WatchMessage {
  etcdserverpb::WatchResponse response;
  std::string_view events;
};

/// Converts an output to one message, or several if it allows fragmentation and exceeds `max_bytes`; all but the last
/// set `fragment`. Of the header, fills only the revision.
std::vector<WatchMessage> to_messages(const WatchOutput& output, std::size_t max_bytes);

}  // namespace skerry::platform::etcd
