// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/mapping_faults.h"

#include <gtest/gtest.h>

#include "skerry/base/model.h"

namespace skerry::mapping_faults_test {
struct OwnRecord {
  std::string note;
};
BOOST_DESCRIBE_STRUCT(OwnRecord, (), (note))
}  // namespace skerry::mapping_faults_test

// Outside the namespace skerry, as a program's types are.
namespace travel {

using namespace skerry;

enum class Seat : std::uint8_t { kAisle, kWindow, kUndescribed };
BOOST_DESCRIBE_ENUM(Seat, kAisle, kWindow)

template <class T>
struct Bare {
  int before = 0;
  T v;
  std::map<std::string, int> after;
  BOOST_DESCRIBE_CLASS(Bare, (), (before, v, after), (), ())
};

struct Card {
  int number = 0;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"number"};
  std::string holder;
};
BOOST_DESCRIBE_STRUCT(Card, (), (number, holder))

struct Stay {
  int nights = 0;
  Result<> validate() const { return nights > 0 ? Result<>() : fail(invalid_field("nights", "expected at least 1")); }
};
BOOST_DESCRIBE_STRUCT(Stay, (), (nights))

struct Defaults : mapping_faults_test::OwnRecord {
  int zero = 0, one = 1;
  bool flag = false;
  Seat seat = Seat::kAisle;
  std::chrono::seconds wait{0};
  Uuid id = Uuid::random();
  std::string currency = "EUR", remark;
  Card card{.number = 4};
  Stay stay{.nights = 1};
  static constexpr auto kRules = rules(field(&Defaults::remark).defaulted());
};
BOOST_DESCRIBE_STRUCT(Defaults, (mapping_faults_test::OwnRecord),
                      (zero, one, flag, seat, wait, id, currency, remark, card, stay))

class MappingFaults : public ::testing::Test {
 protected:
  template <class T>
  static void expect_member(bool is_required) {
    SCOPED_TRACE(internal::kNameOfType<T>);
    const auto read = parse_json<Bare<T>>("{}");
    EXPECT_EQ(read ? "" : read.error().message(), is_required ? "v: this field is required" : "");
    using Member = boost::mp11::mp_second<internal::JsonMembers<Bare<T>>>;
    EXPECT_EQ((internal::is_required_input<Bare<T>, Member>()), is_required);
  }
  template <class... T>
  static void expect_required(bool is_required) {
    (expect_member<T>(is_required), ...);
  }
};

TEST_F(MappingFaults, a_member_without_a_default_is_required) {
  expect_required<int, bool, double, Seat, std::string, Timestamp, Uuid, Blob, std::chrono::seconds>(true);
}

TEST_F(MappingFaults, a_struct_that_needs_a_field_is_required) {
  expect_required<Card, Stay, Bare<Card>, Bare<Uuid>>(true);
}

TEST_F(MappingFaults, what_is_optional_or_has_a_default_may_be_missing) {
  expect_required<std::optional<Card>, Patch<int>, std::vector<Card>, Defaults>(false);
  EXPECT_TRUE(parse_json<Defaults>("{}"));
  EXPECT_TRUE(parse_json<Card>(R"({"number":1})"));
}

TEST_F(MappingFaults, stored_data_and_skerrys_own_structs_may_lack_members) {
  EXPECT_TRUE(parse_json<Bare<Uuid>>("{}", {.require_members = false}));
  EXPECT_TRUE(parse_json<Bare<Card>>("{}", {.check_rules = false}));
  EXPECT_TRUE(parse_json<mapping_faults_test::OwnRecord>("{}"));
}

struct Charge {
  std::string card;
  std::int64_t deposit;
  static constexpr auto kJsonTag = JsonTag("charge");
};
BOOST_DESCRIBE_STRUCT(Charge, (), (card, deposit))

struct RenamedCharge {
  std::int64_t deposit;
  int added = 0;
  static constexpr auto kRules = rules(field(&RenamedCharge::deposit).key("cents"));
};
BOOST_DESCRIBE_STRUCT(RenamedCharge, (), (deposit, added))

TEST_F(MappingFaults, a_stored_member_with_another_name_is_refused) {
  using Charges = std::vector<Charge>;
  for (const JsonOptions& stored : {JsonOptions{.require_members = false}, JsonOptions{.check_rules = false}}) {
    // From an older and from a newer version.
    EXPECT_TRUE(parse_json<Charges>(R"([{"card":"c","deposit":7,"new":1},{"type":"charge","card":"c"}])", stored));
    EXPECT_TRUE(parse_json<Bare<Charge>>(R"({"new":1,"v":{"card":"c"}})", stored));
    const Result<Charges> renamed = parse_json<Charges>(R"([{"card":"c","cents":7}])", stored);
    ASSERT_FALSE(renamed);
    EXPECT_EQ(renamed.error().detail("field"), "[0].deposit");
    EXPECT_TRUE(renamed.error().message().contains(R"(key("cents"))")) << renamed.error().message();
    EXPECT_EQ(parse_json<RenamedCharge>(R"({"card":"c","cents":7})", stored).value().deposit, 7);
  }
}

TEST_F(MappingFaults, no_client_is_blamed_for_stored_data) {
  for (const char* text : {"{", R"({"v":"private"})"}) {
    EXPECT_TRUE(parse_json<Bare<int>>(text, {.require_members = false}).error().is_server_fault());
    EXPECT_FALSE(parse_json<Bare<int>>(text).error().has_private_message());
  }
}

TEST_F(MappingFaults, what_could_not_be_read_back_is_not_written) {
  EXPECT_THROW(to_json(Bare<Date>{}), std::logic_error);
  EXPECT_THROW(to_json(std::chrono::year(2027) / 2 / 31), std::logic_error);
  EXPECT_THROW(to_json(Bare<Decimal>{}), std::logic_error);
  for (const char* text : {"1,50", "$2", "1.2.3", "+", "0x1"}) EXPECT_THROW(to_json(Decimal{text}), std::logic_error);
  for (const char* text : {"-1.50", "1e+999", "NaN"}) EXPECT_NO_THROW(to_json(Decimal{text}));
  EXPECT_THROW(to_json(std::vector{Seat::kUndescribed, Seat::kAisle}), std::logic_error);
  EXPECT_THROW(to_json(std::chrono::sys_days(std::chrono::year(10'000) / 1 / 1)), std::logic_error);
  const internal::JsonPurpose purpose(internal::JsonPurpose::kUnchecked);
  EXPECT_EQ(to_json(Decimal{}), R"("")");
}

TEST_F(MappingFaults, infinity_is_not_stored_as_null) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  EXPECT_EQ(to_json(kInfinity), "null");
  const internal::JsonPurpose storage(internal::JsonPurpose::kStorage);
  EXPECT_THROW(to_json(kInfinity), std::logic_error);
}

TEST_F(MappingFaults, invalid_utf8_is_replaced_unless_it_is_to_be_stored) {
  const std::string cut = "caf\xC3";
  EXPECT_EQ(to_json(cut), "\"caf\uFFFD\"");
  const internal::JsonPurpose storage(internal::JsonPurpose::kStorage);
  EXPECT_EQ(to_json(cut), "\"caf\xC3\"");
}

}  // namespace travel
