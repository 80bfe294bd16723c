// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/set_up.h"

#include "examples/shop/order/order_mails.h"
#include "examples/shop/order/order_routes.h"
#include "examples/shop/order/ownership.h"

#include "skerry/http/compress.h"
#include "skerry/saga/admin.h"
#include "skerry/service/service.h"

namespace shop {

void set_up_order(skerry::Service& app) {
  using skerry::Task;
  namespace http = skerry::http;

  auto config = app.config<OrderConfig>({.group = "shop"});
  auto store = std::make_shared<OrderStore>(app.database(OrderStore::migrations()));
  auto events_flow = std::make_shared<EventsFlow>(store, app.events());
  app.on_start([&app, events_flow]() -> Task<> {
    co_await events_flow->open();
    co_await skerry::saga::add_admin_routes(app.admin_routes(), events_flow->sagas());
  });

  const Services services{.user = app.client<UserService>(),
                          .inventory = app.client<InventoryService>(),
                          .payment = app.client<PaymentService>(),
                          .points = app.client<PointsService>(),
                          .logistics = app.client<LogisticsService>()};
  auto downstream = std::make_shared<Downstream>(services, config);
  auto orders = std::make_shared<Orders>(store, downstream, events_flow, config);
  app.serve<OrderService>(orders);
  app.routes().use(http::decompress(kMaxOrderBytes));
  app.post("/api/orders", [orders](http::Request request) { return create_order(orders, std::move(request)); },
           {require_own_user_id});
  app.get("/api/orders/{id}", [orders](http::Request request) { return get_order(orders, std::move(request)); },
          {require_own_order(orders)});
  app.post("/api/orders/{id}/cancel",
           [orders](http::Request request) { return cancel_order(orders, std::move(request)); },
           {require_own_order(orders)});
  app.background("sagas", [events_flow] { return events_flow->run(); });
  app.background("recovery of unfinished orders", [orders] { return orders->recover(); });

  auto mails = std::make_shared<OrderMails>(app.database());
  app.get("/api/orders/{id}/mails",
          [orders, mails](http::Request request) -> Task<http::Response> {
            const StoredOrder order = co_await orders->get(request.param("id"));
            co_return http::json(skerry::to_json(co_await mails->sent(order.order_id)));
          },
          {require_own_order(orders)});
  // Without a broker, the mails stay owed until the service is started with one.
  if (!app.kafka().empty() || !app.amqp().empty()) {
    auto queue = app.queue<SendOrderMail>("shop.order-mails");
    app.background("mail relay", [mails, queue] { return mails->relay(queue); });
    app.work(queue, [mails](SendOrderMail mail) { return mails->send(std::move(mail)); });
  }
}

}  // namespace shop
