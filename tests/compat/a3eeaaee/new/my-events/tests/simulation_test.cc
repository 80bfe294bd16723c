// `skerry simulate` runs this test with crashes, network faults and duplicate events. Add the services that my-events
// works with, and the rules that must hold between them.
#include "events/my_events.h"
#include "src/service.h"
#include "skerry/simulator/explore.h"

using namespace skerry;

TEST(MyEventsService, survives_bad_days) {
  sim::System system({.project_file = SKERRY_PROJECT_FILE});
  system.service("my-events", set_up, {.instances = 2});

  std::vector<std::string> accepted;
  system.users(10, [&](sim::World& world, int user) -> Task<> {  // NOLINT
    const my_events_events::NoteSubmitted note{"note " + std::to_string(user)};
    const http::Response response = co_await world.post("/notes", to_json(note));
    // A fault may fail the request.
    if (response.status >= 500) co_return;
    EXPECT_EQ(response.status, 204);
    accepted.push_back(note.text);
  });
  system.eventually("each accepted note is stored once", [&](sim::World& world) {
    for (const std::string& text : accepted) {
      EXPECT_EQ(world.number("my-events", "select count(*) from notes where text = ?", text), 1) << text;
    }
  });
  sim::explore(system);
}
