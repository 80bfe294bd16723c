#include <gtest/gtest.h>

#include "service.h"
#include "skerry/testing/sql_check.h"

// On SQLite, unless SKERRY_TEST_DATABASE has the URL of a PostgreSQL or MySQL server.
TEST(Sql, statements_fit_the_migrations) {
  EXPECT_TRUE(skerry::testing::check_sql("my-events", set_up).passed());
}
