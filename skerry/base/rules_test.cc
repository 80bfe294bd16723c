// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/rules.h"

#include <gtest/gtest.h>

#include "skerry/base/model.h"

namespace skerry::rules_test {

bool is_unreserved(const std::string& name) { return name != "admin"; }

struct NewUser {
  std::string name;
  std::optional<std::string> email;
  int seats = 1;
  std::vector<std::string> tags;
  static constexpr auto kRules =
      rules(field(&NewUser::name).length(2, 20).pattern("[a-z]+").check(is_unreserved, "this name is reserved"),
            field(&NewUser::email).email(), field(&NewUser::seats).range(1, 50),
            field(&NewUser::tags).max_items(3).each().length(2, 4));
};
BOOST_DESCRIBE_STRUCT(NewUser, (), (name, email, seats, tags))

template <class T = NewUser>
std::string problems(std::string_view json, const JsonOptions& options = {}) {
  const Result<T> read = parse_json<T>(json, options);
  return read ? "" : read.error().message();
}

TEST(Rules, all_invalid_fields_are_reported) {
  const auto read = parse_json<NewUser>(R"({"name":"a1","email":7,"seats":51,"tags":[1,"ok","x"],"y":1,"z":2})",
                                        {.unknown_fields = UnknownFields::kReject});
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code(), Code::kInvalidArgument);
  EXPECT_EQ(read.error().detail("field"), "name");
  const std::vector<FieldError> expected{{"name", "expected a match of [a-z]+"},
                                         {"email", "expected a string, got 7"},
                                         {"seats", "expected at most 50"},
                                         {"tags[0]", "expected a string, got 1"},
                                         {"tags[2]", "expected at least 2 characters"},
                                         {"y", "unknown field"},
                                         {"z", "unknown field"}};
  EXPECT_EQ(field_errors(read.error()), expected) << read.error().message();
  EXPECT_EQ(problems(R"({"name":"admin","seats":0})"), "name: this name is reserved; seats: expected at least 1");
  EXPECT_EQ(problems(R"({"name":"al","seats":50,"email":null})"), "");
  EXPECT_EQ(problems(R"({"seats":0})", {.check_rules = false}), "");
}

TEST(Rules, length_counts_characters) {
  EXPECT_EQ(problems(R"({"name":"al","tags":["😀😀😀😀","😀","abcde"]})"),
            "tags[1]: expected at least 2 characters; tags[2]: expected at most 4 characters");
}

TEST(Rules, a_long_list_is_refused_before_its_elements_are_read) {
  EXPECT_EQ(problems(R"({"name":"al","tags":[1,2,3,4]})"), "tags: expected at most 3 items");
}

TEST(Rules, email_addresses) {
  const auto problem = [](const std::string& email) { return problems(to_json(NewUser{"al", email})); };
  for (const char* email : {"a@b", "o'b+x@mail-1.example.org"}) EXPECT_EQ(problem(email), "");
  for (const char* email : {"", "a", "a@", "@b", "a@b@c", "a b@c", "a@b..c", "a@b.", "a@-b", "a@b\n"}) {
    EXPECT_EQ(problem(email), "email: expected an e-mail address") << email;
  }
  EXPECT_NE(problem(std::string(253, 'a') + "@b"), "");
}

struct Envelope {
  NewUser user;
};
BOOST_DESCRIBE_STRUCT(Envelope, (), (user))

struct Booking {
  Date day;
  std::optional<int> room;
  Patch<std::string> guest;
  static constexpr auto kRules =
      rules(field(&Booking::room).required().check([](const int& n) { return n != 13; }, "closed"),
            field(&Booking::guest).not_null().min_length(1));
};
BOOST_DESCRIBE_STRUCT(Booking, (), (day, room, guest))

TEST(Rules, a_member_with_an_invalid_default_is_required) {
  EXPECT_EQ(problems("{}"), "name: this field is required");
  EXPECT_EQ(problems<Envelope>("{}"), "user: this field is required");
  EXPECT_EQ(problems<Envelope>(R"({"user":{}})"), "user.name: this field is required");
  EXPECT_EQ(problems<Booking>("{}"), "day: this field is required; room: this field is required");
}

TEST(Rules, apply_to_the_value_of_an_optional_or_a_patch) {
  EXPECT_EQ(problems<Booking>(to_json(Booking{.day = std::chrono::year(2026) / 1 / 1})), "");
  EXPECT_EQ(problems<Booking>(R"({"day":"2026-01-01","room":13,"guest":null})"),
            "room: closed; guest: expected a value, got null");
  EXPECT_EQ(problems<Booking>(R"({"day":"2026-01-01","room":1,"guest":""})"), "guest: expected at least 1 character");
}

struct Paying : NewUser {
  std::uint64_t cents = 0;
  std::map<std::string, double> shares;
  static constexpr auto kRules = rules(field(&Paying::seats).max(500), field(&Paying::cents).max(0x1p63),
                                       field(&Paying::shares).max_items(2).each().greater_than(0.1).less_than(1));
};
BOOST_DESCRIBE_STRUCT(Paying, (NewUser), (cents, shares))

