// SPDX-License-Identifier: Apache-2.0
//
// The tests against brokers are in tests/conformance/amqp.
#include "skerry/queue/queue.h"

#include <google/protobuf/empty.pb.h>
#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

// Outside the namespace skerry, whose structs may lack any member.
namespace stored_task {
struct Charge {
  std::string card;
  std::int64_t deposit;
};
BOOST_DESCRIBE_STRUCT(Charge, (), (card, deposit))
}  // namespace stored_task

namespace skerry::queue::queue_test {

struct Email {
  std::string id, to;
};
BOOST_DESCRIBE_STRUCT(Email, (), (id, to))

struct Sweep {};
BOOST_DESCRIBE_STRUCT(Sweep, (), ())

TEST(QueueDecode, accepts_a_task_that_the_type_knows_in_part_or_that_is_empty) {
  for (const char* json : {R"({"to":"a"})", R"({ "new":1,"to":"a"})", "{}"}) {
    EXPECT_TRUE(Queue<Email>::decode(json).has_value()) << json;
  }
  EXPECT_TRUE(Queue<Sweep>::decode(R"({"new":1})").has_value());
  EXPECT_TRUE(Queue<google::protobuf::Empty>::decode("\x10\x01").has_value());
  EXPECT_TRUE(Queue<google::protobuf::StringValue>::decode("\x10\x01\x0a\x01x").has_value());
  EXPECT_TRUE(Queue<google::protobuf::StringValue>::decode("").has_value());
}

TEST(QueueDecode, refuses_a_task_whose_member_has_another_name) {
  const auto charge = Queue<stored_task::Charge>::decode(R"({"card":"c","cents":7})");
  EXPECT_TRUE(!charge && charge.error().code() == Code::kInvalidArgument);
}

TEST(QueueDecode, refuses_a_task_that_would_run_as_an_empty_one) {
  for (const char* json : {R"({"address":"a"})", R"({"schema":{},"payload":{"to":"a"}})",
                           R"({"id":"e1","specversion":"1.0","data":{"to":"a"}})"}) {
    const Result<Email> email = Queue<Email>::decode(json);
    EXPECT_TRUE(!email && email.error().code() == Code::kInvalidArgument) << json;
  }
  EXPECT_FALSE(Queue<google::protobuf::StringValue>::decode("\x10\x01").has_value());
  EXPECT_FALSE(Queue<google::protobuf::StringValue>::decode("\x08\x01").has_value());
}

}  // namespace skerry::queue::queue_test
