// SPDX-License-Identifier: Apache-2.0
#include "examples/greeter/greeter.h"

int main(int argc, char** argv) {
  skerry::Service app("greeter", argc, argv);
  set_up_greeter(app);
  return app.run();
}
