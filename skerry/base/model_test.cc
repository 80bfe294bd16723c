// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/model.h"

#include <gtest/gtest.h>

#include <limits>
#include <unordered_set>

#include "skerry/base/clock.h"

namespace {
struct Sku {
  std::string code;
};
}  // namespace

template <>
struct skerry::Mapping<Sku> {
  static constexpr std::string_view kFormat = "sku";
  static std::string encode(const Sku& sku) { return "SKU-" + sku.code; }
  static Result<Sku> decode(std::string_view text) {
    if (!text.starts_with("SKU-")) return fail(Error::invalid_argument("expected SKU-..."));
    return Sku{std::string(text.substr(4))};
  }
};
static_assert(skerry::internal::MappingOf<Sku>::kFormat == "sku");

namespace skerry::model_test {

using namespace std::chrono_literals;

template <class T>
struct Box {
  T v;
  BOOST_DESCRIBE_CLASS(Box, (), (v), (), ())
};

/// The JSON after reading and writing it, or the error's message.
template <class T>
std::string again(std::string_view json) {
  const Result<T> read = parse_json<T>(json);
  return read ? to_json(*read) : read.error().message();
}

/// Like again(), for the content of a string in the member v.
template <class T>
std::string text_again(std::string_view text) {
  const Result<Box<T>> read = parse_json<Box<T>>(to_json(Box<std::string_view>{text}));
  return read ? *parse_json<std::string>(to_json(read->v)) : read.error().message();
}

TEST(Model, times_are_written_in_utc_with_the_precision_of_their_type) {
  EXPECT_EQ(text_again<Timestamp>("2026-01-31T20:00:00.1234567+08:00"), "2026-01-31T12:00:00.123456Z");
  EXPECT_EQ(text_again<std::chrono::sys_time<std::chrono::milliseconds>>("1969-12-31t23:59:59.5z"),
            "1969-12-31T23:59:59.500Z");
  EXPECT_EQ(text_again<std::chrono::sys_seconds>("0001-01-01T00:00:00Z"), "0001-01-01T00:00:00Z");
  EXPECT_EQ(to_json(Timestamp::max()), R"("9999-12-31T23:59:59.999999999Z")");
  EXPECT_EQ(to_json(std::chrono::sys_days::min()), R"("-infinity")");
  using Fine = std::chrono::system_clock::time_point;
  for (const Fine time : {Fine::min(), Fine::max()}) EXPECT_EQ(parse_json<Fine>(to_json(time)), time);
  EXPECT_TRUE(text_again<Fine>("2300-01-01T00:00:00Z").starts_with("v: expected a time from 1677-"));
}

template <class Time>
void expect_same_time_or_refusal() {
  const Time first = std::chrono::sys_days(std::chrono::year(1) / 1 / 1);
  const Time end = std::chrono::sys_days(std::chrono::year(10'000) / 1 / 1);
  const typename Time::duration tick(1);
  for (const Time time : {Time::min(), first, end - tick, Time::max()})
    EXPECT_TRUE(parse_json<Time>(to_json(time)).value() == time) << to_json(time);
  for (const Time time : {Time::min() + tick, first - tick, end, Time::max() - tick}) {
    EXPECT_THROW(to_json(time), std::logic_error);
    const internal::JsonPurpose as_in_a_cache(internal::JsonPurpose::kUnchecked);
    EXPECT_FALSE(parse_json<Time>(to_json(time)));
  }
}

TEST(Model, a_time_comes_back_the_same_or_is_refused) {
  expect_same_time_or_refusal<Timestamp>();
  expect_same_time_or_refusal<std::chrono::sys_seconds>();
  expect_same_time_or_refusal<std::chrono::sys_days>();
}

TEST(Model, odd_spellings_of_times_and_dates_name_the_field) {
  for (const char* text : {"", "2026-01-31", "2026-01-31T12:00:00", "2026-01-31 12:00:00Z", "2026-02-30T12:00:00Z",
                           "2026-01-31T24:00:00Z", "infinity", "0000-01-01T00:00:00Z", "9999-12-31T23:00:00-02:00"}) {
    EXPECT_TRUE(text_again<Timestamp>(text).starts_with("v: expected a time")) << text;
  }
  for (const char* text : {"", "2026-1-31", "31.01.2026", "2026-02-29", "2026-01-31T00:00:00Z", "0000-01-01"}) {
    EXPECT_EQ(text_again<Date>(text), "v: expected a date, such as 2026-01-31") << text;
  }
  EXPECT_EQ(text_again<Date>("2024-02-29"), "2024-02-29");
  EXPECT_EQ(text_again<std::chrono::sys_days>("1900-03-01"), "1900-03-01");
  EXPECT_EQ(again<Box<Timestamp>>(R"({"v":1769860800})"), "v: expected a string, got 1769860800");
}

TEST(Model, durations_are_exact) {
  using std::chrono::nanoseconds;
  EXPECT_EQ(text_again<std::chrono::minutes>("1d1.5h"), "91800s");
  EXPECT_EQ(text_again<nanoseconds>("-1s500ms"), "-1.5s");
  EXPECT_EQ(to_json(0ms), R"("0s")");
  for (const auto span : {nanoseconds::min(), nanoseconds::max()})
    EXPECT_EQ(parse_json<nanoseconds>(to_json(span)), span);
  EXPECT_EQ(parse_json<std::chrono::days>(to_json(std::chrono::days::max())), std::chrono::days::max());
  EXPECT_EQ(text_again<std::chrono::seconds>("500ms"), "v: expected a multiple of 1s");
  for (const char* text : {"", "-", "30", "s", "1.s", ".5s", "1.2.3s", "1 s", "PT1S", "0.1ns", "9223372036854775808ns",
                           "999999999999999999999999d", "9999999999999999999999999999999999999999d"}) {
    EXPECT_TRUE(text_again<nanoseconds>(text).starts_with("v: expected a duration")) << text;
  }
}

TEST(Model, uuids_decimals_and_bytes_are_strings) {
  EXPECT_EQ(text_again<Uuid>("0193F0A1-0000-7000-8000-00000000000A"), "0193f0a1-0000-7000-8000-00000000000a");
  EXPECT_TRUE(text_again<Uuid>("7").starts_with("v: expected a UUID"));
  EXPECT_EQ(text_again<Decimal>("-12345678901234567890.10"), "-12345678901234567890.10");
  EXPECT_EQ(text_again<Decimal>("1e3"), "1000");
  for (const char* text : {"", "-", "1.", ".5", "1e", "NaN", "1,5", "1.2.3"}) {
    EXPECT_TRUE(text_again<Decimal>(text).starts_with("v: expected a decimal")) << text;
  }
  EXPECT_EQ(to_json(Blob{"\xff"}), R"("/w==")");
  EXPECT_EQ(text_again<Blob>("/w"), "/w==");
  EXPECT_EQ(text_again<Blob>("?"), "v: expected bytes in Base64");
}

TEST(Model, value_types_can_be_formatted_and_hashed) {
  const Uuid id = *Uuid::parse("0193f0a1-0000-7000-8000-00000000000a");
  EXPECT_EQ(Error::not_found("no todo {}", id).message(), "no todo 0193f0a1-0000-7000-8000-00000000000a");
  EXPECT_EQ(fmt::format("{:>6} {}", Decimal{"19.90"}, Blob{"\xff"}), " 19.90 /w==");
  EXPECT_EQ(fmt::format("{0:.2} {0:.>9.1f} {0:.0f} {0:.<9}", Decimal{"1234.567"}), "1234.57 ...1234.6 1235 1234.567.");
  EXPECT_THROW((void)fmt::format(fmt::runtime("{:.{}}"), Decimal{"1"}, 2), fmt::format_error);
  EXPECT_EQ(value_text(Timestamp(1500ms)), "1970-01-01T00:00:01.500000Z");
  EXPECT_EQ(value_text(Sku{"1"}) + value_text(90s), "SKU-190s");
  EXPECT_EQ((std::unordered_set{id, Uuid(), id}).size(), 2U);
  EXPECT_NE(std::hash<Uuid>()(id), std::hash<Uuid>()({}));
  const Timestamp now = timestamp_now();
  EXPECT_EQ((std::unordered_set<Timestamp, ValueHash>{now, now + 1us, now}).size(), 2U);
  EXPECT_NE(ValueHash()(2026y / 1 / 31), ValueHash()(2026y / 2 / 1));
}

TEST(Model, a_float_is_written_with_its_own_digits) {
  EXPECT_EQ(to_json(0.1F), "0.1");
  for (const float number : {7.038531e-26F, std::numeric_limits<float>::max(), std::numeric_limits<float>::min()})
    EXPECT_EQ(parse_json<float>(to_json(number)), number);
}

TEST(Model, version_7_uuids_sort_by_time) {
  internal::SimulatedClock clock{.system = Timestamp(0x0193f0a1b2c3ms)};
  const auto* previous = internal::set_thread_clock(&clock);
  Uuid last = Uuid::v7();
  EXPECT_TRUE(last.to_string().starts_with("0193f0a1-b2c3-7000-"));
  EXPECT_EQ(last.bytes[8] >> 6, 2);
  EXPECT_NE(last, Uuid::v7());
  for (int i = 0; i < 2000; ++i) {
    clock.system += 1us;
    const Uuid next = Uuid::v7();
    EXPECT_LT(std::exchange(last, next), next);
  }
  internal::set_thread_clock(previous);
}

TEST(Model, sets_refuse_duplicates) {
  EXPECT_EQ(again<std::set<int>>("[2,1]"), "[1,2]");
  EXPECT_EQ(again<Box<std::unordered_set<std::string>>>(R"({"v":["a","b","a"]})"), "v[2]: expected no duplicates");
}

TEST(Model, a_mapping_converts_an_own_type) {
  EXPECT_EQ(text_again<Sku>("SKU-1"), "SKU-1");
  EXPECT_EQ(again<Box<std::vector<Sku>>>(R"({"v":["SKU-1","2"]})"), "v[1]: expected SKU-...");
}

TEST(Model, a_patch_tells_absent_from_null_and_a_value) {
  using Change = Box<Patch<std::string>>;
  const auto applied = [](std::string_view json, auto stored) {
    EXPECT_EQ(again<Change>(json), json);
    parse_json<Change>(json)->v.apply_to(stored);
    return stored;
  };
  const std::optional<std::string> old = "old";
  EXPECT_EQ(applied("{}", old), "old");
  EXPECT_EQ(applied(R"({"v":null})", old), std::nullopt);
  EXPECT_EQ(applied(R"({"v":""})", old), "");
  EXPECT_EQ(applied("{}", *old), "old");
  EXPECT_EQ(applied(R"({"v":"new"})", *old), "new");
  EXPECT_EQ(*Patch<std::int64_t>(0), 0);
  EXPECT_EQ(again<Box<Patch<bool>>>(R"({"v":null})"), R"({"v":null})");
}

struct Profile {
  std::string display_name;
  std::optional<std::string> image;
  std::string kind;
  static constexpr auto kJsonNames = JsonNames::kCamelCase;
  static constexpr auto kJsonNulls = JsonNulls::kWrite;
  static constexpr auto kRules = rules(field(&Profile::kind).key("@type"));
};
BOOST_DESCRIBE_STRUCT(Profile, (), (display_name, image, kind))

template <JsonNames kNames>
struct Spelled {
  std::optional<int> line_2_id_, other;
  static constexpr auto kJsonNames = kNames;
  static constexpr auto kRules = rules(field(&Spelled::line_2_id_).write_null());
  BOOST_DESCRIBE_CLASS(Spelled, (), (line_2_id_, other), (), ())
};

TEST(Model, keys_and_nulls_follow_the_declarations) {
  EXPECT_EQ(again<Profile>(R"({"displayName":"A","@type":"b","kind":"c"})"),
            R"({"displayName":"A","image":null,"@type":"b"})");
  EXPECT_EQ(again<Profile>(R"({"displayName":1})"), "displayName: expected a string, got 1");
  EXPECT_EQ(to_json(Spelled<JsonNames::kPascalCase>()), R"({"Line2Id":null})");
  EXPECT_EQ(to_json(Spelled<JsonNames::kKebabCase>()), R"({"line-2-id":null})");
  EXPECT_EQ(to_json(Spelled<JsonNames::kUnchanged>()), R"({"line_2_id":null})");
}

struct OtherConstants {
  std::optional<int> a_b;
  [[maybe_unused]] static constexpr int kRules = 1, kJsonNames = 1, kJsonNulls = 1;
};
BOOST_DESCRIBE_STRUCT(OtherConstants, (), (a_b))

TEST(Model, constants_of_other_types_are_no_declarations) {
  EXPECT_EQ(again<std::vector<OtherConstants>>(R"([{},{"a_b":1}])"), R"([{},{"a_b":1}])");
}

TEST(Model, deep_nesting_names_the_field) {
  const auto read = parse_json<Box<int>>(R"({"v":[0,{"w":)" + std::string(10'000, '['));
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().detail("field"), "v[1].w");
  EXPECT_TRUE(read.error().message().ends_with("too deep in v[1].w")) << read.error().message();
}

TEST(Model, a_member_without_a_valid_default_is_required_without_rules) {
  EXPECT_EQ(again<Box<Date>>("{}"), "v: this field is required");
  EXPECT_EQ(again<Box<Box<Decimal>>>("{}"), "v: this field is required");
  EXPECT_EQ(again<Box<std::optional<Date>>>("{}"), "{}");
  EXPECT_EQ(again<Box<Sku>>("{}"), R"({"v":"SKU-"})");
}

TEST(Model, decimals_are_read_as_postgresql_stores_them) {
  EXPECT_EQ(text_again<Decimal>("-007.10"), "-7.10");
  EXPECT_EQ(text_again<Decimal>("-00.0"), "0.0");
  const std::string longest = std::string(131'072, '9') + "." + std::string(16'383, '9');
  EXPECT_TRUE(text_again<Decimal>(longest) == longest);
  EXPECT_TRUE(text_again<Decimal>("9" + longest).starts_with("v: expected at most"));
  EXPECT_TRUE(text_again<Decimal>(longest + "9").starts_with("v: expected at most"));
}

TEST(Model, a_time_that_looks_right_is_told_what_is_wrong) {
  EXPECT_TRUE(text_again<Timestamp>("2026-01-31T12:00:00 01:00").ends_with("write %2B"));
  EXPECT_TRUE(text_again<Timestamp>("2026-02-30T12:00:00Z").contains("that exists"));
  EXPECT_TRUE(text_again<Timestamp>("2026-01-31T12:00:00").contains("with a zone"));
}

TEST(Model, a_value_that_is_not_json_names_its_field) {
  const auto blamed = [](const std::string& json) {
    return std::string(parse_json<Box<int>>(json).error().detail("field"));
  };
  for (const std::string value : {"NaN", "1e999", R"("\ud800")", "\"\xe9\"", R"(1,"w":2)"}) {
    EXPECT_EQ(blamed(R"({"v":[{"a":1,"w":)" + value + "}]}"), "v[0].w") << value;
  }
  EXPECT_EQ(blamed(R"({"v":1,})"), "");
  EXPECT_EQ(blamed(R"({"v":)"), "");
}

TEST(Model, an_error_does_not_repeat_a_huge_key) {
  const std::string member = to_json(std::string(100'000, 'k')) + ":1";
  for (const std::string& json : {fmt::format("{{{}}}", member), fmt::format("{{{0},{0}}}", member)}) {
    const Error error = parse_json<Box<int>>(json, {.unknown_fields = UnknownFields::kReject}).error();
    EXPECT_LT(error.message().size() + error.detail("field").size(), 2000U);
  }
}

using ProfileBody = Keyed<"profile", Profile>;

inline constexpr auto kPositive = [](auto number) { return number.min(1); };
using Id = Keyed<"id", std::int64_t, kPositive>;

TEST(Model, a_keyed_value_is_a_struct_with_one_required_member) {
  EXPECT_EQ(again<Id>(R"({"id":7})"), R"({"id":7})");
  EXPECT_EQ(again<Id>(R"({"id":0})"), "id: expected at least 1");
  EXPECT_EQ(again<ProfileBody>(R"({"displayName":"A"})"), "profile: this field is required");
  EXPECT_EQ(again<ProfileBody>(R"({"profile":{"image":1}})"), "profile.image: expected a string, got 1");
  EXPECT_EQ((again<Keyed<"q", std::optional<int>>>("{}")), "{}");
}

}  // namespace skerry::model_test
