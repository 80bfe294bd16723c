// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/set_up.h"

#include "examples/shop/payment/payment_commands.h"
#include "examples/shop/payment/payments.h"
#include "examples/shop/seed.h"
#include "examples/shop/take_part.h"
#include "examples/shop/topic_names.h"

#include "skerry/service/service.h"

namespace shop {

void set_up_payment(skerry::Service& app) {
  namespace http = skerry::http;

  auto config = app.config<ServiceConfig>({.group = "shop"});
  auto store = std::make_shared<PaymentStore>(app.database(PaymentStore::migrations()));
  app.on_start([store] { return store->seed(data_folder() / "accounts.jsonl"); });
  const Topics topics;
  auto participant = take_part(app, {.commands = topics.payment_commands, .answers = topics.payment});
  handle_payment_commands(*participant, config);

  auto payments = std::make_shared<Payments>(store, config);
  app.serve<PaymentService>(payments);
  app.get("/api/payments/{order_id}",
          [payments](http::Request request) { return payments->get_payment(std::move(request)); });
  app.get("/api/accounts/{user_id}",
          [payments](http::Request request) { return payments->get_account(std::move(request)); });
}

}  // namespace shop
