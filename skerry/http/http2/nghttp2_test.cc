// SPDX-License-Identifier: Apache-2.0
//
// Interoperability with nghttp2, as client and server: random messages must arrive intact with random window sizes,
// table sizes and input splits.
#include <gtest/gtest.h>
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "skerry/http/http2/session.h"
#include "skerry/http/testing/http2.h"

namespace skerry::http {
namespace {

using testing::Http2Recorder;
using Fields = std::vector<std::pair<std::string, std::string>>;

struct Message {
  Fields fields;
  std::string body;
  Fields trailers;
  friend bool operator==(const Message&, const Message&) = default;
};

std::string random_body(std::mt19937& random) {
  const std::size_t sizes[] = {0, 1, 100, 16'384, 70'000};
  return std::string(sizes[random() % 5] + random() % 3, static_cast<char>('a' + random() % 26));
}

Fields random_message_fields(std::mt19937& random) {
  Fields fields;
  for (std::size_t count = random() % 5; count > 0; --count) {
    fields.emplace_back("name-" + std::to_string(random() % 10),
                        random() % 2 == 0 ? std::to_string(random() % 3) : std::string(random() % 900, 'v'));
  }
  return fields;
}

Message random_message(std::mt19937& random) {
  Message message{random_message_fields(random), random_body(random), {}};
  if (!message.body.empty() && random() % 2 == 0) message.trailers = {{"checked", std::to_string(random() % 5)}};
  return message;
}

Headers headers_of(const Fields& fields) {
  Headers headers;
  for (const auto& [name, value] : fields) EXPECT_TRUE(headers.add(name, value));
  return headers;
}

Fields fields_of(const Headers& headers) {
  Fields fields;
  for (const auto [name, value] : headers) fields.emplace_back(name, value);
  return fields;
}

/// The nghttp2 side of a connection.
class ReferenceSession {
 public:
  struct Stream {
    Message received;
    bool in_trailers = false;
    bool ended = false;
    bool closed = false;
    std::uint32_t code = 0;
    Message sent;
    std::size_t body_sent = 0;
  };

