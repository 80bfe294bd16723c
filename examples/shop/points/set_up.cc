// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/set_up.h"

#include "examples/shop/points/points.h"
#include "examples/shop/points/points_commands.h"
#include "examples/shop/take_part.h"
#include "examples/shop/topic_names.h"

#include "skerry/http/compress.h"
#include "skerry/service/service.h"

namespace shop {

void set_up_points(skerry::Service& app) {
  namespace http = skerry::http;

  auto config = app.config<PointsConfig>({.group = "shop"});
  auto store = std::make_shared<PointsStore>(app.database(PointsStore::migrations()));
  const Topics topics;
  auto participant = take_part(app, {.commands = topics.points_commands, .answers = topics.points});
  handle_points_commands(*participant, config);

  auto points = std::make_shared<Points>(store, config, participant);
  app.serve<PointsService>(points);
  app.routes().use(http::decompress(kMaxGrantBytes));
  app.post("/api/points", [points](http::Request request) { return points->post(std::move(request)); });
  app.get("/api/points/orders/{order_id}",
          [points](http::Request request) { return points->get_grant(std::move(request)); });
  app.get("/api/points/{user_id}", [points](http::Request request) { return points->get_balance(std::move(request)); });
}

}  // namespace shop
