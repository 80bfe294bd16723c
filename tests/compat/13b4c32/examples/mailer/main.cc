// SPDX-License-Identifier: Apache-2.0
#include "examples/mailer/mailer.h"

int main(int argc, char** argv) {
  skerry::Service app("mailer", argc, argv);
  set_up_mailer(app);
  return app.run();
}
