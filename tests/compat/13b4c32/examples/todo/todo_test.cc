// SPDX-License-Identifier: Apache-2.0
#include "examples/todo/todo.h"

#include <gtest/gtest.h>

#include "skerry/testing/test_service.h"

using skerry::testing::TestService;

TEST(Todo, completing_a_todo_publishes_one_event) {
  TestService service("todo", set_up_todo);
  const auto created = service.post("/todos", R"({"owner":"Ada","title":"buy milk"})");
  const Todo todo = skerry::parse_json<Todo>(created.body.bytes()).value();

  EXPECT_EQ(service.post("/todos/" + todo.id + "/complete").status, 204);
  EXPECT_EQ(service.post("/todos/" + todo.id + "/complete").status, 404);

  const auto events = service.published<TodoCompleted>("todos");
  ASSERT_EQ(events.size(), 1u);
  EXPECT_EQ(events[0].title, "buy milk");
}

TEST(Todo, invalid_requests_store_nothing) {
  TestService service("todo", set_up_todo);
  EXPECT_EQ(service.post("/todos", R"({"owner":"Ada"})").status, 400);
  EXPECT_EQ(service.post("/todos", R"({"owner":"Ada","title":"buy milk","don":true})").status, 400);
  EXPECT_EQ(service.get("/todos/t9").status, 404);
  EXPECT_EQ(service.get("/todos").body.bytes(), "[]");
}
