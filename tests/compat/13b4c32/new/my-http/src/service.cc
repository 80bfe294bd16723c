#include "service.h"

using namespace skerry;

namespace {

struct Person {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(Person, (), (name))

struct Greeting {
  std::string text;
};
BOOST_DESCRIBE_STRUCT(Greeting, (), (text))

}  // namespace

void set_up(Service& app) {
  app.get("/hello/{name}", [](http::FromPath<Person> person) -> Task<Greeting> {
    co_return Greeting{.text = "Hello, " + person->name + "!"};
  });
}
