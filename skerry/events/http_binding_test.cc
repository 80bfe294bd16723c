// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/http_binding.h"

#include <gtest/gtest.h>

#include "skerry/events/cloud_event.h"
#include "skerry/http/http_error.h"

namespace skerry::events {
namespace {

using HeaderList = std::vector<std::pair<std::string, std::string>>;

http::Headers headers_from(const HeaderList& list) {
  http::Headers headers;
  for (const auto& [name, value] : list) EXPECT_TRUE(headers.add(name, value));
  return headers;
}

Result<std::vector<Envelope>> decode_binary(HeaderList more, std::string body = {}) {
  more.insert(more.end(), {{"Ce-SpecVersion", "1.0"}, {"ce-id", "1"}, {"ce-source", "/s"}, {"ce-type", "t"}});
  return decode_http(headers_from(more), std::move(body));
}

std::string json_event(const std::string& members) {
  return R"({"specversion":"1.0","id":"1","source":"/s","type":"t")" + members + "}";
}

Result<std::vector<Envelope>> decode_as(const std::string& type, std::string body) {
  return decode_http(headers_from({{"content-type", type}}), std::move(body));
}

Result<std::vector<Envelope>> decode_structured(const std::string& members) {
  return decode_as("Application/CloudEvents+JSON; charset=UTF-8", json_event(members));
}

Envelope envelope_with(std::string content_type, std::string data) {
  return {.attributes = {{"specversion", "1.0"},
                         {"id", "1"},
                         {"source", "/s"},
                         {"type", "t"},
                         {"datacontenttype", std::move(content_type)}},
          .data = std::move(data)};
}

void expect_refusal(const Result<std::vector<Envelope>>& result, std::string_view text, int status = 400) {
  ASSERT_FALSE(result) << text;
  EXPECT_TRUE(result.error().message().contains(text)) << result.error().message();
  EXPECT_EQ(http::status_of(result.error()), status);
}

TEST(HttpBinding, reads_binary_mode_with_extensions) {
  const auto events = decode_binary({{"CE-Tenant", "blue"}, {"content-type", "text/plain"}, {"x-other", "x"}}, "hi");
  Envelope expected = envelope_with("text/plain", "hi");
  expected.attributes["tenant"] = "blue";
  EXPECT_EQ(events.value(), std::vector{expected});
}

TEST(HttpBinding, percent_encodes_header_values) {
  Envelope event = envelope_with("text/plain; charset=utf-8", "");
  event.attributes["subject"] = "Euro € \"100%\"";
  http::Headers headers;
  const std::string body = encode_http(event, ContentMode::kBinary, headers);
  EXPECT_EQ(headers.get("ce-subject"), "Euro%20%E2%82%AC%20%22100%25%22");
  EXPECT_EQ(headers.get("content-type"), "text/plain; charset=utf-8");
  EXPECT_EQ(decode_http(headers, body).value(), std::vector{event});
}

TEST(HttpBinding, decodes_header_values_once) {
  const HeaderList cases{
      {"%2541", "%41"}, {"%e2%82%ac", "€"}, {"100%", "100%"}, {"5%x a", "5%x a"}, {R"("a \"b\"")", "a \"b\""}};
  for (const auto& [sent, read] : cases)
    EXPECT_EQ(decode_binary({{"ce-subject", sent}}).value()[0].get("subject"), read);
  expect_refusal(decode_binary({{"ce-subject", "%C0%A0"}}), "subject must be UTF-8");
  expect_refusal(decode_binary({{"ce-subject", "a%0D%0Ab"}}), "control characters");
}

TEST(HttpBinding, keeps_the_text_of_json_data) {
  const std::string data = R"({"n": 12345678901234567890123, "price":1.10, "s":"\"},:", "data":[1,{}]})";
  const Envelope event =
      decode_structured(R"(,"data" : )" + data + R"( ,"count":7,"on":true,"subject":null)").value()[0];
  Envelope expected = envelope_with("application/json", data);
  expected.attributes.insert({{"count", "7"}, {"on", "true"}});
  EXPECT_EQ(event, expected);
}

