// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/decimal.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <optional>
#include <stdexcept>
#include <string>
#include <unordered_set>
#include <vector>

#include "skerry/base/model.h"

namespace skerry::decimal_test {

using enum Decimal::Rounding;

template <class T>
std::string again(std::string_view json) {
  const Result<T> read = parse_json<T>(json);
  return read ? to_json(*read) : read.error().message();
}

std::string panic_of(const auto& calculation) {
  try {
    (void)calculation();
  } catch (const std::logic_error& panic) {
    return panic.what();
  }
  return "no panic";
}

TEST(Decimal, calculates_a_bill) {
  const Decimal net = Decimal{"19.90"} * 3;
  const Decimal tax = (net * Decimal{"0.19"}).rounded(2);
  const Decimal share = (net + tax).divided_by(4, 2, Decimal::Rounding::kDown).value();
  EXPECT_EQ(net.text, "59.70");
  EXPECT_EQ(tax.text, "11.34");
  EXPECT_EQ(share.text, "17.76");
}

TEST(Decimal, sums_and_products_are_exact_and_keep_their_places) {
  EXPECT_EQ((Decimal{"0.1"} + Decimal{"0.20"}).text, "0.30");
  EXPECT_EQ((Decimal{"0.05"} - 1).text, "-0.95");
  EXPECT_EQ((Decimal{"-1.5"} + Decimal{"1.50"}).text, "0.00");
  EXPECT_EQ((Decimal{"-0.01"} * Decimal{"0.001"}).text, "-0.00001");
  EXPECT_EQ((Decimal{"08"} * Decimal{"1e+2"}).text, "800");
  EXPECT_EQ((-Decimal{"0.0"}).text, "0.0");
  EXPECT_EQ((std::numeric_limits<std::uint64_t>::max() * Decimal{"10.5"}).text, "193690812773950291957.5");
  Decimal total{"0"};
  total += Decimal{"2.5"};
  total *= total;
  total -= 7;
  EXPECT_EQ(total.text, "-0.75");
}

TEST(Decimal, rounds_in_each_direction) {
  const auto all = [](Decimal::Rounding rounding) {
    std::string results;
    for (const char* text : {"2.5", "3.5", "2.4", "2.51", "3.0", "-0.4", "-2.5", "-2.6"})
      results += Decimal{text}.rounded(0, rounding).text + " ";
    return results;
  };
  EXPECT_EQ(all(kHalfUp), "3 4 2 3 3 0 -3 -3 ");
  EXPECT_EQ(all(kHalfEven), "2 4 2 3 3 0 -2 -3 ");
  EXPECT_EQ(all(kDown), "2 3 2 2 3 0 -2 -2 ");
  EXPECT_EQ(all(kUp), "3 4 3 3 3 -1 -3 -3 ");
  EXPECT_EQ(all(kFloor), "2 3 2 2 3 -1 -3 -3 ");
  EXPECT_EQ(all(kCeiling), "3 4 3 3 3 0 -2 -2 ");
  EXPECT_EQ(Decimal{"7"}.rounded(2).text, "7.00");
  EXPECT_EQ(Decimal{"2"}.divided_by(Decimal{"-0.03"}, 3)->text, "-66.667");
  EXPECT_EQ(Decimal{"1"}.divided_by(Decimal{"0.0"}, 2).error().message(), "division by zero");
}

TEST(Decimal, converts_to_and_from_whole_units) {
  EXPECT_EQ(Decimal::from_units(-5, 2).text, "-0.05");
  EXPECT_EQ(Decimal{"19.900"}.to_units(2), 1990);
  EXPECT_EQ(Decimal{"0.000"}.to_units(2), 0);
  const std::int64_t least = std::numeric_limits<std::int64_t>::min();
  EXPECT_EQ(Decimal::from_units(least, 4).to_units(4), least);
  EXPECT_EQ(Decimal{"19.999"}.to_units(2).error().message(), "expected at most 2 decimal places");
  for (const char* text : {"9223372036854775808", "1e2000000000"})
    EXPECT_EQ(Decimal{text}.to_units(0).error().code(), Code::kOutOfRange);
  EXPECT_EQ(Decimal{"0.1"}.to_double(), 0.1);
  EXPECT_EQ(Decimal{"-1e999"}.to_double(), -std::numeric_limits<double>::infinity());
  EXPECT_FALSE(Decimal::parse("1,5"));
}

TEST(Decimal, an_overflow_or_an_operand_that_is_no_number_is_a_panic_with_its_cause) {
  const Decimal widest{std::string(Decimal::kMaxDigits, '9')};
  EXPECT_EQ((widest - 1).text.back(), '8');
  EXPECT_TRUE(panic_of([&] { return widest + 1; }).starts_with("a Decimal overflows: it has 1001 digits"));
  EXPECT_TRUE(panic_of([] { return Decimal{"1e2000000000"} * 0; }).starts_with("a Decimal overflows"));
  EXPECT_TRUE(panic_of([] { return Decimal{} + 1; }).starts_with("a Decimal is unset"));
  EXPECT_TRUE(panic_of([] { return Decimal{} > 0; }).starts_with("a Decimal is unset"));
  EXPECT_TRUE(panic_of([] { return Decimal{"NaN"} * 1; }).contains("not a finite number"));
  EXPECT_TRUE(panic_of([] { return Decimal{"1"}.rounded(-1); }).contains("not -1"));
}

TEST(Decimal, is_ordered_by_value) {
  const std::vector<Decimal> ascending{{"-Infinity"}, {"-10"}, {"-9.5"},     {"0"},
                                       {"9.50"},      {"10"},  {"Infinity"}, {"NaN"}};
  for (std::size_t i = 0; i < ascending.size(); ++i) {
    for (std::size_t j = 0; j < ascending.size(); ++j) EXPECT_TRUE((ascending[i] <=> ascending[j]) == (i <=> j));
  }
  EXPECT_TRUE(Decimal{"5.00"} == 5 && 4 < Decimal{"4.01"});
}

TEST(Decimal, equals_another_spelling) {
  EXPECT_TRUE(Decimal{"19.9"} == Decimal{"19.90"});
  EXPECT_EQ((std::unordered_set<Decimal>{{"19.9"}, {"19.90"}, {"1.99e1"}, {"199"}, {"0"}, {"-0.0"}}).size(), 3U);
}

namespace own_operators {
// An int needs a conversion to get here.
std::string operator*(const Decimal&, std::int64_t) { return "own"; }

TEST(Decimal, an_operator_of_the_program_wins) { EXPECT_EQ(Decimal{"1"} * 2, "own"); }
}  // namespace own_operators

TEST(Decimal, reads_json_numbers_as_they_were_written) {
  using Prices = std::vector<Decimal>;
  EXPECT_EQ(again<Prices>("[19.90, 5, -0.0, 1.50e1, 25E-3, 1e2, 0.1000000000000000000001, \"7.0\"]"),
            R"(["19.90","5","0.0","15.0","0.025","100","0.1000000000000000000001","7.0"])");
  EXPECT_EQ(again<Prices>("\xEF\xBB\xBF[123456789012345678901234567890,1.10]"),
            R"(["123456789012345678901234567890","1.10"])");
  const std::string among_others = again<Keyed<"p", Decimal>>(R"({"1\\":"2\"3.5","n":[4.5,{"-6":true}],"p":7.50})");
  EXPECT_EQ(among_others, R"({"p":"7.50"})");
  EXPECT_EQ(again<Prices>("[true]"), "[0]: expected a decimal number, got true");
  EXPECT_EQ(again<Prices>(R"(["1E-8", "0E-2"])"), R"(["0.00000001","0.00"])");
  EXPECT_EQ(again<Prices>("[1e-9000]"), "[0]: expected an exponent from -100 to 100");
}

