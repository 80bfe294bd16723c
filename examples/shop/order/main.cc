// SPDX-License-Identifier: Apache-2.0
//
// The `shop-order` program. Several instances may share the database, except in sync mode on SQLite, where recovery
// treats every pending order that this process is not placing as abandoned.
#include "examples/shop/set_up.h"

int main(int argc, char** argv) {
  skerry::Service app("order", argc, argv);
  shop::set_up_order(app);
  return app.run();
}
