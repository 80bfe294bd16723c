// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/catching.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <stdexcept>
#include <string>

namespace skerry {
namespace {

TEST(Catching, passes_values_and_results_through) {
  EXPECT_EQ(*catching("port", [] { return std::stoi("80"); }), 80);
  EXPECT_TRUE(catching("nothing", [] {}));
  const Result<int> failed = catching("port", []() -> Result<int> { return fail(Error::not_found("no port")); });
  EXPECT_EQ(failed.error().to_string(), "NOT_FOUND: no port");
}

TEST(Catching, turns_an_exception_into_an_error_with_a_fitting_code) {
  const auto refuse = [] { throw std::runtime_error("bad header"); };
  EXPECT_EQ(catching("image", refuse).error().to_string(), "INTERNAL: image: bad header");
  EXPECT_EQ(catching("image", Code::kInvalidArgument, refuse).error().code(), Code::kInvalidArgument);
  EXPECT_EQ(catching("size", [] { return std::filesystem::file_size("/no/such/file"); }).error().code(),
            Code::kNotFound);
  EXPECT_EQ(catching("grow", [] { throw std::bad_alloc(); }).error().code(), Code::kResourceExhausted);
  EXPECT_EQ(catching("old", [] { throw 7; }).error().message(), "old: exception of type int");
}

TEST(Catching, does_not_hide_a_panic) {
  EXPECT_THROW((void)catching("bug", [] { panic("closed twice"); }), Panic);
}

}  // namespace
}  // namespace skerry
