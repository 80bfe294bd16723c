// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers. A test compiles this file.
#include "skerry/base/byte_order.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/error.h"
#include "skerry/base/json.h"
#include "skerry/base/json_writer.h"
#include "skerry/base/model.h"
#include "skerry/base/result.h"

namespace skerry {

using namespace std::chrono_literals;

struct LockedFile {
  void unlock();
};
void create_user(std::string_view id);
Result<int> parse_port(std::string_view text);

void byte_order_sample(std::string bytes, std::string_view view) {
  append_integer(bytes, std::uint32_t{7});
  auto seven = take_integer<std::uint32_t>(view);
}

void clock_sample() { const auto deadline = steady_now() + 200ms; }

void defer_sample(LockedFile& file) {
  Defer unlock([&] { file.unlock(); });
}

Error error_sample(std::string_view id) { return Error::not_found("no user {}", id); }

void code_sample(const Error& error, std::string_view id) {
  if (error.code() == Code::kNotFound) create_user(id);
}

struct Item {
  std::string sku;
  std::uint32_t quantity = 1;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"sku"};
};
BOOST_DESCRIBE_STRUCT(Item, (), (sku, quantity))

void json_sample() {
  Result<Item> item = parse_json<Item>(R"({"sku":"pear","quantity":-1})");
  // INVALID_ARGUMENT: quantity: expected an integer from 0 to 4294967295, got -1
}

void json_writer_sample() {
  JsonWriter json;
  json.begin_object().key("data").begin_array().value("a").value(1).end_array().end_object();
  std::string text = std::move(json).text();  // {"data":["a",1]}
}

struct Article {
  Uuid id;
  Timestamp created_at;
  std::optional<Date> due;
};
BOOST_DESCRIBE_STRUCT(Article, (), (id, created_at, due))

struct NewArticle {
  std::string title;
  std::vector<std::string> tag_list;
  static constexpr auto kJsonNames = JsonNames::kCamelCase;
  static constexpr auto kRules = rules(field(&NewArticle::title).length(1, 200));
};
BOOST_DESCRIBE_STRUCT(NewArticle, (), (title, tag_list))

void keyed_sample() {
  using Tags = Keyed<"tags", std::vector<std::string>>;
  std::string json = to_json(Tags{{"sea"}});  // {"tags":["sea"]}
}

void patch_sample() {
  Patch<std::string> bio = nullptr;
  std::optional<std::string> stored = "gardener";
  bio.apply_to(stored);  // nullopt
}

Result<> result_sample(std::string_view text) {
  Result<int> port = parse_port(text);
  if (!port) return fail(std::move(port));
  return {};
}

}  // namespace skerry
