// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/watch/watch_output.h"

#include "platform/etcd/state/kv_executor.h"

namespace skerry::platform::etcd {
namespace {

// Tags, lengths and numbers of one event.
constexpr std::size_t kEventOverheadBytes = 64;

void fill_event(const Event& event, bool with_previous, mvccpb::Event& message) {
  message.set_type(event.is_delete() ? mvccpb::Event::DELETE : mvccpb::Event::PUT);
  fill_message(*event.kv, *message.mutable_kv());
  if (with_previous && event.previous) fill_message(*event.previous, *message.mutable_prev_kv());
}

etcdserverpb::WatchResponse without_events(const WatchOutput& output) {
  etcdserverpb::WatchResponse response;
  response.mutable_header()->set_revision(output.header_revision);
  response.set_watch_id(output.watch_id);
  response.set_created(output.created);
  response.set_canceled(output.canceled);
  response.set_compact_revision(output.compact_revision);
  response.set_cancel_reason(output.cancel_reason);
  return response;
}

}  // namespace

std::size_t event_bytes(const Event& event, bool with_previous) {
  std::size_t bytes = kEventOverheadBytes + event.kv->key.size() + event.kv->value.size();
  if (with_previous && event.previous)
    bytes += kEventOverheadBytes + event.previous->key.size() + event.previous->value.size();
  return bytes;
}

const EncodedEvents::Encoding& EncodedEvents::encoding(const std::vector<Event>& events, bool with_previous) {
  Encoding& encoding = with_previous ? with_previous_ : plain_;
  std::call_once(encoding.once, [&] {
    etcdserverpb::WatchResponse one;
    for (const Event& event : events) {
      one.clear_events();
      fill_event(event, with_previous, *one.add_events());
      (void)one.AppendToString(&encoding.bytes);
      encoding.ends.push_back(encoding.bytes.size());
    }
  });
  return encoding;
}

std::vector<WatchMessage> to_messages(const WatchOutput& output, std::size_t max_bytes) {
  std::vector<WatchMessage> messages(1);
  messages.front().response = without_events(output);
  if (!output.events) return messages;
  const EncodedEvents::Encoding& encoding = output.encoded->encoding(*output.events, output.with_previous);
  const std::string_view events = encoding.bytes;
  std::size_t begin = 0;
  std::size_t last = 0;
  for (const std::size_t end : encoding.ends) {
    if (output.may_fragment && last > begin && end - begin > max_bytes) {
      messages.back().events = events.substr(begin, last - begin);
      messages.back().response.set_fragment(true);
      messages.push_back({.response = without_events(output)});
      begin = last;
    }
    last = end;
  }
  messages.back().events = events.substr(begin);
  return messages;
}

}  // namespace skerry::platform::etcd
