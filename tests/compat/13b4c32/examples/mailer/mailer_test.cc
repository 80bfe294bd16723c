// SPDX-License-Identifier: Apache-2.0
#include "examples/mailer/mailer.h"

#include <gtest/gtest.h>

#include "examples/greeter/greeter.h"
#include "examples/todo/todo.h"

#include "skerry/testing/test_service.h"

using skerry::testing::TestService;

TEST(Mailer, writes_one_mail_per_event) {
  TestService service("mailer", [](skerry::Service& app) {
    set_up_greeter(app);  // app.client() now calls this implementation
    set_up_mailer(app);
  });
  const TodoCompleted event{.owner = "Ada", .title = "buy milk"};
  EXPECT_TRUE(service.deliver("todos", event, "t1", {.id = "e1"}));
  EXPECT_TRUE(service.deliver("todos", event, "t1", {.id = "e1"}));
  EXPECT_EQ(service.get("/mails").body.bytes(), R"(["Hello, Ada! You have completed: buy milk"])");

  EXPECT_FALSE(service.deliver("todos", TodoCompleted{.owner = "", .title = "nobody's"}));
}
