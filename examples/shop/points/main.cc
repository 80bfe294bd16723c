// SPDX-License-Identifier: Apache-2.0
//
// The program `shop-points`.
#include "examples/shop/set_up.h"

int main(int argc, char** argv) {
  skerry::Service app("points", argc, argv);
  shop::set_up_points(app);
  return app.run();
}
