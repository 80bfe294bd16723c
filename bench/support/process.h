// SPDX-License-Identifier: Apache-2.0
//
// Starts benchmark processes, each pinned to its own CPU so that a server does not compete with its load generator.
//
//   Server server({"build/lto/bin/bench_grpc_server"}, /*processor=*/0);
//   std::string output = run({"h2load", ...}, /*processor=*/1);
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace skerry::bench {

/// A program that listens: it is started at once, must write "listening on PORT" to its standard output, and is ended
/// by SIGTERM with the object. Throws std::runtime_error when it does not come up.
class Server {
 public:
  Server(std::vector<std::string> command, int processor);
  /// For a program that does not say where it listens: it was told this port, and is up when somebody answers there.
  Server(std::vector<std::string> command, int processor, std::uint16_t port);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  std::uint16_t port() const { return port_; }
  /// The processor time that the program has used so far, in seconds.
  double processor_seconds() const;
  /// The memory that it has resident now.
  double resident_bytes() const;

 private:
  pid_t pid_ = -1;
  std::uint16_t port_ = 0;
};

/// Runs a program to its end and gives its standard output. Throws std::runtime_error when it fails.
std::string run(const std::vector<std::string>& command, int processor);

/// The number right before this text in what a program wrote, and the one right behind it. Throw std::runtime_error,
/// with the output, where it does not stand there.
double number_before(const std::string& output, const std::string& text);
double number_behind(const std::string& output, const std::string& text);

/// Restricts the calling thread, and those that it starts, to one CPU.
void pin_to(int processor);

/// A port that nobody listens on now.
std::uint16_t free_port();

/// The folder of the running program: programs of one build stand beside each other.
std::string program_folder();

}  // namespace skerry::bench
