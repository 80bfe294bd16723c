// SPDX-License-Identifier: Apache-2.0
//
// Stage is the ground of a simulated system: its machines and their processes, the clock, and the record of what
// happens. A process of the operating system has at most one, never destroys it, and exits in end().
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "platform/simulator_engine/stage/outcome.h"
#include "skerry/sim/simulation.h"

namespace skerry::platform::simulator {

using Millis = std::chrono::milliseconds;
using Instant = std::chrono::steady_clock::time_point;
using sim::Check;

std::string_view name_of(Check check);

/// The data directory on every machine.
inline constexpr std::string_view kDataDirectory = "/simulated/data";

/// The machines that every system has, or may have.
inline constexpr const char* kRegistry = "_registry";
inline constexpr const char* kBroker = "_broker";
inline constexpr const char* kGateway = "_gateway";
inline constexpr const char* kDatabase = "_database";
inline constexpr const char* kRedis = "_redis";
inline constexpr const char* kUsers = "_users";

struct Node;
struct SqliteFile;

/// Where the database of a service is.
enum class Store : std::uint8_t {
  kFile,
  kStandIn,   ///< An SQLite file that behaves like a server.
  kPostgres,  ///< A real server.
};

/// The disk of one service, and the instances that share it.
struct Machine {
  std::string name;
  std::vector<Node*> nodes = {};
  disk::MemoryDisk disk = {};
  std::map<std::string, std::shared_ptr<SqliteFile>> sqlite_files = {};
  /// The file of Service::database().
  std::string database = {};
  Store store = Store::kFile;
  /// For kPostgres, reads in no simulated time.
  std::function<Result<std::vector<sql::Row>>(const std::string&, const std::vector<sql::Value>&)> read = nullptr;
  bool has_replica = false;
};

/// The place of one instance, with its address.
struct Node {
  std::string name;
  Machine* machine = nullptr;
  sim::Host* host = nullptr;
  /// Null while it is down.
  Runtime* runtime = nullptr;
  /// Counts the ends of its processes.
  int life = 0;
  /// The latest life that has ended without a word to its peers.
  int silent_end = -1;
  /// It dies after the current step, and syncs nothing more.
  bool is_doomed = false;
  bool is_stopping = false;
  /// Counts the times that its connections have been broken.
  int resets = 0;
  /// What getenv() answers in its code, besides the test's own variables.
  std::map<std::string, std::string> environment = {};
};

std::vector<TaskInfo> tasks_of(const Node& node);
/// Whether `to` runs, and the link to it is open.
bool reaches(const Node& from, const Node& to);

/// A point in the work of a node at which a fault can strike.
struct Moment {
  Node* node;
  std::string_view verb;
  std::string_view object;
  /// For the story: "after its commit to".
  std::string_view phrase;
  telemetry::TraceId trace;
  /// If set, gets a fault that the code which passes the moment has to carry out.
  std::optional<Fault>* taken = nullptr;
};

class Stage {
 public:
  struct Listeners {
    std::function<void(const Moment&)> on_moment;
    /// Null unless the story is wanted.
    std::function<void(const StoryLine&)> on_line;
    /// Gets the node whose code has just run, or null.
    std::function<void(const Node*)> on_step;
    /// Gets each failed span and warning, as a state.
    std::function<void(const telemetry::TraceId&, const std::string&)> on_trouble;
    /// May change the outcome.
    std::function<void(Outcome&)> before_end;
    std::function<void(const Outcome&)> on_end;
  };

  /// Attributes the code in its scope to a node, or with null to the simulator itself.
  class Acting {
   public:
    explicit Acting(Node* node);
    ~Acting();
    Acting(const Acting&) = delete;
    Acting& operator=(const Acting&) = delete;

   private:
    std::optional<Node*> outer_;
  };

  explicit Stage(const sim::SystemOptions& options);
  /// Null in any other process or thread.
  static Stage* current();
  /// The node whose code is running, or null.
  static Node* current_node();

  const sim::SystemOptions& options() const { return options_; }
  Listeners& listeners() { return listeners_; }
  Outcome& outcome() { return outcome_; }
  sim::Network& network() { return simulation_.network(); }
  std::deque<Node>& nodes() { return nodes_; }
  /// Null if there is none.
  Machine* machine(const std::string& name);

  /// The node is down at first.
  Node& add_node(const std::string& machine, const std::string& name, unsigned workers = 1);
  void start(Node& node);
  /// Ends its process at once. Its peers notice only if they are `told`.
  void abandon(Node& node, bool told);
  /// Keeps what an abandoned process may still refer to.
  void keep(std::shared_ptr<void> remains) { remains_.push_back(std::move(remains)); }

  /// Starts the run's time, randomness and record afresh.
  void begin(std::uint64_t seed);
  std::int64_t elapsed_ms() const;
  /// The time of a clock that is never skewed.
  std::chrono::system_clock::time_point true_time();
  /// Adds to the trace hash.
  void trace(std::string_view bytes);
  /// Calls `what` outside of all tasks: before the next step, or after a delay.
  void soon(std::function<void()> what) { pending_.push_back(std::move(what)); }
  void after(Millis delay, std::function<void()> what);
  /// Returns false if `is_done`, which is asked before each step, is still false after `limit`.
  bool run_until(Millis limit, const std::function<bool()>& is_done);
  void run_for(Millis time);

  bool is_telling() const { return listeners_.on_line != nullptr; }
  void tell(Weight weight, const std::string& node, std::string_view text, const telemetry::TraceId& trace = {},
            std::string subject = {});
  /// Makes the lines of this trace details, until the next call.
  void leave_out_of_story(const telemetry::TraceId& trace) { quiet_trace_ = trace; }
  void pass(const Moment& moment);
  void reach(std::string state);
  /// Adds a sentence to the report, also from the time before the run.
  void remark(std::string text) { remarks_.insert(std::move(text)); }

  /// Whether work that began then should have ended in a system at rest; see SystemOptions::max_lag.
  bool is_overdue(std::chrono::system_clock::time_point since) const;
  bool checks(Check check) const { return !options_.without_checks.contains(check); }
  /// Ends the run, unless the check is turned off.
  void violate(Check check, std::string_view details);
  [[noreturn]] void end(std::string_view broken = {}, std::string_view details = {});

 private:
  void count_step();

  const sim::SystemOptions options_;
  sim::Simulation simulation_;
  std::map<std::string, Machine> machines_;
  std::deque<Node> nodes_;
  std::optional<Node*> acting_;
  std::vector<std::shared_ptr<void>> remains_;
  std::deque<std::function<void()>> pending_;
  Instant begun_;
  Instant last_step_;
  int busy_steps_ = 0;
  telemetry::TraceId quiet_trace_;
  Listeners listeners_;
  Outcome outcome_;
  std::set<std::string> remarks_;
};

}  // namespace skerry::platform::simulator
