// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/multipart.h"

#include <gtest/gtest.h>

#include "skerry/testing/http.h"

namespace skerry::http {
namespace {

using skerry::testing::make_request;

constexpr std::string_view kForm =
    "--xx\r\nContent-Disposition: form-data; name=\"title\"\r\n\r\nA \r\n--x title\r\n"
    "--xx\r\nContent-Disposition: form-data; name=\"photo\"; filename=\"C:\\\\pictures\\\\me.png\"\r\n"
    "Content-Type: image/png\r\n\r\n\r\n\r\n--\r\n"
    "--xx\r\nContent-Disposition: form-data; name=\"empty\"\r\n\r\n\r\n--xx--\r\nand what follows";

/// The parts of a form that arrives in pieces of that size, or the error.
std::string parts_of(std::string_view form, std::size_t piece, MultipartLimits limits = {}) {
  MultipartParser parser("xx", limits);
  std::string told;
  while (true) {
    const Result<MultipartEvent> event = parser.next();
    if (!event) return told + "!" + event.error().message();
    switch (*event) {
      case MultipartEvent::kNeedMore:
        if (form.empty()) return told + "...";
        parser.append(form.substr(0, piece));
        form.remove_prefix(std::min(piece, form.size()));
        break;
      case MultipartEvent::kPart:
        told += "[" + std::to_string(parser.headers().size()) + ":";
        break;
      case MultipartEvent::kData:
        told += parser.data();
        break;
      case MultipartEvent::kPartEnd:
        told += "]";
        break;
      case MultipartEvent::kEnd:
        return told;
    }
  }
}

TEST(Multipart, parsing_is_independent_of_input_split) {
  for (std::size_t piece = 1; piece <= kForm.size(); ++piece) {
    EXPECT_EQ(parts_of(kForm, piece), "[1:A \r\n--x title][2:\r\n\r\n--][1:]") << piece;
  }
  EXPECT_EQ(parts_of("\r\n--xx--", 1), "");
}

TEST(Multipart, rejects_malformed_input) {
  for (const std::string_view wrong :
       {"hello\r\n--xx\r\n", "--xy\r\n\r\n", "--xx \r\n\r\n", "--xx\n\n", "--xx\r\nno colon\r\n\r\n",
        "--xx\r\na: b\nc: d\r\n\r\n", "--xx\r\n a: folded\r\n\r\n"}) {
    EXPECT_NE(parts_of(wrong, 5).find('!'), std::string::npos) << wrong;
  }
  EXPECT_EQ(parts_of("--xx\r\na: b\r\n\r\nbody\r\n--x", 5), "[1:body...") << "cut off";
}

TEST(Multipart, parts_and_their_heads_are_bounded) {
  std::string many;
  for (int i = 0; i < 4; ++i) many += "--xx\r\na: b\r\n\r\n\r\n";
  EXPECT_EQ(parts_of(many, 50, {.max_parts = 3}), "[1:][1:][1:]!the form has more than 3 parts");
  const std::string long_head = "--xx\r\na: " + std::string(200, 'b') + "\r\nc: " + std::string(200, 'd') + "\r\n\r\n";
  EXPECT_NE(parts_of(long_head, 50, {.max_part_head_bytes = 300}).find('!'), std::string::npos);
}

Request form_request(std::string body, std::string type = "multipart/form-data; boundary=xx") {
  return make_request("POST", "/", {{"content-type", type}}, std::move(body));
}

TEST(Multipart, a_handler_reads_fields_and_files_one_after_the_other) {
  Routes routes;
  routes.post("/", [](Request request) -> Task<Response> {
    std::string told;
    MultipartReader form = co_await MultipartReader::open(request);
    while (std::optional<FormPart> part = co_await form.next()) {
      told += part->name + "(" + part->file_name.value_or("-") + "," + part->content_type + ")";
      if (part->name == "photo") continue;
      told += co_await form.read_all(100);
    }
    co_return text(told);
  });
  EXPECT_EQ(skerry::testing::send_request(routes, form_request(std::string(kForm))).body.bytes(),
            "title(-,text/plain)A \r\n--x titlephoto(me.png,image/png)empty(-,text/plain)");
  EXPECT_EQ(skerry::testing::send_request(routes, form_request("--xx\r\n")).status, 400) << "cut off";
  EXPECT_EQ(skerry::testing::send_request(routes, form_request("--xx\r\na: b\r\n\r\n\r\n--xx--")).status, 400)
      << "a part without a name";
  EXPECT_EQ(skerry::testing::send_request(routes, form_request("", "multipart/form-data")).status, 400)
      << "no boundary";
  EXPECT_EQ(skerry::testing::send_request(routes, form_request("", "text/plain")).status, 415);
  const std::string large =
      "--xx\r\nContent-Disposition: form-data; name=a\r\n\r\n" + std::string(101, 'a') + "\r\n--xx--";
  EXPECT_EQ(skerry::testing::send_request(routes, form_request(large)).status, 413);
}

struct Title {
  std::string title;
  std::optional<int> pages;
};
BOOST_DESCRIBE_STRUCT(Title, (), (title, pages))

TEST(Multipart, a_form_without_files_becomes_a_struct) {
  Routes routes;
  routes.post("/", [](FromForm<Title> form) -> Task<Title> { co_return *form; });
  const auto part = [](const std::string& parameters, const std::string& value) {
    return "--xx\r\nContent-Disposition: form-data; " + parameters + "\r\n\r\n" + value + "\r\n";
  };
  const std::string fields = part("name=title", "Ulysses") + part("name=pages", "730");
  EXPECT_EQ(skerry::testing::send_request(routes, form_request(fields + "--xx--")).body.bytes(),
            R"({"title":"Ulysses","pages":730})");
  const Response file =
      skerry::testing::send_request(routes, form_request(part("name=title; filename=a", "x") + "--xx--"));
  EXPECT_EQ(file.status, 400);
  EXPECT_NE(file.body.bytes().find("title: unexpected file upload"), std::string::npos);
}

TEST(Multipart, a_compressed_form_is_refused_with_415) {
  Request request = form_request("--xx--");
  ASSERT_TRUE(request.headers.add("content-encoding", "gzip"));
  const Result<MultipartReader> form = MultipartReader::open(request);
  ASSERT_FALSE(form);
  EXPECT_EQ(error_response(form.error()).status, 415);
}

}  // namespace
}  // namespace skerry::http