TEST(Rules, are_inherited_and_bounds_are_exact) {
  EXPECT_EQ(problems<Paying>(R"({"name":"a","seats":99,"cents":9223372036854775809,"shares":{"a":0.1,"b":1}})"),
            "name: expected at least 2 characters; cents: expected at most 9223372036854775808; "
            "shares.a: expected more than 0.1; shares.b: expected less than 1");
}

TEST(Rules, the_list_of_errors_is_bounded) {
  const std::vector<NewUser> many(1000);
  const Error error = parse_json<std::vector<NewUser>>(to_json(many)).error();
  EXPECT_EQ(field_errors(error).size(), 20U);
  EXPECT_TRUE(error.message().ends_with("[19].name: expected at least 2 characters; further fields were not checked"));
  EXPECT_EQ(field_errors(parse_json<std::vector<NewUser>>(to_json(many), {.max_field_errors = 3}).error()).size(), 3U);
  using Teams = std::map<std::string, std::vector<NewUser>>;
  const std::string message = problems<Teams>(to_json(Teams{{std::string(100'000, 'k'), many}}));
  EXPECT_TRUE(message.starts_with("kkk") && message.size() < 1000);
}

struct Stay {
  int from = 0, to = 0;
  std::optional<Error> validate() const {
    if (to < from) return invalid_field("to", "expected a day after the arrival");
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(Stay, (), (from, to))

struct Seat {
  int row = 0;
  Result<> validate() const {
    if (row == 1) return fail(Error::permission_denied("reserved"));
    return fail(invalid_fields({{"row", "a"}, {"row", "b"}, {"place", "c"}}).with_detail("reason", "FULL"));
  }
};
BOOST_DESCRIBE_STRUCT(Seat, (), (row))

struct Trip {
  std::vector<Stay> stays;
  std::optional<Seat> seat;
  static constexpr auto kRules = rules();
};
BOOST_DESCRIBE_STRUCT(Trip, (), (stays, seat))

TEST(Rules, errors_of_validate_join_the_list_unless_they_have_another_code) {
  const Error error = parse_json<Trip>(R"({"stays":[{},{"to":-1}],"seat":{}})").error();
  EXPECT_EQ(error.message(), "stays[1].to: expected a day after the arrival; seat.row: a, and b; seat.place: c");
  EXPECT_EQ(error.detail("reason"), "FULL");
  EXPECT_EQ(parse_json<Trip>(R"({"stays":1,"seat":{"row":1}})").error().code(), Code::kPermissionDenied);
}

TEST(Rules, a_struct_without_rules_stops_at_its_first_invalid_field) {
  const Error error = parse_json<Stay>(R"({"from":true,"to":true})").error();
  EXPECT_EQ(error, invalid_field("from", "expected an integer, got true"));
  EXPECT_EQ(field_errors(error), (std::vector<FieldError>{{"from", "expected an integer, got true"}}));
}

struct Mistyped {
  std::string code;
  static constexpr auto kRules = rules(field(&Mistyped::code).pattern("("));
};
BOOST_DESCRIBE_STRUCT(Mistyped, (), (code))

TEST(Rules, an_invalid_pattern_is_the_fault_of_the_server) {
  const Error error = parse_json<Mistyped>(R"({"code":"a"})").error();
  EXPECT_TRUE(error.is_server_fault());
  EXPECT_TRUE(error.message().starts_with("the pattern for code is invalid: "));
}

struct Shares {
  float part = 0.1F;
  std::vector<float> odds;
  static constexpr auto kRules =
      rules(field(&Shares::part).range(-0.1, 0.1), field(&Shares::odds).each().greater_than(0).less_than(1));
};
BOOST_DESCRIBE_STRUCT(Shares, (), (part, odds))

TEST(Rules, a_float_is_checked_as_it_is_stored) {
  EXPECT_EQ(problems<Shares>("{}"), "");
  EXPECT_EQ(problems<Shares>(to_json(Shares{-0.1F, {}})), "");
  EXPECT_EQ(problems<Shares>(R"({"part":0.1000001,"odds":[1e-50,0.9999999999]})"),
            "part: expected at most 0.1; odds[0]: expected more than 0; odds[1]: expected less than 1");
  JsonWriter schema;
  write_constraints(schema, std::get<0>(Shares::kRules.entries).rule.constraints, "number");
  EXPECT_EQ(std::move(schema).text(), fmt::format(R"("minimum":-{0},"maximum":{0})", to_json(0.1F)));
}

struct Labels {
  std::vector<std::string> all;
  static constexpr auto kRules = rules(field(&Labels::all).each().without_nul());
};
BOOST_DESCRIBE_STRUCT(Labels, (), (all))

TEST(Rules, nul_can_be_refused) {
  EXPECT_EQ(problems<Labels>(R"({"all":["a\n","a\u0000"]})"), "all[1]: expected no NUL character");
  JsonWriter schema;
  write_constraints(schema, std::get<0>(Labels::kRules.entries).rule.constraints, "string");
  EXPECT_EQ(std::move(schema).text(), R"("pattern":"^[^\\x00]*$")");
}

}  // namespace skerry::rules_test
