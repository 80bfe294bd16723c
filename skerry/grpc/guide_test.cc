// SPDX-License-Identifier: Apache-2.0
//
// The code of docs/build/grpc.md.
#include <gtest/gtest.h>

#include "guide.skerry.h"

#include "skerry/async/runtime.h"
#include "skerry/async/timeout.h"
#include "skerry/grpc/call.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/open.h"
#include "skerry/grpc/server.h"
#include "skerry/http/server.h"

namespace guide {
namespace {

using namespace skerry;
using namespace std::chrono_literals;

Book book_of(int id, std::string title) {
  Book book;
  book.set_id(id);
  book.set_title(std::move(title));
  return book;
}

FindRequest request_for(int id) {
  FindRequest request;
  request.set_id(id);
  return request;
}

struct Shelf final : ShelfService {
  std::vector<Book> books{book_of(1, "Ulysses"), book_of(2, "Duino Elegies")};

  Task<Book> Find(FindRequest request) override {
    for (const Book& book : books) {
      if (book.id() == request.id()) co_return book;
    }
    co_return Error::not_found("no book {}", request.id());
  }
  Task<> List(ListRequest, grpc::Sender<Book> responses) override {
    // send waits for a slow receiver, so a stream of any length uses little memory.
    for (const Book& book : books) co_await responses.send(book);
  }
  Task<AddResponse> Add(grpc::Receiver<Book> requests) override {
    AddResponse response;
    while (std::optional<Book> book = co_await requests.receive()) {
      books.push_back(*std::move(book));
      response.set_count(response.count() + 1);
    }
    co_return response;
  }
  Task<> Read(grpc::Receiver<FindRequest> requests, grpc::Sender<Book> responses) override {
    while (std::optional<FindRequest> request = co_await requests.receive()) {
      co_await responses.send(co_await Find(*request));
    }
  }
};

/// Runs the guide's service with a server and a network client.
void run_guide(std::function<Task<>(ShelfService& shelf, std::string address)> body) {
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([&]() -> Task<> {
    grpc::Server calls;
    calls.serve<ShelfService>(std::make_shared<Shelf>());
    calls.add_interceptor([](grpc::ServerCall& call, grpc::ServerNext next) -> Task<> {
      if (call.metadata().find("authorization") != "Bearer secret") co_await Error::unauthenticated("who are you?");
      co_await next();
    });
    http::Server server([&](http::Request request) { return calls.handle(std::move(request)); });
    const std::string address = (co_await server.listen(*net::Address::from_ip("127.0.0.1", 0))).to_string();

    const auto add_token = [](grpc::ClientCall& call, grpc::ClientNext next) -> Task<> {
      call.options.metadata.add("authorization", "Bearer secret");
      co_await next();
    };
    auto channel = grpc::Channel::create(address, {.interceptors = {add_token}});
    std::shared_ptr<ShelfService> shelf = grpc::make_client<ShelfService>(channel);
    const Result<> ended = co_await body(*shelf, address).result();
    channel.reset();
    shelf.reset();
    co_await server.stop(10s);
    co_await ended;
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(GrpcGuide, one_request_has_one_response_or_an_error) {
  run_guide([](ShelfService& shelf, std::string) -> Task<> {
    // The deadline travels to the server, and on to the calls that the server makes.
    Book book = co_await with_timeout(200ms, shelf.Find(request_for(1)));
    EXPECT_EQ(book.title(), "Ulysses");

    Result<Book> found = co_await shelf.Find(request_for(7)).result();
    if (!found && found.error().code() == Code::kNotFound) book.set_title("none");
    EXPECT_EQ(book.title(), "none");
  });
}

TEST(GrpcGuide, streams_are_read_and_written_like_channels) {
  run_guide([](ShelfService& shelf, std::string) -> Task<> {
    std::vector<std::string> titles;
    co_await with_scope([&](Scope& scope) -> Task<> {
      auto books = grpc::open(scope, shelf, &ShelfService::List, ListRequest());
      while (std::optional<Book> book = co_await books.receive()) titles.push_back(book->title());

      auto upload = grpc::open(scope, shelf, &ShelfService::Add);
      co_await upload.requests.send(book_of(3, "The Waves"));
      upload.requests.close();
      std::optional<AddResponse> added = co_await upload.response.receive();
      EXPECT_EQ(added->count(), 1);

      auto reading = grpc::open(scope, shelf, &ShelfService::Read);
      co_await reading.requests.send(request_for(3));
      std::optional<Book> third = co_await reading.responses.receive();
      EXPECT_EQ(third->title(), "The Waves");
    });
    EXPECT_EQ(titles, (std::vector<std::string>{"Ulysses", "Duino Elegies"}));
  });
}

TEST(GrpcGuide, options_and_metadata_wrap_a_call) {
  run_guide([](ShelfService& shelf, std::string) -> Task<> {
    grpc::ResponseMetadata received;
    co_await grpc::with_options({.metadata = {{"x-tenant", "blue"}}, .wait_for_ready = true, .received = &received},
                                shelf.Find(request_for(1)));
    EXPECT_TRUE(received.trailers.empty());
  });
}

TEST(GrpcGuide, service_config_is_live) {
  run_guide([](ShelfService&, std::string address) -> Task<> {
    Live<grpc::ServiceConfig> config(co_await grpc::ServiceConfig::parse(R"({"methodConfig": [
        {"name": [{"service": "guide.ShelfService"}], "timeout": "0.5s"}]})"));
    auto channel = grpc::Channel::create(address, {.service_config = config});
    config.set(grpc::ServiceConfig());
    const Result<Book> refused = co_await grpc::make_client<ShelfService>(channel)->Find(request_for(1)).result();
    EXPECT_FALSE(refused);
    if (!refused) EXPECT_EQ(refused.error().code(), Code::kUnauthenticated);
  });
}

/// What a test of a caller looks like.
Task<std::string> title_of(ShelfService& shelf, int id) {
  const Result<Book> book = co_await shelf.Find(request_for(id)).result();
  co_return book ? book->title() : "(unknown)";
}

TEST(GrpcGuide, fake_stands_in_for_a_service) {
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([]() -> Task<> {
    ShelfServiceFake shelf;
    shelf.on_Find = [](FindRequest) -> Task<Book> { co_return Error::unavailable("on holiday"); };
    EXPECT_EQ(co_await title_of(shelf, 1), "(unknown)");
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

}  // namespace
}  // namespace guide
