#include "service.h"

#include "api.skerry.h"

using namespace skerry;

namespace {

class Greeter final : public my_grpc_api::MyGrpcService {
 public:
  Task<my_grpc_api::GreetResponse> Greet(my_grpc_api::GreetRequest request) override {
    if (request.name().empty()) co_return Error::invalid_argument("name: expected a name");
    my_grpc_api::GreetResponse response;
    response.set_text("Hello, " + request.name() + "!");
    co_return response;
  }
};

}  // namespace

void set_up(Service& app) { app.serve<my_grpc_api::MyGrpcService>(std::make_shared<Greeter>()); }