  ReferenceSession(bool is_server, std::mt19937& random) : random_(random) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, &on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, &on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, &on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, &on_close);
    nghttp2_session_callbacks_set_select_padding_callback(callbacks, &pad);
    (is_server ? nghttp2_session_server_new : nghttp2_session_client_new)(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_HEADER_TABLE_SIZE, static_cast<std::uint32_t>(random() % 8192)},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, static_cast<std::uint32_t>(1 + random() % 100'000)},
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, 100}};
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings, std::size(settings));
  }
  ReferenceSession(const ReferenceSession&) = delete;
  ReferenceSession& operator=(const ReferenceSession&) = delete;
  ~ReferenceSession() { nghttp2_session_del(session_); }

  bool receive(std::string_view bytes) {
    return nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()) ==
           static_cast<ssize_t>(bytes.size());
  }
  std::string produce() {
    std::string output;
    const std::uint8_t* bytes = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &bytes)) > 0;) {
      output.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
    }
    return output;
  }

  std::int32_t request(const Message& message) {
    Fields all{{":method", "POST"}, {":scheme", "http"}, {":authority", "h"}, {":path", "/"}};
    all.insert(all.end(), message.fields.begin(), message.fields.end());
    const nghttp2_data_provider provider{{.ptr = nullptr}, &read};
    const auto list = list_of(all);
    const std::int32_t id = nghttp2_submit_request(session_, nullptr, list.data(), list.size(),
                                                   message.body.empty() ? nullptr : &provider, nullptr);
    streams[id].sent = message;
    return id;
  }
  void respond(std::int32_t id, const Message& message) {
    Fields all{{":status", "200"}};
    all.insert(all.end(), message.fields.begin(), message.fields.end());
    const nghttp2_data_provider provider{{.ptr = nullptr}, &read};
    const auto list = list_of(all);
    streams[id].sent = message;
    nghttp2_submit_response(session_, id, list.data(), list.size(), message.body.empty() ? nullptr : &provider);
  }
  void reset(std::int32_t id) { nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL); }

  std::map<std::int32_t, Stream> streams;

 private:
  static std::vector<nghttp2_nv> list_of(const Fields& fields) {
    std::vector<nghttp2_nv> list;
    for (const auto& [name, value] : fields) {
      list.push_back({reinterpret_cast<std::uint8_t*>(const_cast<char*>(name.data())),
                      reinterpret_cast<std::uint8_t*>(const_cast<char*>(value.data())), name.size(), value.size(),
                      NGHTTP2_NV_FLAG_NONE});
    }
    return list;
  }
  static ReferenceSession& self(void* user_data) { return *static_cast<ReferenceSession*>(user_data); }
  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name, std::size_t name_size,
                       const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* user_data) {
    Stream& stream = self(user_data).streams[frame->hd.stream_id];
    std::string text(reinterpret_cast<const char*>(name), name_size);
    if (text.starts_with(':')) return 0;
    (stream.in_trailers ? stream.received.trailers : stream.received.fields)
        .emplace_back(std::move(text), std::string(reinterpret_cast<const char*>(value), value_size));
    return 0;
  }
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t id, const std::uint8_t* data, std::size_t size,
                     void* user_data) {
    self(user_data).streams[id].received.body.append(reinterpret_cast<const char*>(data), size);
    return 0;
  }
  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* user_data) {
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
    Stream& stream = self(user_data).streams[frame->hd.stream_id];
    stream.in_trailers = true;
    if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) stream.ended = true;
    return 0;
  }
  static int on_close(nghttp2_session*, std::int32_t id, std::uint32_t code, void* user_data) {
    Stream& stream = self(user_data).streams[id];
    stream.closed = true;
    stream.code = code;
    return 0;
  }
  static ssize_t pad(nghttp2_session*, const nghttp2_frame* frame, std::size_t max_size, void* user_data) {
    std::mt19937& random = self(user_data).random_;
    const std::size_t padding = random() % 3 == 0 ? random() % 100 : 0;
    return static_cast<ssize_t>(std::min(max_size, frame->hd.length + padding));
  }
  static ssize_t read(nghttp2_session* session, std::int32_t id, std::uint8_t* buffer, std::size_t size,
                      std::uint32_t* flags, nghttp2_data_source*, void* user_data) {
    Stream& stream = self(user_data).streams[id];
    const std::size_t count = std::min(size, stream.sent.body.size() - stream.body_sent);
    std::copy_n(stream.sent.body.data() + stream.body_sent, count, buffer);
    stream.body_sent += count;
    if (stream.body_sent == stream.sent.body.size()) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
      if (!stream.sent.trailers.empty()) {
        *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
        const auto list = list_of(stream.sent.trailers);
        nghttp2_submit_trailer(session, id, list.data(), list.size());
      }
    }
    return static_cast<ssize_t>(count);
  }

  std::mt19937& random_;
  nghttp2_session* session_ = nullptr;
};