TEST(Decimal, refuses_a_number_of_a_parsed_document_that_may_have_lost_digits) {
  EXPECT_EQ(from_json<Decimal>(boost::json::value(19.9))->text, "19.9");
  EXPECT_TRUE(from_json<Decimal>(boost::json::value(0.1 + 0.2)).error().message().contains("write it as a string"));
}

struct Offer {
  Decimal price;
  std::optional<Decimal> rate;
  static constexpr auto kRules = rules(field(&Offer::price).precision(6, 2).min(0.01), field(&Offer::rate).as_number());
};
BOOST_DESCRIBE_STRUCT(Offer, (), (price, rate))

TEST(Decimal, rules_limit_its_range_and_digits) {
  EXPECT_EQ(again<Offer>(R"({"price":"0.010","rate":0.190})"), R"({"price":"0.010","rate":0.190})");
  EXPECT_EQ(again<Offer>(R"({"price":"0"})"), "price: expected at least 0.01");
  EXPECT_EQ(again<Offer>(R"({"price":"1.001"})"), "price: expected at most 2 digits after the point");
  EXPECT_EQ(again<Offer>(R"({"price":"10000"})"), "price: expected at most 4 digits before the point");
  EXPECT_EQ(to_json(Offer{{"1"}, Decimal{"+.5e-1"}}), R"({"price":"1","rate":0.05})");
  EXPECT_TRUE(parse_json<Offer>(R"({"price":"1","rate":2.50})", {.check_rules = false}));
  EXPECT_EQ(again<Offer>(R"({"price":-3.5})"), "price: expected at least 0.01");
  EXPECT_TRUE(panic_of([] { return to_json(Offer{{"1"}, Decimal{"NaN"}}); }).contains("no finite number"));
}

TEST(Decimal, a_number_does_not_slip_past_the_rules_for_text) {
  using Tips = Keyed<"v", std::vector<Decimal>, [](auto tips) { return tips.each().pattern("[0-9.]+"); }>;
  EXPECT_EQ(again<Tips>(R"({"v":[1.5,-1.5]})"), "v[1]: expected a match of [0-9.]+");
}

}  // namespace skerry::decimal_test
