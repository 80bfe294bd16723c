// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/watch/evidence.h"

#include <algorithm>

#include "skerry/base/internal/simulated_work.h"
#include "skerry/base/internal/text.h"
#include "skerry/sim/internal/controls.h"

namespace skerry::platform::simulator {
namespace {

constexpr std::size_t kMaxErrors = 5;

constinit thread_local Evidence* this_evidence = nullptr;

}  // namespace

Evidence::Evidence(Stage& stage) : stage_(stage) {
  this_evidence = this;
  sim::Controls::on_unknown_host(stage.network(), [this](const std::string& name) { note_host(name); });
}

Evidence* Evidence::current() { return this_evidence; }

void Evidence::offer(const Node& node, std::string_view kind, std::string_view name) {
  if (!node.machine->name.starts_with('_'))
    work_.try_emplace({node.machine->name, std::string(name)}, std::string(kind));
}

void Evidence::note_work(const Node& node, const std::string& name, bool has_succeeded) {
  auto found = work_.find({node.machine->name, name});
  // A route for every method.
  if (found == work_.end() && name.contains(" /"))
    found = work_.find({node.machine->name, "*" + name.substr(name.find(' '))});
  if (found == work_.end()) return;
  found->second.has_run = true;
  has_worked_ |= has_succeeded;
}

void Evidence::note_users_call(std::string text, bool has_succeeded) {
  if (have_users_ended_) return;
  has_served_users_ |= has_succeeded;
  if (!has_succeeded && failed_call_.empty()) failed_call_ = std::move(text);
}

void Evidence::note_error(std::string text) {
  if (errors_.size() <= kMaxErrors) errors_.insert(std::move(text));
}

void Evidence::note_lack(std::string text) {
  if (lack_.empty() && stage_.checks(Check::kNothingUnknown)) lack_ = std::move(text);
}

void Evidence::note_host(const std::string& name) {
  if (stage_.machine(name) != nullptr || name == "localhost") return;
  if (name == "gateway") {
    note_lack(
        "A call went to the host gateway. Give the gateway a public address in SystemOptions::gateway_url, and call "
        "that.");
  } else if (name.contains('.')) {
    note_lack(
        fmt::format("A call went to {0}, which the system lacks. Give it a stand-in with outside(\"https://{0}\", "
                    "set_up) or identity_provider(), or make it the gateway_url.",
                    name));
  } else {
    note_lack(fmt::format(
        "A call went to {0}, which the system lacks. Add it, or a stand-in, with service(\"{0}\", set_up).", name));
  }
}

void Evidence::note_refused_call(const std::string& host, const std::string& url) {
  // A service may call its stand-in while both are starting.
  if (has_begun_ && stage_.machine(host) != nullptr)
    note_lack(fmt::format(
        "The stand-in for {} refused the connection. Give outside() the scheme and port of that call.", url));
}

void Evidence::note_failed_method(const Node& node, const std::string& method) {
  if (std::ranges::none_of(work_, [&](const auto& one) { return one.first.second == method; }) &&
      !method.starts_with("grpc."))
    note_lack(
        fmt::format("{} called {}, which no service of the system has. Add it with service().", node.name, method));
}

void Evidence::note_missing_feature(const Node& node, std::string_view text) {
  note_lack(fmt::format("{} met a feature that is not available here: {}", node.name, text));
}

void Evidence::begin() {
  has_begun_ = true;
  if (!failed_call_.empty()) stage_.remark("A request of prepare() failed: " + std::string(trim(failed_call_)));
  for (auto& [name, work] : work_) work.has_run = false;
  has_worked_ = has_served_users_ = false;
  failed_call_.clear();
  errors_.clear();
}

void Evidence::conclude(Outcome& outcome) const {
  for (const auto& [key, work] : work_) {
    std::string_view name = key.second;
    if (work.kind != "route" && name.contains(' ')) name.remove_prefix(name.find(' ') + 1);
    const char* word = work.kind == "handler" || work.kind == "worker" ? " of" : "";
    outcome.work[fmt::format("{}: the {}{} {}", key.first, work.kind, word, name)] = work.has_run;
  }
  // Retries would hide them.
  for (std::size_t count = 0; const std::string& error : errors_) {
    if (!outcome.experience.struck.empty()) break;
    outcome.remarks.insert(++count > kMaxErrors ? "Even without a fault, there were more errors than are listed."
                                                : fmt::format("Even without a fault, {}.", error));
  }
  if (!lack_.empty()) {
    outcome.doubt = lack_ + "\nIf that is meant, turn off Check::kNothingUnknown.";
  } else if (stage_.checks(Check::kUsersSucceed) && !has_served_users_ && (!has_worked_ || !failed_call_.empty())) {
    outcome.doubt = failed_call_.empty() ? "The users gave the services no work."
                                         : "No request of the users succeeded. The first was " + failed_call_;
    outcome.doubt += "\nSo the rules prove nothing. If that is meant, turn off Check::kUsersSucceed.";
  }
}

}  // namespace skerry::platform::simulator

void skerry::internal::linked_offer_work(std::string_view kind, std::string_view name) {
  using namespace platform::simulator;
  if (const Node* node = Stage::current_node()) Evidence::current()->offer(*node, kind, name);
}
