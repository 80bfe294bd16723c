// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/schema.h"

#include <boost/json/value.hpp>
#include <google/protobuf/struct.pb.h>
#include <gtest/gtest.h>

#include <fstream>

#include "skerry/base/model.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/events/internal/contract.h"
#include "skerry/events/schema/schema_check.h"
#include "skerry/events/testing/guide.pb.h"

namespace skerry::events::schema_test {

using Texts = std::vector<std::string>;

enum class Method : std::uint8_t { kCard, kBankTransfer };
BOOST_DESCRIBE_ENUM(Method, kCard, kBankTransfer)

struct Line {
  std::string sku;
  std::vector<Line> parts;
};
BOOST_DESCRIBE_STRUCT(Line, (), (sku, parts))

struct Paid {
  std::string order;
  std::int32_t cents = 0;
  Method method = Method::kCard;
  std::vector<Line> lines;
  std::optional<std::string> note;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"order"};
};
BOOST_DESCRIBE_STRUCT(Paid, (), (order, cents, method, lines, note))

template <class T = Paid, class Change>
EventSchema changed(const std::string& id, Change change) {
  EventSchema schema = schema_of<T>();
  change(*std::ranges::find(schema.fields, id, &SchemaField::id));
  return schema;
}
EventSchema retyped(const std::string& id, const std::string& type) {
  return changed(id, [&type](SchemaField& field) { field.type = type; });
}
EventSchema without(const std::string& prefix) {
  EventSchema schema = schema_of<Paid>();
  std::erase_if(schema.fields, [&prefix](const SchemaField& field) { return field.id.starts_with(prefix); });
  return schema;
}
Texts broken_by(const EventSchema& now) { return breaking_changes(schema_of<Paid>(), now, schema_of<Paid>()); }

TEST(EventSchema, lists_nested_fields_and_stops_at_recursion) {
  Texts fields;
  for (const SchemaField& field : schema_of<Paid>().fields) fields.push_back(field.name + " " + field.type);
  EXPECT_EQ(fields, (Texts{"order string", "cents int32", "method enum", "lines array", "lines[] object",
                           "lines[].sku string", "lines[].parts array", "lines[].parts[] object", "note string"}));
  EXPECT_EQ(schema_of<Paid>().fields.at(2).values, (Texts{"card", "bank_transfer"}));
  const SchemaField& nested = schema_of<google::protobuf::Struct>().fields.at(1);
  EXPECT_EQ(nested.id + " " + nested.name + " " + nested.type, "1.1 fields.key string");
}

TEST(EventSchema, names_the_field_that_a_change_breaks) {
  EXPECT_EQ(broken_by(retyped("cents", "string")), Texts{"Paid.cents is sent as string but read as int32"});
  EXPECT_EQ(broken_by(retyped("cents", "uint32")), Texts{"Paid.cents is sent as uint32 but read as int32"});
  EXPECT_EQ(broken_by(without("lines")), Texts{"Paid.lines is no longer sent"});
  EXPECT_EQ(broken_by(without("lines[].sku")), Texts{"Paid.lines[].sku is no longer sent"});
  EXPECT_EQ(broken_by(without("order")), Texts{"Paid.order is required but not sent"});
  EXPECT_EQ(broken_by(changed("order", [](SchemaField& field) { field.optional = true; })),
            Texts{"Paid.order is required but not always sent"});
  EXPECT_EQ(broken_by(changed("method", [](SchemaField& field) { field.values.emplace_back("cash"); })),
            Texts{"Paid.method can have the value \"cash\", which the reader does not know"});
  EXPECT_EQ(broken_by(schema_of<shop::Charged>()), Texts{"Paid is sent as protobuf but read as json"});
}

TEST(EventSchema, accepts_what_the_reader_can_take_or_does_not_use) {
  EXPECT_EQ(broken_by(retyped("cents", "uint16")), Texts());
  EXPECT_EQ(breaking_changes(without("note"), schema_of<Paid>(), without("note")), Texts()) << "a new field";
  EXPECT_EQ(breaking_changes(schema_of<Paid>(), without("note"), without("note")), Texts()) << "an unused one";
  EXPECT_EQ(breaking_changes(without("note"), without("note"), schema_of<Paid>()), Texts()) << "the reader is ahead";
  EXPECT_EQ(incompatibilities(schema_of<Paid>(), retyped("cents", "number")), Texts());
  EXPECT_EQ(incompatibilities(schema_of<Paid>(), retyped("method", "string")), Texts());
}

TEST(EventSchema, protobuf_fields_count_by_number) {
  const EventSchema& old = schema_of<shop::Charged>();
  EXPECT_EQ(breaking_changes(old, changed<shop::Charged>("2", [](SchemaField& f) { f.name = "proof"; }), old), Texts());
  EXPECT_EQ(breaking_changes(old, changed<shop::Charged>("2", [](SchemaField& f) { f.id = "3"; }), old),
            Texts{"shop.Charged.receipt is no longer sent"});
}

