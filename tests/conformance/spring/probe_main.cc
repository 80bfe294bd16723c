// SPDX-License-Identifier: Apache-2.0
//
// A service that shows its configuration, which has the fields of peer/Reading.java.
#include "skerry/service/service.h"

namespace {

using namespace skerry;

enum class Mode : std::uint8_t { kFast, kVerySafe };
BOOST_DESCRIBE_ENUM(Mode, kFast, kVerySafe)

struct Server {
  std::optional<std::string> host_name;
  std::optional<int> port;
};
BOOST_DESCRIBE_STRUCT(Server, (), (host_name, port))

struct App {
  std::optional<std::string> text;
  std::optional<std::int64_t> max_items;
  std::optional<double> ratio;
  std::optional<bool> enabled;
  std::optional<Mode> mode;
  std::optional<std::chrono::milliseconds> timeout;
  std::vector<std::string> hosts;
  std::vector<int> ports;
  Server main;
  std::vector<Server> servers;
  std::map<std::string, std::string> levels;
  std::map<std::string, Server> pools;
  std::map<std::string, std::vector<std::string>> groups;
};
BOOST_DESCRIBE_STRUCT(App, (),
                      (text, max_items, ratio, enabled, mode, timeout, hosts, ports, main, servers, levels, pools,
                       groups))

struct Settings {
  App app;
};
BOOST_DESCRIBE_STRUCT(Settings, (), (app))

}  // namespace

int main(int argc, char** argv) {
  Service service("probe", argc, argv);
  const Live<Settings> settings = service.config<Settings>();
  service.get("/config", [settings](http::Request) -> Task<http::Response> {
    co_return http::json(to_json(settings.get()->app));
  });
  return service.run();
}
