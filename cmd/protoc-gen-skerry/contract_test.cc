// SPDX-License-Identifier: Apache-2.0
#include "cmd/protoc-gen-skerry/contract.h"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <gtest/gtest.h>

namespace skerry::protoc_gen {
namespace {

using google::protobuf::FileDescriptorProto;
using google::protobuf::FileDescriptorSet;

/// Parses .proto source into descriptors, as protoc does.
FileDescriptorSet described(const std::string& text) {
  google::protobuf::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  google::protobuf::io::Tokenizer tokenizer(&input, nullptr);
  FileDescriptorProto parsed;
  parsed.set_name("shop.proto");
  google::protobuf::compiler::Parser parser;
  EXPECT_TRUE(parser.Parse(&tokenizer, &parsed)) << text;
  google::protobuf::DescriptorPool pool;
  const auto* file = pool.BuildFile(parsed);
  FileDescriptorSet set;
  if (file == nullptr) {
    ADD_FAILURE() << "not a .proto file: " << text;
    return set;
  }
  file->CopyTo(set.add_file());
  file->CopyJsonNameTo(set.mutable_file(0));
  return set;
}

constexpr std::string_view kBefore = R"(syntax = "proto3"; package shop;
message Item {
  string sku = 1;
  int32 unit_price = 2;
  repeated string tags = 3;
  oneof size { int32 width = 4; int32 height = 5; }
  map<string, int32> stock = 6;
  Colour colour = 7;
  message Part { bytes body = 1; }
  Part part = 8;
}
enum Colour { NONE = 0; RED = 1; }
service Items {
  rpc Get(Item) returns (Item);
  rpc Watch(Item) returns (stream Item);
})";

/// Returns the breaking changes caused by the given (from, to) replacements.
std::vector<std::string> broken_by(const std::vector<std::pair<std::string, std::string>>& replacements) {
  std::string now(kBefore);
  for (const auto& [from, to] : replacements) {
    const std::size_t at = now.find(from);
    EXPECT_NE(at, std::string::npos) << from;
    now.replace(at, from.size(), to);
  }
  return breaking_changes(described(std::string(kBefore)), described(now));
}

using Changes = std::vector<std::string>;

TEST(ProtocContract, additions_and_equivalent_spellings_are_compatible) {
  EXPECT_EQ(broken_by({}), Changes());
  EXPECT_EQ(broken_by({{"string sku = 1;", "string sku = 1; string name = 20;"},
                       {"RED = 1;", "RED = 1; BLUE = 2;"},
                       {"rpc Get(Item)", "rpc Put(Item) returns (Item); rpc Get(.shop.Item)"},
                       {"message Item {", "message Other {} message Item {"}}),
            Changes());
  EXPECT_EQ(broken_by({{"string sku = 1;", "string code = 1 [json_name = \"sku\"];"}}), Changes());
}

TEST(ProtocContract, field_must_keep_number_type_and_json_name) {
  EXPECT_EQ(broken_by({{"int32 unit_price = 2", "int64 unit_price = 2"}}),
            (Changes{"shop.Item.unit_price changed from int32 to int64: use a new field number"}));
  EXPECT_EQ(broken_by({{"repeated string tags", "string tags"}}),
            (Changes{"shop.Item.tags changed from repeated string to string: use a new field number"}));
  EXPECT_EQ(broken_by({{"Part part = 8", "Item part = 8"}}),
            (Changes{"shop.Item.part changed from shop.Item.Part to shop.Item: use a new field number"}));
  EXPECT_EQ(broken_by({{"unit_price", "price"}}),
            (Changes{"shop.Item.unit_price changed its JSON name from \"unitPrice\" to \"price\": keep the old name "
                     "with [json_name = \"unitPrice\"]"}));
  EXPECT_EQ(broken_by({{"int32 height = 5; }", "} int32 height = 5;"}}),
            (Changes{"shop.Item.height moved into a oneof, out of one, or from one to another"}));
  EXPECT_EQ(broken_by({{"map<string, int32>", "map<string, int64>"}}),
            (Changes{"shop.Item.StockEntry.value changed from int32 to int64: use a new field number"}));
}

TEST(ProtocContract, removed_field_must_reserve_its_number_and_name) {
  EXPECT_EQ(broken_by({{"string sku = 1;", ""}}),
            (Changes{"shop.Item.sku was removed: add `reserved 1; reserved \"sku\";` to prevent reuse of its number"}));
  EXPECT_EQ(broken_by({{"string sku = 1;", "reserved 1;"}}).size(), 1U);
  EXPECT_EQ(broken_by({{"string sku = 1;", "reserved 1; reserved \"sku\";"}}), Changes());
  EXPECT_EQ(broken_by({{"string sku = 1;", "string code = 1;"}}).size(), 1U);
}

TEST(ProtocContract, enum_value_must_keep_number_and_name) {
  EXPECT_EQ(broken_by({{"RED = 1;", "RED = 2;"}}), (Changes{"shop.Colour.RED changed from 1 to 2"}));
  EXPECT_EQ(broken_by({{"RED = 1;", "CRIMSON = 1;"}}),
            (Changes{"shop.Colour.RED was renamed to CRIMSON, which breaks JSON clients: keep the old name as an alias "
                     "(option allow_alias)"}));
  EXPECT_EQ(broken_by({{"RED = 1;", "option allow_alias = true; CRIMSON = 1; RED = 1;"}}), Changes());
  EXPECT_EQ(broken_by({{"RED = 1;", ""}}),
            (Changes{"shop.Colour.RED was removed: add `reserved 1; reserved \"RED\";`"}));
  EXPECT_EQ(broken_by({{"RED = 1;", "reserved 1; reserved \"RED\";"}}), Changes());
}

TEST(ProtocContract, services_methods_and_messages_must_be_kept) {
  EXPECT_EQ(broken_by({{"rpc Get(Item) returns (Item);", ""}}), (Changes{"method shop.Items.Get was removed"}));
  EXPECT_EQ(broken_by({{"returns (stream Item)", "returns (Item)"}}),
            (Changes{"method shop.Items.Watch changed from (shop.Item) returns (stream shop.Item) to (shop.Item) "
                     "returns (shop.Item): use a new method name"}));
  EXPECT_EQ(broken_by({{"service Items", "service Goods"}}), (Changes{"service shop.Items was removed"}));
  EXPECT_EQ(broken_by({{"Colour colour = 7;", "reserved 7; reserved \"colour\";"}, {"enum Colour", "enum Color"}}),
            (Changes{"enum shop.Colour was removed"}));
}

TEST(ProtocContract, new_required_field_is_a_breaking_change) {
  const std::string before = "syntax = \"proto2\"; message M { optional int32 a = 1; }";
  const std::string now = "syntax = \"proto2\"; message M { optional int32 a = 1; required int32 b = 2; }";
  EXPECT_EQ(breaking_changes(described(before), described(now)),
            (Changes{"M.b is a new required field, which existing clients do not send"}));
}

}  // namespace
}  // namespace skerry::protoc_gen
