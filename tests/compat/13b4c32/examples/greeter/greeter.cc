// SPDX-License-Identifier: Apache-2.0
#include "examples/greeter/greeter.h"

#include "greeter.skerry.h"

using namespace skerry;

namespace {

class Greeter final : public tutorial::GreeterService {
 public:
  explicit Greeter(std::string greeting) : greeting_(std::move(greeting)) {}

  Task<tutorial::GreetResponse> Greet(tutorial::GreetRequest request) override {
    if (request.name().empty()) co_return Error::invalid_argument("name: expected a name");
    tutorial::GreetResponse response;
    response.set_text(greeting_ + ", " + request.name() + "!");
    co_return response;
  }

 private:
  const std::string greeting_;
};

}  // namespace

void set_up_greeter(Service& app) {
  const std::string greeting = app.flag("--greeting", "Hello", "The first word of a greeting", "GREETING");
  app.serve<tutorial::GreeterService>(std::make_shared<Greeter>(greeting));
}
