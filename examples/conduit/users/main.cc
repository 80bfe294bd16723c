// SPDX-License-Identifier: Apache-2.0
#include "examples/conduit/users/users.h"

int main(int argc, char** argv) {
  skerry::Service app("users", argc, argv);
  conduit::set_up_users(app);
  return app.run();
}
