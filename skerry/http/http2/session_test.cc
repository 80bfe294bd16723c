// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/session.h"

#include <gtest/gtest.h>

#include <string>

#include "skerry/http/http_error.h"
#include "skerry/http/testing/http2.h"

namespace skerry::http {
namespace {

using testing::Http2Pair;

Headers one_field(const std::string& name, const std::string& value) {
  Headers headers;
  EXPECT_TRUE(headers.add(name, value));
  return headers;
}

TEST(Http2Session, carries_a_request_and_its_response) {
  Http2Pair pair;
  RequestHead head{.method = "POST", .target = "/a?b", .authority = "example.org:80", .scheme = "http"};
  ASSERT_TRUE(head.headers.add("X-Test", "1"));
  Http2Stream& stream = **pair.client.request(head, false);
  const std::int32_t id = stream.id();
  pair.client.write(stream, "hello");
  pair.client.end(stream);
  pair.pump();
  auto& at_server = pair.server_events.streams[id];
  EXPECT_EQ(at_server.request.method, "POST");
  EXPECT_EQ(at_server.request.target, "/a?b");
  EXPECT_EQ(at_server.request.authority, "example.org:80");
  EXPECT_EQ(at_server.request.version, Version::kHttp2);
  EXPECT_EQ(at_server.request.headers, head.headers);
  EXPECT_EQ(at_server.body, "hello");
  EXPECT_TRUE(at_server.ended);
  ASSERT_TRUE(pair.server.respond(*at_server.stream, {.status = 201, .headers = one_field("a", "b")}, "body",
                                  one_field("grpc-status", "0"), std::nullopt));
  pair.pump();
  const auto& at_client = pair.client_events.streams[id];
  EXPECT_EQ(at_client.response.status, 201);
  EXPECT_EQ(at_client.response.headers, one_field("a", "b"));
  EXPECT_EQ(at_client.body, "body");
  EXPECT_EQ(at_client.trailers, one_field("grpc-status", "0"));
  EXPECT_TRUE(at_client.closed);
  EXPECT_TRUE(at_server.closed);
  EXPECT_EQ(at_client.code, Http2Error::kNoError);
  EXPECT_EQ(pair.client.open_streams() + pair.server.open_streams(), 0u);
  EXPECT_EQ(pair.client.used_bytes() + pair.server.used_bytes(), 0u);
}

TEST(Http2Session, a_response_of_head_body_and_trailers_is_one_buffer_of_three_frames) {
  Http2Pair pair;
  const std::int32_t id = pair.get("/").id();
  pair.pump();
  ASSERT_TRUE(pair.server.respond(*pair.server_events.streams[id].stream, {}, "x", one_field("a", "b"), std::nullopt));
  std::string output;
  EXPECT_FALSE(pair.server.produce(output, testing::kTestOutputBytes));
  std::vector<int> types;
  for (std::size_t at = 0; at + 9 <= output.size();) {
    types.push_back(output[at + 3]);
    at += 9 + (static_cast<std::size_t>(static_cast<unsigned char>(output[at + 1])) << 8) +
          static_cast<unsigned char>(output[at + 2]);
  }
  EXPECT_EQ(types, (std::vector<int>{1, 0, 1}));
}

TEST(Http2Session, trailers_without_a_body_are_a_frame_of_their_own) {
  Http2Pair pair;
  const std::int32_t id = pair.get("/").id();
  pair.pump();
  ASSERT_TRUE(pair.server.respond(*pair.server_events.streams[id].stream, {}, "", one_field("a", "b"), std::nullopt));
  pair.pump();
  EXPECT_TRUE(pair.client_events.streams[id].ended);
  EXPECT_EQ(pair.client_events.streams[id].trailers, one_field("a", "b"));
}

TEST(Http2Session, a_response_may_be_written_in_parts) {
  Http2Pair pair;
  const std::int32_t id = pair.get("/").id();
  pair.pump();
  Http2Stream& stream = *pair.server_events.streams[id].stream;
  ASSERT_TRUE(pair.server.begin_response(stream, {}));
  pair.pump();
  EXPECT_TRUE(pair.client_events.streams[id].head);
  EXPECT_EQ(pair.client_events.streams[id].body, "");
  pair.server.write(stream, "one");
  pair.server.write(stream, "two");
  EXPECT_EQ(stream.queued_bytes(), 6u);
  pair.pump();
  EXPECT_EQ(pair.client_events.streams[id].body, "onetwo");
  EXPECT_EQ(pair.server_events.streams[id].drained, 1);
  pair.server.write(stream, "three");
  pair.server.end(stream, one_field("a", "b"));
  pair.pump();
  EXPECT_EQ(pair.client_events.streams[id].body, "onetwothree");
  EXPECT_EQ(pair.client_events.streams[id].trailers, one_field("a", "b"));
  EXPECT_TRUE(pair.client_events.streams[id].closed);
}

TEST(Http2Session, sender_blocks_on_window_until_data_is_consumed) {
  Http2Pair pair({.stream_window_bytes = 70'000, .connection_window_bytes = 100'000});
  const std::int32_t first = pair.get("/1").id();
  const std::int32_t second = pair.get("/2").id();
  pair.pump();
  for (const std::int32_t id : {first, second}) {
    ASSERT_TRUE(
        pair.server.respond(*pair.server_events.streams[id].stream, {}, std::string(1'000'000, 'x'), {}, std::nullopt));
  }
  pair.pump();
  auto& one = pair.client_events.streams[first];
  auto& two = pair.client_events.streams[second];
  EXPECT_EQ(one.body.size(), 70'000u);
  EXPECT_EQ(two.body.size(), 70'000u);
  // Consuming one stream opens only that stream's window.
  pair.client.consume(*one.stream, one.body.size());
  pair.pump();
  EXPECT_EQ(one.body.size(), 140'000u);
  EXPECT_EQ(two.body.size(), 70'000u);
  for (int round = 0; round < 1000 && !(one.ended && two.ended); ++round) {
    if (!one.ended) pair.client.consume(*one.stream, 70'000);
    if (!two.ended) pair.client.consume(*two.stream, 70'000);
    pair.pump();
  }
  EXPECT_EQ(one.body.size(), 1'000'000u);
  EXPECT_EQ(two.body.size(), 1'000'000u);
}

TEST(Http2Session, windows_are_larger_than_the_default_on_stream_and_connection_alike) {
  Http2Pair pair;
  Http2Stream& stream = pair.post("/");
  const std::int32_t id = stream.id();
  pair.pump();
  pair.client.write(stream, std::string(400'000, 'x'));
  pair.pump();
  EXPECT_EQ(pair.server_events.streams[id].body.size(), 400'000u);
}

TEST(Http2Session, unconsumed_data_of_closed_stream_returns_to_connection_window) {
  Http2Pair pair({.stream_window_bytes = 60'000, .connection_window_bytes = 70'000});
  for (int i = 0; i < 20; ++i) {
    const std::int32_t id = pair.get("/").id();
    pair.pump();
    ASSERT_TRUE(
        pair.server.respond(*pair.server_events.streams[id].stream, {}, std::string(50'000, 'x'), {}, std::nullopt));
    pair.pump();
    ASSERT_TRUE(pair.client_events.streams[id].ended) << i;
  }
}

TEST(Http2Session, a_reset_closes_the_stream_on_both_sides) {
  Http2Pair pair;
  Http2Stream& stream = pair.post("/");
  const std::int32_t id = stream.id();
  pair.pump();
  pair.client.reset(stream, Http2Error::kCancel);
  pair.pump();
  EXPECT_TRUE(pair.client_events.streams[id].closed);
  EXPECT_EQ(pair.server_events.streams[id].code, Http2Error::kCancel);
}

TEST(Http2Session, a_request_that_is_reset_before_it_was_sent_is_closed_too) {
  Http2Pair pair;
  Http2Stream& stream = pair.get("/");
  const std::int32_t id = stream.id();
  pair.client.reset(stream, Http2Error::kCancel);
  pair.pump();
  EXPECT_TRUE(pair.client_events.streams[id].closed);
  EXPECT_EQ(pair.client.open_streams(), 0u);
  EXPECT_TRUE(pair.server_events.streams.empty());
}

TEST(Http2Session, a_response_before_the_end_of_the_request_tells_the_client_to_stop) {
  Http2Pair pair;
  const std::int32_t id = pair.post("/").id();
  pair.pump();
  ASSERT_TRUE(pair.server.respond(*pair.server_events.streams[id].stream, {.status = 413}, "no", {}, 2));
  pair.pump();
  const auto& seen = pair.client_events.streams[id];
  EXPECT_EQ(seen.response.status, 413);
  EXPECT_EQ(seen.response.headers.get("content-length"), "2");
  EXPECT_TRUE(seen.ended);
  EXPECT_FALSE(seen.closed) << "the client has time to read the refusal";
  EXPECT_EQ(pair.server.open_streams(), 0U);
  const auto now = Http2Session::TimePoint() + std::chrono::hours(1);
  ASSERT_EQ(pair.server.next_late_reset(now), now + Http2Session::kRefusalGrace);
  (void)pair.server.tick(now + Http2Session::kRefusalGrace);
  pair.pump();
  EXPECT_TRUE(seen.closed);
  EXPECT_EQ(seen.code, Http2Error::kNoError);
}

TEST(Http2Session, an_upload_that_is_cut_short_gets_the_rest_of_its_refusal) {
  Http2Pair pair;
  RequestHead head{.method = "POST", .target = "/", .authority = "h", .scheme = "http"};
  head.headers.add_validated("content-length", "100");
  Http2Stream& stream = *pair.client.request(head, false).value();
  const std::int32_t id = stream.id();
  pair.pump();
  Http2Stream& served = *pair.server_events.streams[id].stream;
  ASSERT_TRUE(pair.server.begin_response(served, {.status = 403}));
  pair.client.end(stream);
  pair.pump();
  ASSERT_FALSE(pair.server_events.streams[id].closed);
  EXPECT_FALSE(pair.server_events.streams[id].ended) << "a part must not pass for the whole body";
  pair.server.write(served, "no");
  pair.server.end(served);
  pair.pump();
  EXPECT_EQ(pair.client_events.streams[id].body, "no");
  EXPECT_EQ(pair.client_events.streams[id].code, Http2Error::kNoError);
}

TEST(Http2Session, a_refused_upload_that_the_client_ends_is_not_reset) {
  Http2Pair pair;
  Http2Stream& stream = pair.post("/");
  pair.pump();
  ASSERT_TRUE(pair.server.respond(*pair.server_events.streams[stream.id()].stream, {.status = 401}, "no", {}, 2));
  pair.pump();
  pair.client.write(stream, "in flight");
  pair.client.end(stream);
  pair.pump();
  EXPECT_EQ(pair.server.next_late_reset({}), Http2Session::TimePoint::max());
  EXPECT_EQ(pair.server.glitches(), 0U);
  EXPECT_FALSE(pair.server.finished());
}

TEST(Http2Session, the_client_opens_no_more_streams_than_the_server_allows) {
  Http2Pair pair({}, {.max_concurrent_streams = 3});
  EXPECT_EQ(pair.client.available_streams(), 100u);
  pair.pump();
  EXPECT_EQ(pair.client_events.settings, 1);
  EXPECT_EQ(pair.client.available_streams(), 3u);
  std::int32_t last = 0;
  for (int i = 0; i < 3; ++i) last = pair.get("/").id();
  EXPECT_EQ(pair.client.available_streams(), 0u);
  const Result<Http2Stream*> refused = pair.client.request({.authority = "h"}, true);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(is_retry_safe(refused.error()));
  pair.pump();
  ASSERT_TRUE(pair.server.respond(*pair.server_events.streams[last].stream, {}, "", {}, 0));
  pair.pump();
  EXPECT_EQ(pair.client.available_streams(), 1u);
}

TEST(Http2Session, graceful_shutdown_sends_two_goaways_and_loses_no_request) {
  Http2Pair pair;
  const std::int32_t before = pair.get("/before").id();
  pair.pump();
  // A request in flight when the server starts to shut down.
  const std::int32_t meanwhile = pair.get("/meanwhile").id();
  pair.server.begin_shutdown();
  pair.pump();
  ASSERT_EQ(pair.client_events.goaways.size(), 1u);
  EXPECT_EQ(pair.client_events.goaways[0].first, 0x7fffffff);
  EXPECT_EQ(pair.server_events.pings, 1);
  EXPECT_TRUE(pair.server_events.streams[meanwhile].head);
  EXPECT_EQ(pair.client.available_streams(), 0u);
  pair.server.finish_shutdown();
  pair.pump();
  ASSERT_EQ(pair.client_events.goaways.size(), 2u);
  EXPECT_EQ(pair.client_events.goaways[1], (std::pair<std::int32_t, Http2Error>(meanwhile, Http2Error::kNoError)));
  for (const std::int32_t id : {before, meanwhile}) {
    ASSERT_TRUE(pair.server.respond(*pair.server_events.streams[id].stream, {}, "ok", {}, std::nullopt));
  }
  EXPECT_FALSE(pair.server.finished());
  pair.pump();
  EXPECT_EQ(pair.client_events.streams[before].body, "ok");
  EXPECT_EQ(pair.client_events.streams[meanwhile].body, "ok");
  EXPECT_TRUE(pair.server.finished());
  EXPECT_TRUE(pair.client.finished());
}

TEST(Http2Session, streams_above_the_last_one_of_a_goaway_are_closed_as_not_processed) {
  Http2Pair pair;
  const std::int32_t first = pair.get("/1").id();
  pair.pump();
  const std::int32_t second = pair.get("/2").id();
  std::string lost;
  pair.client.produce(lost, testing::kTestOutputBytes);
  pair.server.finish_shutdown();
  pair.pump();
  EXPECT_FALSE(pair.client_events.streams[first].closed);
  EXPECT_TRUE(pair.client_events.streams[second].closed);
  EXPECT_EQ(pair.client_events.streams[second].code, Http2Error::kRefusedStream);
}

TEST(Http2Session, interim_responses_are_skipped) {
  Http2Pair pair;
  RequestHead head{.method = "POST", .authority = "h"};
  ASSERT_TRUE(head.headers.add("expect", "100-continue"));
  const std::int32_t id = (*pair.client.request(head, false))->id();
  pair.pump();
  Http2Stream& stream = *pair.server_events.streams[id].stream;
  EXPECT_TRUE(stream.expects_continue());
  pair.server.send_continue(stream);
  pair.pump();
  EXPECT_FALSE(pair.client_events.streams[id].head);
  ASSERT_TRUE(pair.server.respond(stream, {.status = 200}, "ok", {}, std::nullopt));
  pair.pump();
  EXPECT_EQ(pair.client_events.streams[id].response.status, 200);
}

TEST(Http2Session, omits_connection_specific_headers) {
  Http2Pair pair;
  RequestHead head{.authority = "h"};
  for (const char* name : {"connection", "keep-alive", "transfer-encoding", "upgrade", "host", "content-length"}) {
    ASSERT_TRUE(head.headers.add(name, "x"));
  }
  ASSERT_TRUE(head.headers.add("te", "gzip"));
  ASSERT_TRUE(head.headers.add("kept", "y"));
  const std::int32_t id = (*pair.client.request(head, true))->id();
  pair.pump();
  EXPECT_EQ(pair.server_events.streams[id].request.headers, one_field("kept", "y"));
}

TEST(Http2Session, sends_request_content_length_when_known) {
  Http2Pair pair;
  RequestHead head{.method = "POST", .authority = "h"};
  ASSERT_TRUE(head.headers.add("content-length", "4"));
  Http2Stream* stream = *pair.client.request(head, false);
  const std::int32_t id = stream->id();
  pair.client.write(*stream, "body");
  pair.client.end(*stream, {});
  pair.pump();
  EXPECT_EQ(pair.server_events.streams[id].request.headers, one_field("content-length", "4"));
  EXPECT_TRUE(pair.server_events.streams[id].ended);
}

TEST(Http2Session, trace_ids_do_not_evict_hpack_entries) {
  Http2Pair pair;
  const auto answered_bytes = [&pair](const std::string& name, const std::string& value) {
    const std::int32_t id = pair.get("/").id();
    pair.pump();
    EXPECT_TRUE(pair.server.respond(*pair.server_events.streams[id].stream, {.headers = one_field(name, value)}, {}, {},
                                    std::nullopt));
    return pair.pump().second;
  };
  const std::string kept(1000, 'k');
  ASSERT_GT(answered_bytes("x-kept", kept), 500U);
  // As entries of 74 bytes they would fill the table of 4096 bytes more than once.
  for (int i = 0; i < 100; ++i) answered_bytes("x-trace-id", fmt::format("{:032x}", i));
  EXPECT_LT(answered_bytes("x-kept", kept), 100U);
}

TEST(Http2Session, a_field_that_arrives_never_indexed_is_passed_on_in_that_way) {
  RequestHead head{.method = "GET", .target = "/", .authority = "a", .scheme = "http"};
  ASSERT_TRUE(head.headers.add("x-plain", "1"));
  ASSERT_TRUE(head.headers.add("cookie", "a=1"));
  ASSERT_TRUE(head.headers.add("cookie", "b=" + std::string(1000, 'k')));
  internal::SecretFields::mark_last(head.headers);
  // The second hop sends what the first has received, with the cookies joined.
  for (int hop = 0; hop < 2; ++hop) {
    Http2Pair pair;
    std::int32_t id = 0;
    for (int repetition = 0; repetition < 2; ++repetition) {
      id = (*pair.client.request(head, true))->id();
      EXPECT_GT(pair.pump().first, 500U) << hop << " " << repetition;
    }
    head.headers = pair.server_events.streams[id].request.headers;
    EXPECT_FALSE(internal::SecretFields::has(head.headers, 0));
    ASSERT_EQ(head.headers.size(), 2U);
    EXPECT_TRUE(internal::SecretFields::has(head.headers, 1));
  }
}

TEST(Http2Session, a_path_that_arrives_never_indexed_is_passed_on_in_that_way) {
  RequestHead head{.method = "POST", .target = "/" + std::string(1000, 'k'), .authority = "a", .scheme = "http"};
  internal::SecretFields::mark_target(head.headers);
  for (int hop = 0; hop < 2; ++hop) {
    Http2Pair pair;
    std::int32_t id = 0;
    for (int repetition = 0; repetition < 2; ++repetition) {
      id = (*pair.client.request(head, true))->id();
      EXPECT_GT(pair.pump().first, 500U) << hop << " " << repetition;
    }
    head = pair.server_events.streams[id].request;
  }
}

TEST(Http2Session, removing_other_fields_keeps_what_is_never_indexed) {
  Headers headers;
  ASSERT_TRUE(headers.add("x-large", std::string(100'000, 'k')));
  ASSERT_TRUE(headers.add("x-secret", "1"));
  internal::SecretFields::mark_last(headers);
  internal::SecretFields::mark_target(headers);
  headers.remove_if([](Headers::Field field) { return field.name == "x-large"; });
  ASSERT_EQ(headers, one_field("x-secret", "1"));
  EXPECT_TRUE(internal::SecretFields::has(headers, 0));
  EXPECT_TRUE(internal::SecretFields::has_target(headers));
}

TEST(Http2Session, a_client_names_the_way_out_if_the_server_answers_in_http_1) {
  Http2Pair pair;
  const Result<> received = pair.client.receive("HTTP/1.1 400 Bad Request\r\n\r\n", {});
  ASSERT_FALSE(received);
  EXPECT_TRUE(received.error().message().contains("protocol: http1")) << received.error().message();
}

TEST(Http2Session, te_trailers_is_sent_as_grpc_needs_it) {
  Http2Pair pair;
  const std::int32_t id =
      (*pair.client.request({.authority = "h", .headers = one_field("te", "trailers")}, true))->id();
  pair.pump();
  EXPECT_EQ(pair.server_events.streams[id].request.headers, one_field("te", "trailers"));
}

TEST(Http2Session, rejects_invalid_outgoing_messages) {
  Http2Pair pair;
  EXPECT_FALSE(pair.client.request({.method = "G T", .authority = "h"}, true));
  EXPECT_FALSE(pair.client.request({.target = "a", .authority = "h"}, true));
  EXPECT_FALSE(pair.client.request({.target = "/ ", .authority = "h"}, true));
  EXPECT_FALSE(pair.client.request({.authority = ""}, true));
  const std::int32_t id = pair.get("/").id();
  pair.pump();
  Http2Stream& stream = *pair.server_events.streams[id].stream;
  EXPECT_FALSE(pair.server.respond(stream, {.status = 99}, "", {}, std::nullopt));
  EXPECT_FALSE(pair.server.respond(stream, {.status = 600}, "", {}, std::nullopt));
}

TEST(Http2Session, transfers_many_headers) {
  Http2Pair pair;
  RequestHead head{.authority = "h"};
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(head.headers.add("name-" + std::to_string(i), std::to_string(i)));
  const std::int32_t id = (*pair.client.request(head, true))->id();
  pair.pump();
  EXPECT_EQ(pair.server_events.streams[id].request.headers, head.headers);
}

TEST(Http2Session, produces_output_in_bounded_batches) {
  Http2Pair pair;
  const std::int32_t id = pair.get("/").id();
  pair.pump();
  ASSERT_TRUE(
      pair.server.respond(*pair.server_events.streams[id].stream, {}, std::string(300'000, 'x'), {}, std::nullopt));
  std::string output;
  EXPECT_TRUE(pair.server.produce(output, 50'000));
  EXPECT_LT(output.size(), 50'000u + 16'384 + 100);
}

TEST(Http2Session, unread_streams_do_not_block_others_below_buffer_limit) {
  constexpr std::size_t kBodyBytes = 1'000'000;
  const Http2Options options{
      .stream_window_bytes = 100'000, .connection_window_bytes = 200'000, .max_connection_bytes = 1'500'000};
  Http2Pair pair(options);
  pair.pump();
  for (int i = 0; i < 20; ++i) pair.get("/");
  pair.pump();
  for (auto& [id, seen] : pair.server_events.streams) {
    ASSERT_TRUE(pair.server.respond(*seen.stream, {}, std::string(kBodyBytes, 'x'), {}, kBodyBytes));
  }
  pair.pump();
  std::size_t received = 0;
  for (const auto& [id, seen] : pair.client_events.streams) received += seen.body.size();
  EXPECT_GT(received, options.max_connection_bytes);
  EXPECT_LE(received, options.max_connection_bytes + options.connection_window_bytes);
  EXPECT_EQ(pair.client.buffered_bytes(), received + pair.client.used_bytes());
  // Reading resumes the streams.
  pair.client_events.consumes = true;
  for (auto& [id, seen] : pair.client_events.streams) pair.client.consume(*seen.stream, seen.body.size());
  pair.pump();
  for (const auto& [id, seen] : pair.client_events.streams) EXPECT_EQ(seen.body.size(), kBodyBytes);
}

}  // namespace
}  // namespace skerry::http
