// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/upload.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "skerry/base/model.h"
#include "skerry/http/middleware.h"
#include "skerry/testing/http.h"

namespace skerry::http::upload_test {

bool has_content(const http::Upload& file) { return !file.bytes.empty(); }

struct Application {
  std::string name;
  http::Upload letter;
  std::vector<http::Upload> references;
  static constexpr auto kRules = rules(field(&Application::letter).check(has_content, "the file is empty"),
                                       field(&Application::references).max_items(2));
};
BOOST_DESCRIBE_STRUCT(Application, (), (name, letter, references))

Task<http::Response> apply(http::FromForm<Application> form) {
  std::string seen =
      fmt::format("{} {} {} {}", form->name, form->letter.file_name, form->letter.content_type, form->letter.bytes);
  for (const Upload& file : form->references) seen += fmt::format(" {}={}", file.file_name, file.bytes);
  co_return text(seen);
}

std::string part(std::string_view disposition, std::string_view content) {
  return fmt::format("--b\r\nContent-Disposition: form-data; {}\r\n\r\n{}\r\n", disposition, content);
}

std::string letter() { return part("name=letter; filename=a.pdf\r\nContent-Type: application/pdf", "%PDF\xff"); }

std::string post(const std::string& parts, std::string_view target = "/applications",
                 std::string_view type = "multipart/form-data; boundary=b") {
  Routes app;
  app.post("/applications", apply, {http::limit_parsed_body(20 << 20)});
  app.post("/small", apply, {limit_parsed_body(10)});
  app.post("/json", [](FromJson<Application>) -> Task<> { co_return; });
  const std::string body = type.starts_with("multipart") ? parts + "--b--\r\n" : parts;
  const Response response = skerry::testing::send_request(
      app, skerry::testing::make_request("POST", std::string(target), {{"content-type", type}}, body));
  if (response.status == 200) return response.body.bytes();
  return fmt::format("{} {}", response.status,
                     parse_json<Keyed<"error", Keyed<"message", std::string>>>(response.body.bytes())->value.value);
}

TEST(Upload, files_arrive_beside_the_other_fields) {
  EXPECT_EQ(post(part("name=references; filename=r", "1") + letter() + part("name=name", "Ann") +
                 part(R"(name="references[]"; filename=r)", "2")),
            "Ann a.pdf application/pdf %PDF\xff r=1 r=2");
  EXPECT_EQ(post(letter() + part(R"(name=references; filename="")", "")), " a.pdf application/pdf %PDF\xff");
}

TEST(Upload, a_missing_surplus_or_invalid_file_names_its_field) {
  EXPECT_EQ(post(part(R"(name=letter; filename="")", "")), "400 letter: this field is required");
  EXPECT_EQ(post(part("name=letter; filename=a", "")), "400 letter: the file is empty");
  EXPECT_EQ(post(letter() + letter()), "400 letter: expected only one file");
  EXPECT_EQ(post(part("name=name; filename=a", "x")), "400 name: unexpected file upload");
  const std::string reference = part("name=references; filename=r", "1");
  EXPECT_EQ(post(letter() + reference + reference + reference), "400 references: expected at most 2 items");
}

TEST(Upload, text_cannot_pose_as_a_file) {
  EXPECT_TRUE(post(part("name=letter", "a.pdf")).starts_with("400 letter: expected a file;"));
  EXPECT_TRUE(post("letter=a.pdf", "/applications", "application/x-www-form-urlencoded")
                  .starts_with("400 letter: expected a file;"));
  EXPECT_EQ(post(R"({"letter":"a.pdf"})", "/json", "application/json"),
            "400 letter: expected a file in a multipart form");
  EXPECT_TRUE(post("{}", "/applications", "application/json").contains("content-type multipart/form-data"));
}

TEST(Upload, the_limit_covers_the_whole_form) {
  EXPECT_EQ(post(letter() + part("name=name", "12345"), "/small"), "12345 a.pdf application/pdf %PDF\xff");
  EXPECT_EQ(post(letter() + part("name=name", "123456"), "/small"), "413 the form is larger than 10 bytes");
}

TEST(Upload, the_name_is_read_as_common_clients_write_it) {
  const auto name_of = [](std::string_view parameters) {
    const std::string seen = post(part(fmt::format("name=letter; {}", parameters), "x"));
    return seen.substr(1, seen.find(" text/plain") - 1);
  };
  EXPECT_EQ(name_of(R"(filename="C:\x\f.txt")"), "f.txt");
  EXPECT_EQ(name_of(R"(filename="C:\\x\\a \"b\".txt")"), "a \"b\".txt");
  EXPECT_EQ(name_of(R"(filename="=?utf-8?B?w6Q=?="; filename*=UTF-8'de'..%2F%C3%A4)"), "ä");
  EXPECT_EQ(name_of("filename=plain; filename*=utf-8''a%0Ab"), "plain");
  EXPECT_EQ(name_of("filename=\"caf\xe9\""), "caf\xEF\xBF\xBD");
}

}  // namespace skerry::http::upload_test
