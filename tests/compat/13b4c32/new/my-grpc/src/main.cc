#include "service.h"

int main(int argc, char** argv) {
  skerry::Service app("my-grpc", argc, argv);
  set_up(app);
  return app.run();
}
