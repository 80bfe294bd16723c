// SPDX-License-Identifier: Apache-2.0
#include "examples/conduit/articles/articles.h"

int main(int argc, char** argv) {
  skerry::Service app("articles", argc, argv);
  conduit::set_up_articles(app);
  return app.run();
}
