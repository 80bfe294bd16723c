// SPDX-License-Identifier: Apache-2.0
//
// The base fixture of the shop's tests: a temporary directory, a runtime and in-process requests.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <source_location>
#include <string>
#include <utility>

#include "skerry/async/runtime.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/message.h"
#include "skerry/sql/database.h"

namespace shop {

class ShopTest : public ::testing::Test {
 protected:
  const std::filesystem::path& folder() const { return folder_.path(); }
  static std::filesystem::path data(const char* file) { return std::filesystem::path(SHOP_DATA) / file; }

  /// Runs body(), a Task<>, on a two-worker runtime; an error fails the test.
  template <class F>
  static void run(F body, std::source_location where = std::source_location::current()) {
    skerry::Runtime runtime({.workers = 2});
    const skerry::Result<> outcome = runtime.run(std::move(body));
    EXPECT_TRUE(outcome) << "at line " << where.line() << ": " << outcome.error().to_string();
  }

 private:
  skerry::disk::TemporaryDirectory folder_;
};

/// Returns a store that owns its SQLite database, migrated and, if a data file is given, seeded.
template <class Store, class... DataFile>
skerry::Task<std::shared_ptr<Store>> open_sqlite_store(std::filesystem::path file, DataFile... seed) {
  struct Opened {
    std::unique_ptr<skerry::sql::Database> database;
    Store store{*database};
  };
  const auto opened = std::make_shared<Opened>(co_await skerry::sql::Database::open({.path = file.string()}));
  co_await opened->database->migrate(Store::migrations());
  if constexpr (sizeof...(seed) > 0) co_await opened->store.seed(seed...);
  co_return std::shared_ptr<Store>(opened, &opened->store);
}

/// A request as the router hands it over.
inline skerry::http::Request http_request(std::string method, std::string target, std::string body = "",
                                          skerry::http::PathParameters parameters = {}) {
  skerry::http::Request request;
  request.method = std::move(method);
  request.target = std::move(target);
  request.body = skerry::http::Body(std::move(body));
  request.parameters = std::move(parameters);
  return request;
}

/// Returns the task's error, such as "NOT_FOUND: no user u9", or "no failure" on success.
template <class T>
skerry::Task<std::string> failure_of(skerry::Task<T> task) {
  skerry::Result<T> result = co_await task.result();
  co_return result ? std::string("no failure") : result.error().to_string();
}

/// Reads the entire response body.
inline skerry::Task<std::string> body_of(skerry::http::Response response) {
  co_return co_await response.body.read_all(std::size_t{1} << 20);
}

}  // namespace shop
