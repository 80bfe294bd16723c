// SPDX-License-Identifier: Apache-2.0
//
// The program `shop-inventory`. Instances that are given the same data directory share one database.
#include "examples/shop/set_up.h"

int main(int argc, char** argv) {
  skerry::Service app("inventory", argc, argv);
  shop::set_up_inventory(app);
  return app.run();
}
