// SPDX-License-Identifier: Apache-2.0
//
// Handlers and middleware that must not compile. Each mistake produces exactly one error, part of which is quoted above
// it; @*:* means a line in a header. Clang compares the errors (skerry_misuse_test).
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "skerry/http/access_log.h"
#include "skerry/http/provide.h"
#include "skerry/http/routes.h"
#include "skerry/http/websocket.h"
#include "skerry/http/with_status.h"

namespace skerry::http {

struct Book {
  int id = 0;
};
BOOST_DESCRIBE_STRUCT(Book, (), (id))

struct Undescribed {
  int id = 0;
};

struct Controller {
  Task<Response> list(Request request);
};

/// A user-defined parameter type.
struct Caller {
  static Result<Caller> take(const Request& request);
};

Task<Book> find_book(FromPath<Book> path);
Task<> list_books(const Request& request, FromQuery<Book>&& filter);
Task<> chat(WebSocket& socket);

void a_handler_is_a_copyable_function(Routes& routes) {
  // expected-error@*:* {{must be a function or lambda}}
  routes.get("/", "hello");
  // expected-error@*:* {{must be a function or lambda}}
  routes.get("/", text("hello"));
  // expected-error@*:* {{without 'auto' parameters}}
  routes.get("/", [](auto) -> Task<> { co_return; });
  // expected-error@*:* {{a member function cannot be a route handler}}
  routes.get("/", &Controller::list);
  // expected-error@*:* {{must be copyable}}
  routes.get("/", [owned = std::make_unique<int>()](Request) -> Task<Response> { co_return Error::unavailable("x"); });
  // expected-error@*:* {{must be copyable}}
  routes.get("/", [owned = std::make_unique<int>()](FromPath<Book>) -> Task<> { co_return; });
  // expected-error@*:* {{remove 'mutable'}}
  routes.get("/", [next = 0](FromPath<Book>) mutable -> Task<Book> { co_return Book{++next}; });
}

void parameters_come_from_the_request(Routes& routes) {
  // expected-error@*:* {{unsupported route handler parameter}}
  routes.get("/", [](int, std::string) -> Task<> { co_return; });
  // expected-error@*:* {{unsupported route handler parameter}}
  routes.get("/", [](Book) -> Task<> { co_return; });
  // expected-error@*:* {{take the parameter by value}}
  routes.get("/", [](Request&) -> Task<Response> { co_return Error::unavailable("x"); });
  // expected-error@*:* {{take the parameter by value}}
  routes.get("/", [](FromJson<Book>&) -> Task<> { co_return; });
  // expected-error@*:* {{give T one member per parameter}}
  routes.get("/", [](FromPath<int>) -> Task<> { co_return; });
  // expected-error@*:* {{give T one member per parameter}}
  routes.get("/", [](FromQuery<Undescribed>) -> Task<> { co_return; });
  // expected-error@*:* {{give T one member per parameter}}
  routes.get("/", [](FromForm<Undescribed>) -> Task<> { co_return; });
  // expected-error@*:* {{no JSON mapping}}
  routes.get("/", [](FromJson<Undescribed>) -> Task<> { co_return; });
}

void the_result_becomes_a_response(Routes& routes) {
  // expected-error@*:* {{must return a Task}}
  routes.get("/", [](Request) { return text("hello"); });
  // expected-error@*:* {{must return a Task}}
  routes.get("/", [](Request, Response&) {});
  // expected-error@*:* {{cannot return a string}}
  routes.get("/", []() -> Task<std::string> { co_return Error::unavailable("x"); });
  // expected-error@*:* {{unsupported route handler result}}
  routes.get("/", []() -> Task<int> { co_return Error::unavailable("x"); });
  // expected-error@*:* {{unsupported route handler result}}
  routes.get("/", []() -> Task<Undescribed> { co_return Error::unavailable("x"); });
  // expected-error@*:* {{no JSON mapping}}
  routes.get("/", []() -> Task<std::vector<Undescribed>> { co_return Error::unavailable("x"); });
}

void middleware_takes_a_request_and_next(Routes& routes) {
  // expected-error@*:* {{invalid middleware}}
  routes.use([](Request) -> Task<Response> { co_return Error::unavailable("x"); });
  // expected-error@*:* {{invalid middleware}}
  routes.group("/api").use([](Request&, Next) -> Task<Response> { co_return Error::unavailable("x"); });
  // expected-error@*:* {{invalid middleware}}
  routes.use([](Request, Next) -> Task<> { co_return; });
  // expected-error@*:* {{this function creates middleware}}
  routes.use(access_log);
  // expected-error@*:* {{must be copyable}}
  routes.use([owned = std::make_unique<int>()](Request, Next) -> Task<Response> { co_return Error::unavailable("x"); });
}

void statuses_and_providers_have_rules_too(Routes& routes) {
  // expected-error@*:* {{unsupported route handler result}}
  routes.get("/", []() -> Task<Created<Undescribed>> { co_return Error::unavailable("x"); });
  // expected-error@*:* {{take it as http::Request&}}
  routes.use(provide([](Request) -> Task<Book> { co_return Error::unavailable("x"); }));
  // expected-error@*:* {{must return Task<T> or Result<T>}}
  routes.use(provide([](Request&) { return Book(); }));
}

void a_websocket_handler_takes_the_socket_by_reference(Routes& routes) {
  // expected-error@*:* {{write http::websocket(handler)}}
  routes.get("/", [](WebSocket&) -> Task<> { co_return; });
  // expected-error@*:* {{invalid WebSocket handler}}
  routes.get("/", websocket([](WebSocket) -> Task<> { co_return; }));
  // expected-error@*:* {{invalid WebSocket handler}}
  routes.get("/", websocket([](WebSocket&) {}));
  // expected-error@*:* {{must be copyable}}
  routes.get("/", websocket([owned = std::make_unique<int>()](WebSocket&) -> Task<> { co_return; }));
}

void valid_forms_compile(Routes& routes) {
  routes.get("/", find_book);
  routes.get("/", std::function(find_book));
  routes.get("/", []() -> Task<> { co_return; });
  routes.get("/", [](auto) -> Task<Response> { co_return Error::unavailable("x"); });
  routes.get("/", [](Request) mutable -> Task<Response> { co_return Error::unavailable("x"); });
  routes.get("/", list_books);
  routes.get("/", [](FromJson<std::vector<int>>, Caller) -> Task<> { co_return; });
  routes.use(access_log());
  routes.use([](auto, auto) -> Task<Response> { co_return Error::unavailable("x"); });
  routes.get("/", websocket(chat));
  routes.get("/", websocket([](auto&) -> Task<> { co_return; }));
  routes.get("/", websocket([](WebSocket&, Request) -> Task<> { co_return; }, {.origins = {"*"}}));
}

}  // namespace skerry::http
