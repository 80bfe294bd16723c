// SPDX-License-Identifier: Apache-2.0
#include "examples/todo/todo.h"

int main(int argc, char** argv) {
  skerry::Service app("todo", argc, argv);
  set_up_todo(app);
  return app.run();
}
