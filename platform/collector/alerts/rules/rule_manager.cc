// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/rules/rule_manager.h"

#include <algorithm>

#include "platform/collector/alerts/rules/generated_rules.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/config/yaml.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::collector::alerts {
namespace {

constexpr std::chrono::milliseconds kMaxSchedulerSleep{1000};
constexpr std::chrono::milliseconds kMinGroupInterval{10};
constexpr std::chrono::milliseconds kMaxReloadInterval{2000};

}  // namespace

RuleManager::RuleManager(AlertSettings settings, SeriesStorage& storage, AlertSink sink, const LogStore* logs)
    : settings_(std::move(settings)), storage_(storage), sink_(std::move(sink)) {
  for (const auto& [name, value] : settings_.external_labels) environment_.external_labels.set(name, value);
  environment_.query.subquery_step = settings_.evaluation_interval;
  environment_.logs = logs;
  environment_.query.cancelled = &stopping_;
  telemetry::Metrics& metrics = telemetry::current().metrics();
  evaluations_ = metrics.counter("skerry_rule_evaluations_total", "Evaluations of rules");
  failures_ = metrics.counter("skerry_rule_evaluation_failures_total", "Evaluations of rules that failed");
  missed_ = metrics.counter("skerry_rule_group_iterations_missed_total",
                            "Evaluations of groups that were skipped because the previous one was still running");
  invalid_files_ = metrics.gauge("skerry_rule_files_invalid", "Rule files whose current content is refused");
}

Task<> RuleManager::generate_for(std::vector<MonitoredService> services) {
  AlertSettings settings = settings_;
  settings.services = std::move(services);
  std::vector<RuleGroupDefinition> generated;
  for (const std::string& file : generate_rule_files(settings)) {
    std::vector<RuleGroupDefinition> groups = co_await blocking([&file] { return parse_rule_file(file); });
    for (RuleGroupDefinition& group : groups) generated.push_back(std::move(group));
  }
  define(std::string(kGeneratedRulesFile), std::move(generated));
}

Task<> RuleManager::load() {
  co_await generate_for(settings_.services);
  if (!has_files()) co_return;
  FileContents contents = co_await blocking([this] { return read_files(); });
  co_await apply_files(std::move(contents));
  if (const std::vector<std::string> errors = file_errors(); !errors.empty()) {
    co_await Error(Code::kInvalidArgument, errors.front());
  }
}

RuleManager::FileContents RuleManager::read_files() const {
  FileContents contents;
  // A file that is in both lists has rules on logs.
  for (const RuleLanguage language : {RuleLanguage::kLogql, RuleLanguage::kPromql}) {
    for (const FilePath& pattern : language == RuleLanguage::kLogql ? settings_.log_rule_files : settings_.rule_files) {
      const Result<std::vector<std::string>> paths = match_rule_files(pattern.value);
      if (!paths) contents.try_emplace(pattern.value, fail(paths.error()), language);
      for (const std::string& path : paths.value_or(std::vector<std::string>())) {
        contents.try_emplace(path, read_file(path, config::kMaxYamlBytes), language);
      }
    }
  }
  return contents;
}

Task<> RuleManager::follow_files() {
  FileContents seen = applied_;
  for (;;) {
    co_await skerry::internal::pause_between_rounds(std::min(settings_.evaluation_interval, kMaxReloadInterval));
    FileContents contents = co_await blocking([this] { return read_files(); });
    // An editor may be in the middle of saving, so a change must be seen twice.
    if (std::exchange(seen, contents) != contents || contents == applied_) continue;
    co_await apply_files(std::move(contents));
    const std::vector<std::string> errors = file_errors();
    if (errors.empty()) log::info("reloaded the rule files");
    for (const std::string& error : errors) {
      log::error("refused a rule file; its last valid rules stay in use", {{"error", error}});
    }
  }
}

Task<> RuleManager::apply_files(FileContents contents) {
  std::map<std::string, std::string> errors;
  {
    const std::lock_guard lock(mutex_);
    errors = file_errors_;
  }
  for (const auto& [path, content] : contents) {
    if (applied_.contains(path) && applied_.at(path) == content) continue;
    const Result<std::string>& text = content.first;
    const RuleLanguage language = content.second;
    errors.erase(path);
    if (!text) {
      errors[path] = text.error().message();
      continue;
    }
    const std::string_view source = *text;
    auto groups = co_await blocking([source, language] { return parse_rule_file(source, language); }).result();
    if (groups) {
      define(path, *std::move(groups));
    } else {
      errors[path] = path + ": " + groups.error().message();
    }
  }
  for (const auto& entry : applied_) {
    if (contents.contains(entry.first)) continue;
    errors.erase(entry.first);
    define(entry.first, {});
  }
  applied_ = std::move(contents);
  invalid_files_.set(static_cast<double>(errors.size()));
  const std::lock_guard lock(mutex_);
  file_errors_ = std::move(errors);
}

void RuleManager::define(const std::string& file, std::vector<RuleGroupDefinition> groups) {
  for (auto& [key, slot] : slots_) {
    if (key.first != file) continue;
    slot.removed = true;
    slot.update.emplace();
  }
  for (RuleGroupDefinition& group : groups) {
    const GroupKey key{file, group.name};
    if (group.interval.count() <= 0) group.interval = settings_.evaluation_interval;
    const auto [place, is_new] = slots_.try_emplace(key, RuleGroup(group));
    Slot& slot = place->second;
    slot.description = {file, group.name, std::max(group.interval, kMinGroupInterval), group.limit, {}};
    slot.removed = false;
    if (!is_new) {
      slot.update = std::move(group);
      continue;
    }
    auto status = std::make_shared<RuleGroupStatus>(slot.description);
    status->rules = slot.group.rules();
    publish(key, std::move(status));
  }
}

