// SPDX-License-Identifier: Apache-2.0
//
// The program `shop-payment`.
#include "examples/shop/set_up.h"

int main(int argc, char** argv) {
  skerry::Service app("payment", argc, argv);
  shop::set_up_payment(app);
  return app.run();
}
