// SPDX-License-Identifier: Apache-2.0
//
// The samples in the comments of the public headers, with just enough context to compile them.
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/http/access_log.h"
#include "skerry/http/body.h"
#include "skerry/http/chunked_decoder.h"
#include "skerry/http/client.h"
#include "skerry/http/client_options.h"
#include "skerry/http/compress.h"
#include "skerry/http/conditional.h"
#include "skerry/http/cookie.h"
#include "skerry/http/cors.h"
#include "skerry/http/error_format.h"
#include "skerry/http/files.h"
#include "skerry/http/head.h"
#include "skerry/http/headers.h"
#include "skerry/http/http1_parser.h"
#include "skerry/http/http1_serializer.h"
#include "skerry/http/http_error.h"
#include "skerry/http/json_client.h"
#include "skerry/http/limit.h"
#include "skerry/http/media_type.h"
#include "skerry/http/message.h"
#include "skerry/http/middleware.h"
#include "skerry/http/multipart.h"
#include "skerry/http/operation.h"
#include "skerry/http/pagination.h"
#include "skerry/http/provide.h"
#include "skerry/http/proxy.h"
#include "skerry/http/range.h"
#include "skerry/http/resolver.h"
#include "skerry/http/response_error.h"
#include "skerry/http/router.h"
#include "skerry/http/routes.h"
#include "skerry/http/server.h"
#include "skerry/http/server_sent_events.h"
#include "skerry/http/tunnel.h"
#include "skerry/http/typed.h"
#include "skerry/http/uri.h"
#include "skerry/http/websocket.h"
#include "skerry/http/with_status.h"

