// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/symbol_name.h"

#include <gtest/gtest.h>

#include <string>

namespace skerry::internal {
namespace {

std::string readable(std::string_view symbol) {
  std::array<char, kMaxSymbolName> buffer;
  return std::string(readable_symbol(symbol, buffer));
}

TEST(SymbolName, omits_parameters) {
  EXPECT_EQ(readable("_Z3runv"), "run");
  EXPECT_EQ(readable("_ZN6skerry4http5serveERNS0_6ServerESt10shared_ptrIKNS0_7RequestEE"), "skerry::http::serve");
  EXPECT_EQ(readable("_ZNK6skerry7Runtime6stallsEv"), "skerry::Runtime::stalls");
}

TEST(SymbolName, omits_template_arguments) {
  EXPECT_EQ(readable("_ZN6skerry12with_timeoutIiEENS_4TaskIT_EENSt6chrono8durationIlSt5ratioILl1ELl1000000000EEEES3_"),
            "skerry::with_timeout");
  EXPECT_EQ(readable("_ZNSt6vectorIiSaIiEE9push_backEOi"), "std::vector::push_back");
  EXPECT_EQ(readable("_ZN3BoxIXadL_Z3runvEELb1EE4openEv"), "Box::open");
}

TEST(SymbolName, prints_closures_as_lambda) {
  EXPECT_EQ(readable("_ZZN4shop5startEvENK3$_0clEv"), "shop::start::lambda");
  EXPECT_EQ(readable("_ZZN4shop5startERKSsENKUliE0_clEi"), "shop::start::lambda");
}

TEST(SymbolName, strips_coroutine_suffixes) {
  EXPECT_EQ(readable("_ZN4shop9load_userEi.resume"), "shop::load_user");
  EXPECT_EQ(readable("_ZN4shop12_GLOBAL__N_14loadEi.destroy"), "shop::(anonymous namespace)::load");
  EXPECT_EQ(readable("_ZN2ns5outerEPNS_20_ZN2ns5outerEi.FrameE.actor"), "ns::outer");
  EXPECT_EQ(readable("_ZZN2ns5outerEiENUlvE_clEPZNS_5outerEiENS0_33_ZZN2ns5outerEiENKUlvE_clEv.FrameE.actor"),
            "ns::outer::lambda");
  EXPECT_EQ(readable("main.cold"), "main");
}

TEST(SymbolName, handles_constructors_destructors_and_operators) {
  EXPECT_EQ(readable("_ZN4shop4CartC2ERKS0_"), "shop::Cart::Cart");
  EXPECT_EQ(readable("_ZN4shop4CartD1Ev"), "shop::Cart::~Cart");
  EXPECT_EQ(readable("_ZN4shop4CartplEi"), "shop::Cart::operator");
}

TEST(SymbolName, returns_unparsable_symbols_unchanged) {
  for (const char* symbol :
       {"main", "__libc_start_main", "_Z", "_ZN", "_ZN4sh", "_ZN99999999999999999999x", "_ZZ3runvE"}) {
    EXPECT_EQ(readable(symbol), symbol);
  }
}

TEST(SymbolName, truncates_long_names) {
  std::string symbol = "_ZN";
  for (int i = 0; i < 100; ++i) symbol += "10abcdefghij";
  EXPECT_EQ(readable(symbol + "Ev").size(), kMaxSymbolName);
}

}  // namespace
}  // namespace skerry::internal