Http2Options random_options(std::mt19937& random) {
  return {.stream_window_bytes = static_cast<std::uint32_t>(1 + random() % 100'000),
          .connection_window_bytes = static_cast<std::uint32_t>(random() % 200'000)};
}

/// Transfers bytes in both directions, in pieces, until neither side has output.
struct Wire {
  Wire(Http2Session& session, ReferenceSession& peer, std::mt19937& random)
      : ours(session), reference(peer), random_(random) {}

  template <class F>
  void run(F between) {
    for (bool moved = true; moved;) {
      between();
      std::string out;
      while (ours.produce(out, 1 + random_() % 50'000)) {
      }
      ASSERT_TRUE(reference.receive(out));
      const std::string in = reference.produce();
      for (std::size_t at = 0; at < in.size();) {
        const std::size_t size = random_() % 4 == 0 ? 1 + random_() % 20 : 1 + random_() % 20'000;
        const Result<> received = ours.receive(std::string_view(in).substr(at, size), Http2Session::TimePoint());
        ASSERT_TRUE(received) << received.error().message();
        at += size;
      }
      moved = !out.empty() || !in.empty();
    }
  }

  Http2Session& ours;
  ReferenceSession& reference;
  std::mt19937& random_;
};

TEST(Http2AgainstNghttp2, server_interoperates_with_nghttp2_client) {
  for (unsigned seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Http2Recorder events(Http2Session::Side::kServer);
    Http2Session ours(Http2Session::Side::kServer, random_options(random), events);
    events.session = &ours;
    events.consumes = true;
    ReferenceSession reference(false, random);
    std::map<std::int32_t, Message> requests;
    std::map<std::int32_t, Message> responses;
    std::map<std::int32_t, bool> given_up;
    const auto begin_request = [&] {
      const Message request = random_message(random);
      const std::int32_t id = reference.request(request);
      if (id > 0) requests[id] = request;
    };
    const auto answer_one = [&](std::int32_t id, Http2Stream& stream) {
      const Message response = responses[id] = random_message(random);
      if (random() % 2 == 0) {
        ASSERT_TRUE(ours.respond(stream, {.headers = headers_of(response.fields)}, response.body,
                                 headers_of(response.trailers), std::nullopt));
        return;
      }
      ASSERT_TRUE(ours.begin_response(stream, {.headers = headers_of(response.fields)}));
      const std::size_t half = response.body.size() / 2;
      ours.write(stream, response.body.substr(0, half));
      ours.write(stream, response.body.substr(half));
      ours.end(stream, headers_of(response.trailers));
    };
    for (int i = 0; i < 10; ++i) begin_request();
    int more = 30;
    Wire wire(ours, reference, random);
    wire.run([&] {
      for (auto& [id, seen] : events.streams) {
        if (seen.ended && seen.stream != nullptr && !responses.contains(id)) answer_one(id, *seen.stream);
      }
      if (more-- > 0) begin_request();
      if (more > 0 && random() % 4 == 0) {
        const std::int32_t id = 2 * static_cast<std::int32_t>(random() % requests.size()) + 1;
        if (!reference.streams[id].closed) {
          given_up[id] = true;
          reference.reset(id);
        }
      }
    });
    for (const auto& [id, request] : requests) {
      if (given_up[id]) continue;
      const auto& seen = events.streams[id];
      EXPECT_EQ((Message{fields_of(seen.request.headers), seen.body, fields_of(seen.trailers)}), request) << id;
      EXPECT_EQ(reference.streams[id].received, responses[id]) << id;
      EXPECT_TRUE(reference.streams[id].ended) << id;
      EXPECT_EQ(reference.streams[id].code, 0u) << id;
    }
    EXPECT_EQ(ours.open_streams(), 0u);
    EXPECT_EQ(ours.used_bytes(), 0u);
    EXPECT_EQ(ours.glitches(), 0u);
  }
}

TEST(Http2AgainstNghttp2, client_interoperates_with_nghttp2_server) {
  for (unsigned seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Http2Recorder events(Http2Session::Side::kClient);
    Http2Session ours(Http2Session::Side::kClient, random_options(random), events);
    events.session = &ours;
    events.consumes = true;
    ReferenceSession reference(true, random);
    std::map<std::int32_t, Message> requests;
    std::map<std::int32_t, Message> responses;
    std::map<std::int32_t, bool> given_up;
    const auto begin_request = [&] {
      const Message request = random_message(random);
      const bool only_head = request.body.empty();
      const RequestHead head{.method = "POST", .authority = "h", .headers = headers_of(request.fields)};
      const Result<Http2Stream*> stream = ours.request(head, only_head);
      if (!stream) return;
      requests[(*stream)->id()] = request;
      ours.write(**stream, request.body);
      ours.end(**stream, headers_of(request.trailers));
      if (random() % 8 != 0) return;
      given_up[(*stream)->id()] = true;
      ours.reset(**stream, Http2Error::kCancel);
    };
    for (int i = 0; i < 10; ++i) begin_request();
    int more = 30;
    Wire wire(ours, reference, random);
    wire.run([&] {
      for (auto& [id, seen] : reference.streams) {
        if (!seen.ended || seen.closed || responses.contains(id)) continue;
        reference.respond(id, responses[id] = random_message(random));
      }
      if (more-- > 0) begin_request();
    });
    for (const auto& [id, request] : requests) {
      if (given_up[id]) continue;
      const auto& seen = events.streams[id];
      EXPECT_EQ(reference.streams[id].received, request) << id;
      EXPECT_EQ((Message{fields_of(seen.response.headers), seen.body, fields_of(seen.trailers)}), responses[id]) << id;
      EXPECT_TRUE(seen.closed) << id;
      EXPECT_EQ(seen.code, Http2Error::kNoError) << id;
    }
    EXPECT_EQ(ours.open_streams(), 0u);
    EXPECT_EQ(ours.used_bytes(), 0u);
    EXPECT_EQ(ours.glitches(), 0u);
  }
}

}  // namespace
}  // namespace skerry::http