namespace skerry::http::samples {

using namespace std::chrono_literals;

struct Product {
  int version = 0;
};
BOOST_DESCRIBE_STRUCT(Product, (), (version))
struct Order {
  std::string id;
};
BOOST_DESCRIBE_STRUCT(Order, (), (id))
struct OrderPath {
  std::string id;
};
BOOST_DESCRIBE_STRUCT(OrderPath, (), (id))
enum class OrderState { kOpen };
BOOST_DESCRIBE_ENUM(OrderState, kOpen)
using OrderPage = std::vector<Order>;
struct Orders {
  Task<Order> find(std::string id);
  Task<OrderPage> page(std::string user, std::uint32_t limit, std::optional<OrderState> state);
};
struct Price {
  std::string text;
  std::string id;
};
struct Market {
  Channel<Price> since(std::string id);
};
struct Row {};

void use(const auto&...) {}
std::string line_of(const Row& row);
void respond_and_close(int status);
std::string_view append_more_to(std::string_view input);

void access_log_sample(Routes& routes) {
  routes.use(http::request_id());
  routes.use(http::access_log());
}

Task<Response> body_sample(Request request) {
  while (std::optional<std::string> chunk = co_await request.body.read()) use(*chunk);
  std::string whole = co_await request.body.read_all(1 << 20);  // 413 if larger
  co_return Response(200, Body("hello"));
}

void chunked_decoder_sample(ChunkedDecoder& decoder, std::string_view input) {
  Result<ChunkedDecoder::Step> step = decoder.next(input);
  if (step) input.remove_prefix(step->consumed);  // step->data is the next part of the body
}

void compress_sample(Routes& routes) {
  routes.use(http::compress());
  routes.use(http::decompress(8 << 20));
}

Task<Response> conditional_sample(Request request, Product product) {
  const http::Validators now{.entity_tag = fmt::format("\"{}\"", product.version)};
  if (std::optional<http::Response> settled = http::check_conditions(request, now)) co_return std::move(*settled);
  http::Response response = http::json(product);
  now.add_to(response.headers);
  co_return std::move(response);
}

Task<> cookie_sample(Request request, Response response, std::string id) {
  co_await http::set_cookie(response, {.name = "session", .value = id, .max_age = 24h});
  std::optional<std::string_view> session = request.cookie("session");
  co_await http::delete_cookie(response, {.name = "session"});
}

void cors_sample(RouteGroup api) { api.use(http::cors({.origins = {"https://shop.example"}})); }

void files_sample(Routes& routes) {
  routes.files("/assets", "web/dist", {.cache_control = "max-age=3600"});  // GET /assets/{path...}
}

void head_sample() {
  RequestHead head{.method = "POST", .target = "/api/orders?dry_run=1", .authority = "127.0.0.1:8080"};
}

Task<> headers_sample(std::string location) {
  Headers headers;
  co_await headers.add("Location", location);
  headers.get("location");                              // std::optional<std::string_view>
  for (auto [name, value] : headers) use(name, value);  // names are lower case, as HTTP/2 requires
}

void http1_parser_sample(Http1Limits limits, std::string_view input) {
  RequestParser parser(limits);
  while (true) {
    Result<Http1Step> step = parser.next(input);
    if (!step) return respond_and_close(status_of(step.error()));
    input.remove_prefix(step->consumed);
    switch (step->event) {
      case Http1Event::kNeedMore:
        input = append_more_to(input);
        break;
      case Http1Event::kHead:
        use(parser.take_head());
        break;
      case Http1Event::kData:
        use(step->data);
        break;
      case Http1Event::kEnd:
        use(parser.trailers());
        break;  // the next call starts the next message
    }
  }
}

Task<> http1_serializer_sample(std::string output, ResponseHead head) {
  co_await write_response_head(output, head, {.body = {Http1Body::Kind::kLength, 5}});
  output.append("hello");
}

void http_error_sample(int limit) {
  Error error = http_error(413, "the body is larger than {} bytes", limit);
  int status = status_of(error);  // 413
}

Task<Response> limit_sample(int limit) {
  count_limit("max_message_bytes");  // from any task, if there is no response
  // Counted when the error becomes a response:
  co_return limit_error("max_message_bytes", 413, "the message is larger than {} bytes", limit);
}

void media_type_sample() {
  auto type = ParameterizedValue::parse("multipart/form-data; boundary=\"x y\"");
  use(type->value);            // "multipart/form-data"
  use(type->get("boundary"));  // "x y"
}

Task<http::Response> hello(http::Request request) { co_return http::text("hello " + request.param("name")); }

Task<Response> message_sample(Headers headers, std::vector<Row> rows) {
  co_return http::Response::stream(200, headers, [rows](http::BodyWriter body) -> Task<> {
    for (const Row& row : rows) co_await body.write(line_of(row));
  });
}

Task<http::Response> require_key(http::Request request, http::Next next) {
  if (request.headers.get("x-api-key") != "secret") co_return Error::unauthenticated("no valid x-api-key");
  co_return co_await next(std::move(request));
}

void middleware_sample(Routes& routes) {
  http::RouteGroup api = routes.group("/api");
  api.use(require_key);
}

Task<> multipart_sample(Request request, std::map<std::string, std::string> fields, BodyWriter store) {
  http::MultipartReader form = co_await http::MultipartReader::open(request);
  while (std::optional<http::FormPart> part = co_await form.next()) {
    if (!part->file_name) {
      fields[part->name] = co_await form.read_all(1000);
      continue;
    }
    while (std::optional<std::string> chunk = co_await form.read()) co_await store.write(std::move(*chunk));
  }
}

Task<Response> range_sample(std::string content) {
  auto ranges = parse_ranges("bytes=0-99,-50", 1000);  // {{0, 100}, {950, 50}}
  if (!ranges) co_return Response(200, content);       // ignore the header
  if (ranges->empty()) co_return Response(416);        // not satisfiable
  co_return Response(206);
}

Task<> router_sample(Handler get_user, Handler get_file) {
  Router<Handler> router;
  co_await router.add("GET", "/users/{id}", get_user);
  co_await router.add("GET", "/files/{path...}", get_file);
  auto match = router.find("GET", "/users/u%201");
  if (match.outcome == RouteOutcome::kFound) use(*match.value, match.parameters);  // {{"id", "u 1"}}
}

void routes_sample(const std::shared_ptr<Orders>& orders, const Handler& create_order) {
  http::Routes routes;
  routes.use(http::access_log());
  routes.get("/hello/{name}", hello);
  http::RouteGroup api = routes.group("/api/v1");
  api.use(require_key);
  api.get("/orders/{id}",
          [orders](http::FromPath<OrderPath> path) -> Task<Order> { co_return co_await orders->find(path->id); });
  api.post("/orders", create_order, {http::limit_body(64 << 10), http::limit_time(2s)});
  http::Server server(routes.handler());
}

Task<> server_sample() {
  Routes routes;
  Event shutdown_requested;
  http::Server server([&](http::Request request) { return routes.handle(std::move(request)); });
  net::Address address = co_await server.listen(*net::Address::from_ip("127.0.0.1", 8080));
  co_await shutdown_requested.wait();
  co_await server.stop(10s);
}

Task<> server_sent_events_sample(RouteGroup app, std::shared_ptr<Market> market, Response response) {
  app.get("/prices", [market](http::Request request) -> Task<http::Response> {
    co_return http::event_stream(request, [market](http::EventWriter events) -> Task<> {
      Channel<Price> prices = market->since(events.last_event_id());
      while (std::optional<Price> price = co_await prices.receive()) {
        co_await events.send({.data = price->text, .event = "price", .id = price->id});
      }
    });
  });
  http::EventReader events(std::move(response.body));
  while (std::optional<http::ServerSentEvent> event = co_await events.next()) use(event->data);
}

Task<Response> tunnel_sample(RequestHead head, std::shared_ptr<Resolver> resolver,
                             std::shared_ptr<net::TlsClient> tls) {
  co_return co_await http::open_tunnel(std::move(head), {.resolver = resolver, .tls = tls});
}

struct UserPath {
  std::string id;
};
BOOST_DESCRIBE_STRUCT(UserPath, (), (id))
struct OrderFilter {
  std::uint32_t limit = 20;
  std::optional<OrderState> state;
};
BOOST_DESCRIBE_STRUCT(OrderFilter, (), (limit, state))

void typed_sample(Routes& app, const std::shared_ptr<Orders>& orders) {
  app.get("/users/{id}/orders",
          [orders](http::FromPath<UserPath> path, http::FromQuery<OrderFilter> filter) -> Task<OrderPage> {
            co_return co_await orders->page(path->id, filter->limit, filter->state);
          });
}

void uri_sample() {
  Result<Uri> uri = Uri::parse("http://127.0.0.1:8080/api/products?limit=20");
  Result<Query> query = Query::parse(uri->query);
  query->get("limit");  // "20"
  add_query("http://library/books", {{"author", "Woolf & Co"}});
}

Task<> websocket_sample(RouteGroup app) {
  app.get("/chat", http::websocket([](http::WebSocket& socket) -> Task<> {
            while (std::optional<http::WebSocketMessage> message = co_await socket.receive()) {
              co_await socket.send("you said " + message->data);
            }
          }));
  http::WebSocket socket = co_await http::WebSocket::connect("ws://127.0.0.1:8080/chat");
  co_await socket.send("hello");
}

struct Note {
  std::int64_t id = 0;
};
BOOST_DESCRIBE_STRUCT(Note, (), (id))
struct Tenant {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(Tenant, (), (name))
Task<Note> find_note(FromPath<Note> path);
Task<std::vector<Note>> notes_after(std::int64_t id, std::int64_t count);

void handler_type_samples(Routes& app) {
  app.post("/notes", [](http::FromJson<Note> note) -> Task<http::Created<Note>> {
    co_return {*note, fmt::format("/notes/{}", note->id)};
  });
  app.get("/notes", [](http::Paging<std::int64_t> paging) -> Task<http::Page<Note>> {
    co_return paging.page(co_await notes_after(paging.after.value_or(0), paging.fetch_count()), &Note::id);
  });
  app.get("/notes/{id}", find_note, {http::operation({.id = "getNote", .summary = "One note", .errors = {404}})});
  app.use(http::provide([](http::Request& request) -> Task<Tenant> { co_return Tenant{request.authority}; }));
  app.get("/tenant", [](http::FromMiddleware<Tenant> tenant) -> Task<Tenant> { co_return *tenant; });
  app.format_errors(http::problem_details());
}

}  // namespace skerry::http::samples

namespace skerry::client_samples {

using namespace std::chrono_literals;

struct Book {
  std::string title;
};
BOOST_DESCRIBE_STRUCT(Book, (), (title))

Task<> client_sample() {
  http::Client client;
  http::Response response = co_await with_timeout(200ms, client.get("http://127.0.0.1:8080/users/u1"));
  std::string body = co_await response.body.read_all(1 << 20);
}

void client_options_sample() { http::Client client({.redirects = {.max = 0}, .first_byte_timeout = 500ms}); }

Task<> json_client_sample(http::Client& client, Book change) {
  Book book = co_await http::get_json<Book>(client, "http://library/books/1");
  Book added = co_await http::post_json<Book>(client, "http://library/books", Book{.title = "Dubliners"});
  co_await http::send_json(client, "PATCH", "http://library/books/1", change);  // discards the response body
}

Task<> proxy_sample() {
  http::Client client({.proxies = {.https = co_await http::Proxy::parse("http://user:secret@proxy:3128"),
                                   .direct = {".internal", "10.0.0.0/8"}}});
  http::Client as_curl_does({.proxies = co_await http::proxies_from_environment()});
}

void resolver_sample() {
  auto resolver = std::make_shared<http::StaticResolver>();
  resolver->set("user", {{.address = {"127.0.0.1", 7001}}, {.address = {"127.0.0.1", 7002}}});
  http::Client client({.resolver = resolver});
}

Task<> response_error_sample(http::Client& client, std::string url) {
  http::Response response = co_await http::error_for_status(co_await client.get(url));
}

}  // namespace skerry::client_samples
