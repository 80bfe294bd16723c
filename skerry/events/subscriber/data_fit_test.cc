// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/data_fit.h"

#include <gtest/gtest.h>

#include "skerry/events/testing/bench.h"

// Members of structs in the namespace skerry need no default.
namespace ledger {
struct Booked {
  std::string id;
  int cents;
  int tip = 0;
};
BOOST_DESCRIBE_STRUCT(Booked, (), (id, cents, tip))
}  // namespace ledger

namespace skerry::events::data_fit_test {

struct Paid {
  std::string id;
  int cents = 0;
};
BOOST_DESCRIBE_STRUCT(Paid, (), (id, cents))

struct Noted {
  std::optional<std::string> note;
};
BOOST_DESCRIBE_STRUCT(Noted, (), (note))

struct Pinged {};
BOOST_DESCRIBE_STRUCT(Pinged, (), ())

struct Wrapped {
  Paid payload;
};
BOOST_DESCRIBE_STRUCT(Wrapped, (), (payload))

template <class T>
bool fits(std::string data, bool plain, bool allows_new_fields = true) {
  CloudEvent event;
  event.format = schema_of<T>().format == "json" ? DataFormat::kJson : DataFormat::kProtobuf;
  event.data = std::move(data);
  return internal::check_data_fits(schema_of<T>(), event, plain, allows_new_fields).has_value();
}

TEST(DataFit, accepts_data_that_the_type_knows_in_part_or_that_is_empty) {
  for (const bool plain : {true, false}) {
    for (const char* json : {R"({"cents":7})", R"({ "new":1,"cents":7})", "{}", R"({"id":"after","data":1})"}) {
      EXPECT_TRUE(fits<Paid>(json, plain)) << json;
    }
    EXPECT_TRUE(fits<Wrapped>(R"({"schema":{},"payload":{"cents":7}})", plain));
    EXPECT_TRUE(fits<testing::StringValue>("\x10\x01\x0a\x01x", plain));
    EXPECT_TRUE(fits<testing::StringValue>("", plain));
  }
}

TEST(DataFit, unknown_fields_alone_pass_only_in_a_named_event_whose_type_may_be_empty) {
  EXPECT_FALSE(fits<Paid>(R"({"amount":7})", false));
  EXPECT_FALSE(fits<Noted>(R"({"amount":7})", true));
  EXPECT_TRUE(fits<Noted>(R"({"amount":7})", false));
  EXPECT_FALSE(fits<testing::StringValue>("\x10\x01", true));
  EXPECT_FALSE(fits<testing::StringValue>("\x08\x01", true)) << "a number in place of the string";
  EXPECT_TRUE(fits<testing::StringValue>("\x10\x01", false));
}

TEST(DataFit, a_type_that_may_be_empty_takes_unknown_fields_alone_only_if_they_are_allowed) {
  EXPECT_FALSE(fits<Noted>(R"({"amount":7})", false, false));
  EXPECT_FALSE(fits<testing::StringValue>("\x10\x01", false, false));
  EXPECT_TRUE(fits<Noted>("{}", false, false));
  EXPECT_TRUE(fits<testing::StringValue>("", false, false));
  EXPECT_TRUE(fits<Pinged>(R"({"amount":7})", false, false));
}

TEST(DataFit, a_protobuf_type_is_extended_by_a_version_that_keeps_its_fields_and_declares_the_new_one) {
  const EventSchema& reader = schema_of<testing::StringValue>();
  CloudEvent event;
  event.data = "\x10\x01";
  EventSchema writer = reader;
  EXPECT_FALSE(internal::fits_extended_type(writer, reader, event));
  writer.fields.push_back({.id = "2", .type = "int32", .optional = true});
  EXPECT_TRUE(internal::fits_extended_type(writer, reader, event));
  writer.fields.erase(writer.fields.begin());
  EXPECT_FALSE(internal::fits_extended_type(writer, reader, event));
}

TEST(DataFit, a_named_protobuf_event_does_not_pass_with_only_a_field_of_the_wrong_type) {
  EXPECT_FALSE(fits<testing::StringValue>("\x08\x01", false));
  EXPECT_FALSE(fits<testing::Int64Value>("\x10\x01\x0a\x01x", false));
  EXPECT_TRUE(fits<testing::Int64Value>("\x08\x01", false));
}

TEST(DataFit, a_number_in_another_encoding_does_not_fit) {
  const std::string digits = "12345678";
  EXPECT_FALSE(fits<testing::Int64Value>("\x09" + digits, false)) << "a double";
  EXPECT_FALSE(fits<testing::Int64Value>("\x0d" + digits.substr(4), true)) << "a float";
  EXPECT_FALSE(fits<google::protobuf::DoubleValue>("\x08\x01", false));
  EXPECT_TRUE(fits<google::protobuf::DoubleValue>("\x09" + digits, false));
  EXPECT_TRUE(fits<google::protobuf::FloatValue>("\x0d" + digits.substr(4), true));
}

class SubscriberDataFitTest : public testing::EventsTest {};

TEST_F(SubscriberDataFitTest, a_plain_record_in_an_envelope_becomes_a_dead_letter) {
  run([](testing::Bench& bench) -> Task<> {
    bench.options.accept_plain_records = true;
    std::vector<int> handled;
    bench.on<Paid>([&handled](Paid paid) -> Task<> {
      handled.push_back(paid.cents);
      co_return;
    });
    for (const char* json : {R"({"schema":{},"payload":{"cents":1}})", R"({"before":null,"after":{"cents":2}})",
                             R"({"id":"e1","specversion":"1.0","data":{"cents":3}})", R"({"id":"o","cents":4})"}) {
      bench.kafka.append({.topic = "orders", .key = "a", .value = json});
    }
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(handled, std::vector<int>{4});
    EXPECT_EQ(bench.buried.size(), 3U);
    const DeathCertificate death = exhume(bench.buried.at(1))->death;
    EXPECT_EQ(death.reason, DeadReason::kNotAnEvent);
    EXPECT_TRUE(death.error.contains("Debezium")) << death.error;
  });
}

TEST_F(SubscriberDataFitTest, an_event_that_lacks_a_member_without_a_default_becomes_a_dead_letter) {
  run([](testing::Bench& bench) -> Task<> {
    bench.options.accept_plain_records = true;
    std::vector<int> handled;
    bench.on<ledger::Booked>([&handled](ledger::Booked booked) -> Task<> {
      handled.push_back(booked.cents);
      co_return;
    });
    for (const char* json : {R"({"id":"o","amount_cents":990})", R"({"id":"o","cents":4})"}) {
      bench.kafka.append({.topic = "orders", .key = "a", .value = json});
    }
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(handled, std::vector<int>{4});
    EXPECT_TRUE(exhume(bench.buried.at(0))->death.error.contains("cents"));
  });
}

}  // namespace skerry::events::data_fit_test
