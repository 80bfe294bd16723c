// SPDX-License-Identifier: Apache-2.0
//
// The `shop-order` program. Several instances may share the database, except in sync mode on SQLite, where recovery
// treats every pending order that this process is not placing as abandoned.
#include "examples/shop/order/order_mails.h"
#include "examples/shop/order/order_routes.h"
#include "examples/shop/order/ownership.h"

#include "skerry/http/compress.h"
#include "skerry/saga/admin.h"
#include "skerry/service/service.h"

int main(int argc, char** argv) {
  using skerry::Task;
  namespace http = skerry::http;

  skerry::Service app("order", argc, argv);
  auto config = app.config<shop::OrderConfig>({.group = "shop"});
  auto store = std::make_shared<shop::OrderStore>(app.database(shop::OrderStore::migrations()));
  auto events_flow = std::make_shared<shop::EventsFlow>(store, app.events());
  app.on_start([&app, events_flow]() -> Task<> {
    co_await events_flow->open();
    co_await skerry::saga::add_admin_routes(app.admin_routes(), events_flow->sagas());
  });

  const shop::Services services{.user = app.client<shop::UserService>(),
                                .inventory = app.client<shop::InventoryService>(),
                                .payment = app.client<shop::PaymentService>(),
                                .points = app.client<shop::PointsService>(),
                                .logistics = app.client<shop::LogisticsService>()};
  auto downstream = std::make_shared<shop::Downstream>(services, config);
  auto orders = std::make_shared<shop::Orders>(store, downstream, events_flow, config);
  app.serve<shop::OrderService>(orders);
  app.routes().use(http::decompress(shop::kMaxOrderBytes));
  app.post("/api/orders", [orders](http::Request request) { return shop::create_order(orders, std::move(request)); },
           {shop::require_own_user_id});
  app.get("/api/orders/{id}", [orders](http::Request request) { return shop::get_order(orders, std::move(request)); },
          {shop::require_own_order(orders)});
  app.post("/api/orders/{id}/cancel",
           [orders](http::Request request) { return shop::cancel_order(orders, std::move(request)); },
           {shop::require_own_order(orders)});
  app.background("sagas", [events_flow] { return events_flow->run(); });
  app.background("recovery of unfinished orders", [orders] { return orders->recover(); });

  auto mails = std::make_shared<shop::OrderMails>(app.database());
  app.get("/api/orders/{id}/mails",
          [orders, mails](http::Request request) -> Task<http::Response> {
            const shop::StoredOrder order = co_await orders->get(request.param("id"));
            co_return http::json(skerry::to_json(co_await mails->sent(order.order_id)));
          },
          {shop::require_own_order(orders)});
  // Without a broker, the mails stay owed until the service is started with one.
  if (!app.kafka().empty() || !app.amqp().empty()) {
    auto queue = app.queue<shop::SendOrderMail>("shop.order-mails");
    app.background("mail relay", [mails, queue] { return mails->relay(queue); });
    app.work(queue, [mails](shop::SendOrderMail mail) { return mails->send(std::move(mail)); });
  }
  return app.run();
}
