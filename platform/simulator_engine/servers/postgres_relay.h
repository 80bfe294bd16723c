// SPDX-License-Identifier: Apache-2.0
//
// PostgresRelay is the simulated PostgreSQL: it passes the services' requests to a real server, one at a time, while
// simulated time stands still. docs/adr/0042-a-real-database-runs-in-lock-step.md has the reasons. It works outside of
// all tasks.
#pragma once

#include <list>
#include <map>

#include "platform/simulator_engine/servers/hidden_writes.h"
#include "platform/simulator_engine/servers/postgres_cluster.h"
#include "platform/simulator_engine/servers/postgres_link.h"
#include "platform/simulator_engine/watch/transaction_watch.h"

namespace skerry::platform::simulator {

class PostgresRelay {
 public:
  /// Starts the server. Like every function here, it ends the run if the server fails.
  PostgresRelay(Stage& stage, Node& node, const SqlListeners& listeners);

  std::unique_ptr<pg::Transport> connect(Node& client, bool is_replica, skerry::internal::IoWatch& watch);
  /// Call it often.
  void tick();

  /// Whether no session is at work or in a transaction, so that freeze() loses nothing.
  bool is_quiet() const;
  /// Stops the server, and keeps its files. The services do not notice.
  void freeze();
  /// Starts a server for this process on a copy of those files.
  void thaw();
  void stop();

  /// `sql` has the library's placeholders. ABORTED while a service's lock keeps readers out.
  Result<std::vector<sql::Row>> read(const std::string& schema, const std::string& sql,
                                     const std::vector<sql::Value>& arguments);
  /// Until end_lag(), the service's replica shows only what has been committed by now.
  void begin_lag(const Machine& service);
  void end_lag(const Machine& service) { lags_.erase(service.name); }

 private:
  struct Client {
    Client(Node& node, bool replica, const SqlListeners& listeners)
        : is_replica(replica), session(replica), transaction(node, listeners) {}

    const bool is_replica;
    std::shared_ptr<PostgresLink> link;
    PostgresSession session;
    TransactionWatch transaction;
    /// Null until it is needed.
    std::unique_ptr<PostgresProcess> process;
    /// The first may be in progress.
    std::deque<PostgresRequest> requests;
    std::string answer;
    /// As the server reports it: I for idle, T in a transaction, E in one that has failed.
    char status = 'I';
    bool is_waiting = false;
    /// Of the request in progress.
    bool has_waited = false;
    bool has_failed = false;
    bool is_copying = false;
    std::deque<PostgresCall> copies;
    /// Of the open transaction.
    bool has_committed = false;
    bool may_notify = false;
    bool may_create = false;
    bool changes_schema = false;
    /// The relay has opened a transaction, for the snapshot of a replica.
    bool is_wrapped = false;
    /// The service has closed its end; and the server too.
    bool is_leaving = false;
    bool has_ended = false;
    /// Set once the commit at the front has passed its moment.
    std::optional<Instant> commits_at;
    std::optional<Fault> commit_fault;
    /// The content of the tables that the commit changes with a repeated statement.
    std::map<std::string, RowChanges> before_commit;
    Instant submitted_at = steady_now();
    Instant looked_at = steady_now();
  };
  struct Lag {
    std::unique_ptr<PostgresProcess> holder;
    std::string snapshot;
  };

  template <class T>
  T must(Result<T> result) {
    if (!result) stage_.end(kValidTest, result.error().message());
    return *std::move(result);
  }
  void start(const std::filesystem::path& files);
  void set_up_as_administrator();
  PostgresProcess& monitor();
  /// Runs a script in the client's session, which sees no answer. A failure becomes a remark.
  void slip_in(Client& client, std::string_view script);
  bool attach(Client& client);
  void prepare_all();

  void take(Client& client, const PostgresLink::Packet& packet);
  void work(Client& client);
  /// Returns false if the commit is not to be sent now.
  bool approach_commit(Client& client);
  void submit(Client& client);
  /// Lets the client's process run, and ends its request if it answers.
  void run(Client& client);
  void take_reply(Client& client, const pg::Reply& reply);
  void note_write(Client& client, const PostgresCall& call, std::string table, bool is_fruitless);
  void note_call(Client& client, const PostgresCall& call, std::string_view tag);
  void end_request(Client& client);
  void end_transaction(Client& client);
  void end(Client& client);
  /// Lets those go on who were waiting for what has just happened.
  void wake_others();

  Stage& stage_;
  Node& node_;
  const SqlListeners& listeners_;
  PostgresCluster cluster_;
  /// It reads for the simulator, and watches the services' processes. The second only watches the first.
  std::unique_ptr<PostgresProcess> monitor_;
  std::unique_ptr<PostgresProcess> second_monitor_;
  HiddenWrites hidden_writes_;
  std::map<std::string, pg::StatementText> scanned_;
  /// By schema, the reads of tables that do not exist, as most services lack most of Skerry's.
  std::map<std::pair<std::string, std::string>, Error> missing_;
  /// In the order of their connecting.
  std::list<Client> clients_;
  std::map<std::string, Lag> lags_;
  bool may_have_unlocked_ = false;
  bool may_have_notified_ = false;
};

}  // namespace skerry::platform::simulator
