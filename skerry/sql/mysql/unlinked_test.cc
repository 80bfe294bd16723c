// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/testing/helpers.h"

namespace skerry::sql {
namespace {

TEST_F(SqlTest, a_program_without_the_mysql_engine_says_what_to_link) {
  const auto opened = run([] { return Database::open({.url = "mysql://"}); });
  ASSERT_FALSE(opened);
  EXPECT_TRUE(opened.error().message().contains("link it with skerry::sql_mysql")) << opened.error().to_string();
}

}  // namespace
}  // namespace skerry::sql