Task<> RuleManager::run(std::string external_url) {
  environment_.external_url = std::move(external_url);
  stopping_ = false;
  co_await with_scope([this](Scope& scope) -> Task<> {
    if (has_files()) scope.go([this] { return follow_files(); });
    // A child, because it must end the running queries as soon as the scope is cancelled.
    scope.go([this, &scope]() -> Task<> {
      const Defer stop_queries([this] { stopping_ = true; });
      for (;;) co_await sleep(start_due_groups(scope));
    });
    co_return;
  });
}

// Groups are evaluated at multiples of their interval, so that the alerts of one fault begin together.
std::chrono::milliseconds RuleManager::start_due_groups(Scope& scope) {
  // After a jump of the clock, the rules would find no recent samples, and end or raise their alerts for that.
  if (const std::chrono::nanoseconds jump = clock_jumps_.poll(); jump.count() != 0) {
    paused_until_ = steady_now() + settings_.generated_rules.rate_window;
    log::warning("the clock has jumped; rules keep their alerts until there are new samples",
                 {{"seconds", std::chrono::floor<std::chrono::seconds>(jump).count()}});
  }
  if (steady_now() < paused_until_) return kMaxSchedulerSleep;
  const Timestamp now = current_timestamp();
  Timestamp wake = now + kMaxSchedulerSleep.count();
  for (auto& [key, slot] : slots_) {
    const Timestamp interval = slot.description.interval.count();
    const Timestamp latest = now - now % interval;
    // The interval may have changed, or the clock may have been set back.
    if (slot.next == 0 || slot.next > latest + interval) slot.next = latest + interval;
    if (now >= slot.next || (slot.removed && !slot.busy)) {
      if (slot.busy) {
        note_missed(key, slot);
      } else {
        slot.busy = true;
        scope.go([this, group = key, time = slot.removed ? now : latest] { return evaluate(group, time); });
      }
      slot.next = latest + interval;
    }
    wake = std::min(wake, slot.next);
  }
  return std::chrono::milliseconds(wake - now);
}

void RuleManager::note_missed(const GroupKey& key, Slot& slot) {
  missed_.increment();
  if (!slot.missed_warnings.allows()) return;
  log::warning(
      "a group of rules misses evaluations; simplify the slow rules in /api/v1/rules, or raise "
      "telemetry.alerts.max_concurrent_groups",
      {{"file", key.first}, {"group", key.second}});
}

Task<> RuleManager::evaluate(GroupKey key, Timestamp time) {
  Slot& slot = slots_.at(key);
  {
    const Defer done([&slot] { slot.busy = false; });
    const bool is_generated = key.first == kGeneratedRulesFile;
    const bool yields = slot.is_slow && !is_generated;
    if (yields) co_await slow_turns_.acquire();
    const Defer release_slow([this, yields] {
      if (yields) slow_turns_.release();
    });
    Semaphore& turns = is_generated ? generated_turns_ : file_turns_;
    co_await turns.acquire();
    const Defer release([&turns] { turns.release(); });
    const auto start = steady_now();
    if (slot.update) slot.group.redefine(*std::exchange(slot.update, std::nullopt));
    std::vector<std::string> known_errors;
    for (const RuleState& state : slot.group.rules()) known_errors.push_back(state.error);
    const auto status = std::make_shared<RuleGroupStatus>(slot.description);
    Result<std::vector<Alert>> alerts = co_await blocking([&] {
                                          // If this fails, alerts only wait for `for` again.
                                          if (!std::exchange(slot.restored, true))
                                            (void)slot.group.restore(storage_, time);
                                          std::vector<Alert> found = slot.group.evaluate(storage_, time, environment_);
                                          status->rules = slot.group.rules();
                                          return found;
                                        }).result();
    slot.is_slow = steady_now() - start >= kSlowEvaluation;
    if (!alerts) missed_.increment();
    if (!alerts || stopping_) co_return;
    sink_(*std::move(alerts));
    for (std::size_t i = 0; i < status->rules.size(); ++i) {
      const RuleState& state = status->rules[i];
      evaluations_.increment();
      if (state.error.empty()) continue;
      failures_.increment();
      if (!known_errors[i].empty()) continue;
      log::warning("a rule fails",
                   {{"file", key.first}, {"group", key.second}, {"rule", state.rule.name}, {"error", state.error}});
    }
    publish(key, status);
  }
  if (!slot.removed || slot.update) co_return;
  publish(key, nullptr);
  slots_.erase(key);
}

void RuleManager::publish(const GroupKey& key, std::shared_ptr<const RuleGroupStatus> status) {
  const std::lock_guard lock(mutex_);
  if (status == nullptr) {
    statuses_.erase(key);
  } else {
    statuses_[key].swap(status);
  }
}

std::vector<std::shared_ptr<const RuleGroupStatus>> RuleManager::groups() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<const RuleGroupStatus>> all;
  for (const auto& entry : statuses_) all.push_back(entry.second);
  return all;
}

std::chrono::milliseconds RuleManager::report_delay(std::string_view alert_name) const {
  std::chrono::milliseconds longest{0};
  const auto has_the_name = [&](const RuleState& state) {
    return state.rule.is_alert && state.rule.name == alert_name;
  };
  for (const std::shared_ptr<const RuleGroupStatus>& group : groups()) {
    // The first evaluation may come before the samples that it needs, and the second takes time too.
    if (std::ranges::any_of(group->rules, has_the_name)) longest = std::max(longest, group->interval * 5 / 2);
  }
  return longest;
}

std::vector<std::string> RuleManager::file_errors() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> all;
  for (const auto& entry : file_errors_) all.push_back(entry.second);
  return all;
}

}  // namespace skerry::platform::collector::alerts
