#include "service.h"

int main(int argc, char** argv) {
  skerry::Service app("my-events", argc, argv);
  set_up(app);
  return app.run();
}
