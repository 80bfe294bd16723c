// SPDX-License-Identifier: Apache-2.0
//
// Runs RabbitMQ and prints its URL. Each line of the input closes all connections, and its end stops the server.
#include <iostream>
#include <string>

#include "skerry/amqp/testing/server.h"

int main() {
  const skerry::amqp::TestServer server;
  std::cout << server.url() << std::endl;
  for (std::string line; std::getline(std::cin, line);) server.control({"close_all_connections", "test"});
}