TEST(EventSchema, only_a_new_version_is_judged_and_only_by_the_subscribers_of_its_topic) {
  const SchemaEntry old{"payments", SchemaRole::kPublisher, "bank", schema_of<Paid>()};
  const SchemaEntry next{"payments", SchemaRole::kPublisher, "bank", without("cents")};
  const SchemaEntry reader{"payments", SchemaRole::kSubscriber, "order", schema_of<Paid>()};
  const SchemaEntry elsewhere{"refunds", SchemaRole::kSubscriber, "order", schema_of<Paid>()};
  const Result<> refused = internal::judge_schema({old, reader}, next);
  ASSERT_FALSE(refused);
  for (const char* part : {"\"order\"", "Paid.cents is no longer sent", "skerry.schema.allow=Paid"}) {
    EXPECT_TRUE(refused.error().message().contains(part)) << part;
  }
  EXPECT_TRUE(internal::judge_schema({old, elsewhere}, next));
  EXPECT_TRUE(internal::judge_schema({reader}, next)) << "the first version";
  EXPECT_TRUE(internal::judge_schema({next, old, reader}, next)) << "a rollback";
}

TEST(EventSchema, a_field_that_is_read_but_not_sent_is_a_mismatch_unless_it_is_optional_and_new) {
  const SchemaEntry old{"payments", SchemaRole::kPublisher, "bank", schema_of<Paid>()};
  const SchemaEntry reader{"payments", SchemaRole::kSubscriber, "order", schema_of<Paid>()};
  const auto writer = [](const char* lost) { return SchemaEntry{"payments", {}, "till", without(lost)}; };
  EXPECT_EQ(internal::schema_mismatches({}, old, reader), Texts());
  EXPECT_EQ(internal::schema_mismatches({}, writer("lines"), reader),
            Texts{"Paid.lines is not sent, so it is read as its default, if it has one"});
  EXPECT_EQ(internal::schema_mismatches({reader}, writer("note"), reader), Texts());
  EXPECT_EQ(internal::schema_mismatches({old}, writer("note"), reader).size(), 1U);
}

TEST(EventContract, refuses_changes_that_break_old_subscribers_or_old_events) {
  const disk::TemporaryDirectory folder;
  const std::string path = folder.path("events.json");
  const auto problem = [&path](const std::vector<EventSchema>& schemas) {
    const Result<> checked = internal::check_contract(path, "events_contract", schemas);
    return checked ? std::string() : checked.error().message();
  };
  EXPECT_TRUE(problem({}).contains("build the target events_contract"));
  ASSERT_TRUE(internal::write_contract(path, {without("note")}));
  EXPECT_EQ(problem({schema_of<Paid>(), schema_of<Line>()}), "");
  EXPECT_TRUE(problem({retyped("cents", "int64")}).contains("Paid.cents is sent as int64"));
  EXPECT_TRUE(problem({retyped("cents", "int16")}).contains("already published"));
  EXPECT_TRUE(problem({changed("note", [](SchemaField& f) { f.required = true; })}).contains("Paid.note is required"));
  EXPECT_TRUE(problem({schema_of<Line>()}).contains("Paid was removed"));
  std::ofstream(path) << "\xef\xbb\xbf[\r\n]";
  EXPECT_EQ(problem({}), "");
  std::ofstream(path) << "<<<<<<< HEAD";
  EXPECT_TRUE(problem({}).contains("is not an event contract"));
}

struct Booked {
  Uuid trip_id;
  std::set<Date> days;
  Patch<std::string> note;
  static constexpr auto kJsonNames = JsonNames::kCamelCase;
  static constexpr auto kRules = rules(field(&Booked::days).min_items(1), field(&Booked::trip_id).key("trip"));
};
BOOST_DESCRIBE_STRUCT(Booked, (), (trip_id, days, note))

struct BookedAsText {
  std::string trip;
  std::vector<std::string> days;
  std::string note;
};
BOOST_DESCRIBE_STRUCT(BookedAsText, (), (trip, days, note))

TEST(EventSchemaOfModels, a_string_reads_a_uuid_and_an_array_a_set_but_not_the_reverse) {
  EXPECT_EQ(incompatibilities(schema_of<Booked>(), schema_of<BookedAsText>()), Texts());
  EXPECT_EQ(
      incompatibilities(schema_of<BookedAsText>(), schema_of<Booked>()),
      (Texts{"Booked.days is sent as array but read as set", "Booked.trip is sent as string but read as uuid string"}));
  EXPECT_EQ(incompatibilities(schema_of<Line>(), schema_of<Booked>()), Texts{"Booked.days is required but not sent"});
}

template <class Number>
struct ByCard {
  Number number = {};
  static constexpr auto kJsonTag = JsonTag("card");
  BOOST_DESCRIBE_CLASS(ByCard, (), (number), (), ())
};
struct InCash {
  static constexpr auto kJsonTag = JsonTag("cash");
};
BOOST_DESCRIBE_STRUCT(InCash, (), ())

template <class... Methods>
EventSchema paid_by() {
  return internal::describe_event<Keyed<"by", std::variant<Methods...>>>("Paid");
}

TEST(EventSchema, a_reader_must_know_each_struct_of_a_union) {
  const EventSchema both = paid_by<ByCard<int>, InCash>();
  EXPECT_EQ(incompatibilities(paid_by<InCash>(), both), Texts());
  EXPECT_EQ(incompatibilities(both, paid_by<InCash>()),
            Texts{"Paid.by.type can have the value \"card\", which the reader does not know"});
  EXPECT_EQ(incompatibilities(both, paid_by<InCash, boost::json::value>()), Texts());
  EXPECT_EQ(incompatibilities(both, paid_by<ByCard<std::string>, InCash>()),
            Texts{"Paid.by.(card).number is sent as int32 but read as string"});
}

}  // namespace skerry::events::schema_test
