// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/server_sent_events.h"

#include <algorithm>
#include <charconv>

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/clock.h"

namespace skerry::http {
namespace {

constexpr std::string_view kLineEnds("\r\n\0", 3);
constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

/// Writes each line as a separate field, for any line terminator.
void append_lines(std::string& output, std::string_view text) {
  while (true) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    output.append("data: ").append(text.substr(0, end)).append("\n");
    if (end == text.size()) return;
    text.remove_prefix(end + (text.substr(end).starts_with("\r\n") ? 2 : 1));
  }
}

void append_field(std::string& output, std::string_view name, std::string_view value) {
  if (!value.empty()) output.append(name).append(": ").append(value).append("\n");
}

}  // namespace

Result<> write_event(std::string& output, const ServerSentEvent& event) {
  if (event.event.find_first_of(kLineEnds) != std::string::npos ||
      event.id.find_first_of(kLineEnds) != std::string::npos) {
    return fail(Error::invalid_argument("an event's type and id must not contain line breaks"));
  }
  append_field(output, "event", event.event);
  append_field(output, "id", event.id);
  if (event.retry) append_field(output, "retry", std::to_string(event.retry->count()));
  append_lines(output, event.data);
  output.append("\n");
  return {};
}

struct EventWriter::Shared {
  Shared(BodyWriter to, std::string last_id) : body(std::move(to)), last_event_id(std::move(last_id)) {}

  Task<> write(std::string text) {
    const Mutex::Guard guard = co_await writing.lock();
    written_at = steady_now();
    co_await body.write(std::move(text));
  }

  BodyWriter body;
  const std::string last_event_id;
  Mutex writing;
  std::chrono::steady_clock::time_point written_at = steady_now();
};

Task<> EventWriter::send(ServerSentEvent event) {
  std::string text;
  co_await write_event(text, event);
  co_await shared_->write(std::move(text));
}

const std::string& EventWriter::last_event_id() const { return shared_->last_event_id; }

Task<> EventWriter::keep_alive(std::shared_ptr<Shared> shared, std::chrono::milliseconds interval) {
  while (true) {
    const auto silence = steady_now() - shared->written_at;
    if (silence < interval) {
      co_await sleep(interval - silence);
    } else {
      co_await shared->write(":\n\n");
    }
  }
}

Response event_stream(const Request& request, EventProducer producer, std::chrono::milliseconds heartbeat) {
  Headers headers;
  headers.add_validated("content-type", "text/event-stream");
  headers.add_validated("cache-control", "no-store");
  std::string last_id(request.headers.get("last-event-id").value_or(""));
  Response response =
      Response::stream(200, std::move(headers),
                       [producer = std::move(producer), last_id = std::move(last_id), heartbeat](BodyWriter body) {
                         auto shared = std::make_shared<EventWriter::Shared>(std::move(body), last_id);
                         return race(producer(EventWriter(shared)), EventWriter::keep_alive(shared, heartbeat));
                       });
  response.ends_with_server = true;
  return response;
}

std::optional<std::string_view> EventReader::take_line() {
  if (after_return_ && from_ < received_.size()) {
    after_return_ = false;
    if (received_[from_] == '\n') ++from_;
  }
  scanned_ = std::max(scanned_, from_);
  const std::size_t end = received_.find_first_of("\r\n", scanned_);
  if (end == std::string::npos) {
    scanned_ = received_.size();
    return std::nullopt;
  }
  const std::string_view line = std::string_view(received_).substr(from_, end - from_);
  after_return_ = received_[end] == '\r';
  from_ = end + 1;
  return line;
}

void EventReader::take_field(std::string_view line) {
  const std::size_t colon = std::min(line.find(':'), line.size());
  const std::string_view name = line.substr(0, colon);
  std::string_view value = line.substr(std::min(colon + 1, line.size()));
  if (value.starts_with(' ')) value.remove_prefix(1);
  if (name == "data") {
    if (has_data_) event_.data.push_back('\n');
    event_.data.append(value);
    has_data_ = true;
  } else if (name == "event") {
    event_.event = value;
  } else if (name == "id" && value.find('\0') == std::string_view::npos) {
    last_id_ = value;
  } else if (name == "retry") {
    std::uint32_t milliseconds = 0;
    const auto [end, problem] = std::from_chars(value.data(), value.data() + value.size(), milliseconds);
    if (problem == std::errc() && end == value.data() + value.size())
      event_.retry = std::chrono::milliseconds(milliseconds);
  }
}

Task<std::optional<ServerSentEvent>> EventReader::next() {
  while (true) {
    while (const std::optional<std::string_view> line = take_line()) {
      event_bytes_ += line->size();
      if (event_bytes_ > max_event_bytes_) break;
      if (!line->empty()) {
        take_field(*line);
        continue;
      }
      event_bytes_ = 0;
      ServerSentEvent event = std::exchange(event_, {});
      event.id = last_id_;
      if (std::exchange(has_data_, false)) co_return std::move(event);
      event_.retry = event.retry;
    }
    received_.erase(0, from_);
    scanned_ -= std::min(scanned_, from_);
    from_ = 0;
    if (event_bytes_ + received_.size() > max_event_bytes_) {
      co_return Error::resource_exhausted("an event is larger than {} bytes; raise EventReader's max_event_bytes",
                                          max_event_bytes_);
    }
    const std::optional<std::string> chunk = co_await body_.read();
    if (!chunk) co_return std::nullopt;
    received_.append(*chunk);
    if (!begun_ && !kByteOrderMark.starts_with(received_)) {
      begun_ = true;
      if (received_.starts_with(kByteOrderMark)) from_ = kByteOrderMark.size();
    }
  }
}

}  // namespace skerry::http