TEST(HttpBinding, chooses_the_data_member_by_content_type) {
  const std::vector<std::pair<Envelope, std::string>> cases{
      {envelope_with("application/vnd.a+json", "[1.0]"), R"("data":[1.0])"},
      {envelope_with("application/json", "\"text\""), R"("data":"text")"},
      {envelope_with("application/json", "{oops"), R"("data_base64":"e29vcHM=")"},
      {envelope_with("application/xml", "<a b=\"c\"/>"), R"("data":"<a b=\"c\"/>")"},
      {envelope_with("text/plain", "\xff"), R"("data_base64":"/w==")"},
      {envelope_with("application/protobuf", "abc"), R"("data_base64":"YWJj")"},
      {envelope_with("application/json", ""), R"("type":"t"})"}};
  for (const auto& [event, member] : cases) {
    http::Headers headers;
    const std::string body = encode_http(event, ContentMode::kStructured, headers);
    EXPECT_TRUE(body.contains(member)) << body;
    EXPECT_EQ(decode_http(headers, body).value(), std::vector{event});
  }
}

TEST(HttpBinding, reads_a_batch_whole_or_not_at_all) {
  const std::string type = "application/cloudevents-batch+json";
  const auto events =
      decode_as(type, "\xef\xbb\xbf[" + json_event(R"(,"data":[1,2])") + ",\r\n" + json_event("") + "]");
  ASSERT_EQ(events.value().size(), 2U);
  EXPECT_EQ(events->front().data, "[1,2]");
  EXPECT_TRUE(decode_as(type, "[]").value().empty());
  expect_refusal(decode_as(type, "[" + json_event("") + ",{}]"), "event 2 of the batch");
  expect_refusal(decode_as(type, json_event("")), "JSON array");
  std::string large = "[0";
  for (std::size_t i = 0; i < kMaxBatchEvents; ++i) large += ",0";
  expect_refusal(decode_as(type, large + "]"), "at most 1000", 413);
}

TEST(HttpBinding, names_what_is_wrong) {
  expect_refusal(decode_as("application/json", "{}"), "not a CloudEvent");
  expect_refusal(decode_as("application/cloudevents+avro", ""), "unsupported event format", 415);
  expect_refusal(decode_as("application/cloudevents+json", R"({"specversion":"0.3"})"), "specversion must be 1.0");
  expect_refusal(decode_as("application/cloudevents+json", R"({"specversion":"1.0"})"), "id is missing");
  expect_refusal(decode_binary({{"ce-id", "2"}}), "duplicate header ce-id");
  expect_refusal(decode_binary({{"ce-my_name", "x"}}), "invalid attribute name \"my_name\"");
  expect_refusal(decode_binary({{"ce-time", "yesterday"}}), "RFC 3339");
  expect_refusal(decode_binary({{"ce-subject", std::string(kMaxAttributeBytes + 1, 'x')}}), "at most 1024 bytes");
  expect_refusal(decode_structured(R"(,"tenant":{})"), "tenant must be a string");
  expect_refusal(decode_structured(R"(,"data":1,"data_base64":"AA==")"), "not both");
  expect_refusal(decode_structured(R"(,"data_base64":"?")"), "not valid Base64");
}

TEST(HttpBinding, writes_records_that_subscribers_read) {
  Envelope event = envelope_with("application/json", "{}");
  event.attributes.insert(
      {{"subject", "o1"}, {"traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"}});
  const kafka::Record record = envelope_record(event, "orders");
  EXPECT_EQ(record.key, "o1");
  EXPECT_TRUE(decode_event(record.headers, *record.value).value().trace.valid());
  event.attributes["partitionkey"] = "o1";
  EXPECT_EQ(record_envelope(record).value(), event);
  event.attributes["partitionkey"] = "u7";
  EXPECT_EQ(envelope_record(event, "orders").key, "u7");
}

TEST(HttpBinding, reads_structured_and_plain_records) {
  const kafka::Record structured{
      .topic = "a", .value = json_event(R"(,"data":1)"), .headers = {{"content-type", "application/cloudevents+json"}}};
  EXPECT_EQ(record_envelope(structured).value(), envelope_with("application/json", "1"));

  const Envelope plain =
      record_envelope({.topic = "a", .partition = 2, .offset = 5, .key = "\xff", .value = "[]"}).value();
  EXPECT_EQ(plain.get("id"), "2-5-0");
  EXPECT_EQ(plain.get("source"), "kafka:a");
  EXPECT_EQ(plain.get("datacontenttype"), "application/json");
  EXPECT_EQ(plain.get("partitionkey"), "");
  EXPECT_FALSE(record_envelope({.topic = "a", .headers = {{"ce_id", "1"}}}));
}

}  // namespace
}  // namespace skerry::events
