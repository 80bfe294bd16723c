// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/column_value.h"

#include <gtest/gtest.h>

namespace skerry::platform::data_move {
namespace {

template <class T>
std::string stored_as(const std::string& type, T value) {
  const Result<sql::Value> stored =
      value_for({.type = type, .base = type, .is_required = true}, sql::values(std::move(value))[0]);
  if (!stored) return stored.error().message();
  const auto* blob = std::get_if<sql::Blob>(&*stored);
  return blob != nullptr ? "bytes " + blob->bytes : std::get<std::string>(*stored);
}

TEST(ColumnValue, converts_what_loses_nothing) {
  EXPECT_EQ(stored_as("smallint", -32'768), "-32768");
  EXPECT_EQ(stored_as("bigint", 1e15), "1000000000000000");
  EXPECT_EQ(stored_as("integer", "007"), "7");
  EXPECT_EQ(stored_as("double precision", 0.1 + 0.2), "0.30000000000000004");
  EXPECT_EQ(stored_as("bytea", "\\x\xff"), "bytes \\x\xff");
  EXPECT_EQ(stored_as("text", sql::Blob{"grüß"}), "grüß");
  EXPECT_EQ(stored_as("uuid", sql::Blob{"0123456789abcdef"}), "30313233343536373839616263646566");
}

TEST(ColumnValue, refuses_what_the_column_cannot_hold) {
  EXPECT_EQ(stored_as("smallint", 32'768), "it is out of range");
  EXPECT_EQ(stored_as("bigint", 1.5), "it is not a whole number");
  EXPECT_EQ(stored_as("bigint", 0x1p63), "it is not a whole number");
  EXPECT_EQ(stored_as("bigint", "many"), "it is not a whole number");
  EXPECT_EQ(stored_as("text", std::string("a\0b", 3)), "it has a NUL byte");
  EXPECT_EQ(stored_as("jsonb", "\xff"), "it is not valid UTF-8");
  EXPECT_EQ(stored_as("timestamp with time zone", 20'240'115), "it is a number");
  EXPECT_EQ(stored_as("text", nullptr), "it is NULL");
}

}  // namespace
}  // namespace skerry::platform::data_move
