#include "service.h"

#include <gtest/gtest.h>

#include "events/my_events.h"
#include "skerry/testing/test_service.h"

using namespace my_events_events;

TEST(Service, publishes_a_submitted_note) {
  skerry::testing::TestService service("my-events", set_up);
  EXPECT_EQ(service.post("/notes", R"({"text":"buy milk"})").status, 204);
  EXPECT_EQ(service.wait_for_events<NoteSubmitted>(kNotesTopic, 1)[0].text, "buy milk");
}

TEST(Service, stores_a_duplicate_event_once) {
  skerry::testing::TestService service("my-events", set_up);
  EXPECT_TRUE(service.deliver(kNotesTopic, NoteSubmitted{"buy milk"}, "key", {.id = "e1"}));
  EXPECT_TRUE(service.deliver(kNotesTopic, NoteSubmitted{"buy milk"}, "key", {.id = "e1"}));
  EXPECT_EQ(service.get("/notes").body.bytes(), R"(["buy milk"])");
}
