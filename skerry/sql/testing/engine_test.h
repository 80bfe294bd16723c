// SPDX-License-Identifier: Apache-2.0
//
// A fixture for suites that run on both engines.
#pragma once

#include "skerry/sql/testing/captured_log.h"
#include "skerry/sql/testing/helpers.h"
#include "skerry/sql/testing/test_databases.h"

namespace skerry::sql {

/// Expects an error whose text, which starts with its code, has these words.
template <class T>
Task<> expect_error_with(std::string words, Task<T> task,
                         std::source_location where = std::source_location::current()) {
  const Result<T> result = co_await task.result();
  const std::string text = result ? "success" : result.error().to_string();
  EXPECT_TRUE(text.contains(words)) << "at line " << where.line() << ": " << text;
}

class EngineTest : public SqlTest {
 protected:
  void with_database(const std::function<Task<>(Database&)>& body) {
    expect_ran(run([&]() -> Task<> {
      const telemetry::AttachTelemetry attached(log_.telemetry());
      auto db = co_await Database::open(options_);
      co_await body(*db);
    }));
  }

  CapturedLog log_;
  TestDatabases databases_;
  DatabaseOptions options_ = databases_.options("test");
};

}  // namespace skerry::sql
