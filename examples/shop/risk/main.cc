// SPDX-License-Identifier: Apache-2.0
//
// The program `shop-risk`. Nothing in it knows that extended.yaml runs it only while there are payments to review.
#include "examples/shop/risk/risk.h"

int main(int argc, char** argv) {
  skerry::Service app("risk", argc, argv);
  shop::set_up_risk(app);
  return app.run();
}
