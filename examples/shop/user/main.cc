// SPDX-License-Identifier: Apache-2.0
//
// The program `shop-user`.
#include "examples/shop/set_up.h"

int main(int argc, char** argv) {
  skerry::Service app("user", argc, argv);
  shop::set_up_user(app);
  return app.run();
}
