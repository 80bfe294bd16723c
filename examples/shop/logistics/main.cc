// SPDX-License-Identifier: Apache-2.0
//
// The program `shop-logistics`.
#include "examples/shop/set_up.h"

int main(int argc, char** argv) {
  skerry::Service app("logistics", argc, argv);
  shop::set_up_logistics(app);
  return app.run();
}
