// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/wire.h"

#include <gtest/gtest.h>

namespace skerry::sql::internal::postgres {
namespace {

using namespace std::string_literals;

void feed(ReplyBuffer& buffer, std::string_view bytes) {
  while (!bytes.empty()) {
    const std::span<char> space = buffer.space();
    const std::size_t size = bytes.copy(space.data(), space.size());
    buffer.add(size);
    bytes.remove_prefix(size);
  }
}

std::string described_column(const std::string& name, char type) {
  return name + std::string(10, '\0') + type + std::string(8, '\0');
}

// A bigint and a text.
ResultShape id_and_name() {
  return read_row_description("\0\2"s + described_column("id", 20) + described_column("name", 25)).value();
}

TEST(PostgresWire, a_reply_appears_once_its_last_byte_has_arrived) {
  const std::string body(200'000, 'x');
  std::string bytes;
  append_copy_data(bytes, body);
  ReplyBuffer buffer;
  feed(buffer, "Z\0\0\0\5I"s + bytes.substr(0, bytes.size() - 1));
  EXPECT_EQ(buffer.next().value().body, "I");
  EXPECT_FALSE(buffer.next());
  feed(buffer, "x");
  EXPECT_TRUE(buffer.peek().value().body == body);
  EXPECT_EQ(buffer.next().value().type, ReplyType::kCopyData);
  buffer.shrink();
  EXPECT_LE(buffer.space().size(), 64U * 1024);
}

TEST(PostgresWire, an_announced_length_reserves_nothing_and_an_impossible_one_is_malformed) {
  ReplyBuffer huge;
  feed(huge, "D\x7f\xff\xff\xff");
  EXPECT_FALSE(huge.next());
  EXPECT_LE(huge.space().size(), 64U * 1024);
  for (const std::string& header : {"D\0\0\0\3"s, "D\xff\xff\xff\xff"s}) {
    ReplyBuffer buffer;
    feed(buffer, header);
    EXPECT_EQ(buffer.next().value().type, ReplyType::kMalformed);
  }
}

TEST(PostgresWire, text_and_binary_rows_give_the_same_values) {
  std::vector<Value> text;
  std::vector<Value> binary;
  ASSERT_TRUE(read_data_row("\0\2\0\0\0\2-2\xff\xff\xff\xff"s, id_and_name(), false, text));
  ASSERT_TRUE(
      read_data_row("\0\2\0\0\0\x08"s + std::string(7, '\xff') + "\xfe\xff\xff\xff\xff", id_and_name(), true, binary));
  EXPECT_TRUE(text == values(-2, nullptr));
  EXPECT_TRUE(binary == text);
}

TEST(PostgresWire, a_row_that_does_not_fit_its_description_is_refused) {
  std::vector<Value> read;
  for (const std::string& body : {"\0\1\0\0\0\0"s, "\0\2\xff\xff\xff\xff\0\0\0\2x"s, "\0\2\0\0\0\1x\0\0\0\0"s,
                                  "\0\2\xff\xff\xff\xff\0\0\0\0x"s, ""s}) {
    EXPECT_FALSE(read_data_row(body, id_and_name(), true, read));
  }
  EXPECT_FALSE(read_row_description("\0\2"s + described_column("id", 20)));
}

TEST(PostgresWire, a_bind_asks_for_binary_only_where_the_shape_has_such_a_form) {
  const ResultShape shape = id_and_name();
  std::string out;
  append_bind(out, "s", values(12, nullptr), &shape);
  EXPECT_EQ(out, "B\0\0\0\x1b\0s\0\0\0\0\2\0\0\0\2"s + "12\xff\xff\xff\xff\0\2\0\1\0\0"s);
}

TEST(PostgresWire, only_commands_that_write_have_changed_rows) {
  EXPECT_EQ(read_changed_rows("INSERT 0 3\0"s), 3);
  EXPECT_EQ(read_changed_rows("COPY 12\0"s), 12);
  for (const std::string& tag : {"SELECT 5\0"s, "FETCH 5\0"s, "CREATE TABLE\0"s, ""s})
    EXPECT_EQ(read_changed_rows(tag), 0);
}

}  // namespace
}  // namespace skerry::sql::internal::postgres
