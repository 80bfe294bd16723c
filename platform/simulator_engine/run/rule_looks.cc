// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/run/rule_looks.h"

#include <algorithm>

#include "platform/simulator_engine/watch/sql_watch.h"

namespace skerry::platform::simulator {

void RuleLooks::note(const Moment& moment) {
  if (rule_.empty() || moment.trace != trace_) return;
  Looks& looks = looks_[rule_];
  const std::string& service = moment.node->machine->name;
  if (moment.verb == kRequestMoment) looks.answers[{service, std::string(moment.object)}].insert(moment.node->name);
  if (moment.verb == kRequestMoment || moment.verb == "read") looks.subjects.insert(subject_of(service, moment.object));
  looks.has_committed |= moment.verb == "commit" || moment.verb == kPublishMoment;
}

void RuleLooks::note_request(std::string_view method) {
  if (!rule_.empty()) (method == "GET" || method == "HEAD" ? looks_[rule_].has_got : looks_[rule_].has_posted) = true;
}

void RuleLooks::note_query(const std::string& service, std::string_view sql) {
  for (const std::string_view word : words_of(sql)) looks_[rule_].subjects.insert(subject_of(service, word));
}

void RuleLooks::start_over() {
  for (auto& [rule, looks] : looks_) looks.answers.clear();
}

bool RuleLooks::has_met_all(const std::string& rule, Cluster& cluster) const {
  const auto found = looks_.find(rule);
  return found == looks_.end() || std::ranges::all_of(found->second.answers, [&](const auto& route) {
           return std::ranges::all_of(cluster.instances(), [&](const Instance& one) {
             return !one.is_ready() || one.node->machine->name != route.first.first ||
                    route.second.contains(one.node->name);
           });
         });
}

// A GET may be repeated, whatever it writes.
std::string RuleLooks::acting_rule() const {
  for (const auto& [rule, looks] : looks_) {
    if (looks.has_committed && (looks.has_posted || !looks.has_got)) return rule;
  }
  return {};
}

std::set<std::string> RuleLooks::subjects_of(const std::string& rule) const {
  const auto found = looks_.find(rule);
  return found != looks_.end() ? found->second.subjects : std::set<std::string>();
}

}  // namespace skerry::platform::simulator
