// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/relabeler.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "platform/collector/metrics/regex_groups.h"
#include "platform/collector/metrics/write_report.h"
#include "skerry/base/check.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

/// The last eight bytes of the MD5 sum, so that a series falls into the same shard as in Prometheus.
std::uint64_t shard_hash(std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  const int done = EVP_Q_digest(nullptr, "MD5", "-fips", text.data(), text.size(), digest.data(), nullptr);
  SKERRY_CHECK(done == 1, "hashmod needs MD5; enable OpenSSL's default provider");
  std::uint64_t hash = 0;
  for (const unsigned char byte : std::span(digest).subspan(8, 8)) hash = (hash << 8U) | byte;
  return hash;
}

/// Empty if `regex` does not match all of `text`.
std::vector<re2::StringPiece> matched_groups(const re2::RE2& regex, const std::string& text) {
  const int count = regex.NumberOfCapturingGroups() + 1;
  std::vector<re2::StringPiece> groups(static_cast<std::size_t>(count));
  if (!regex.Match(text, 0, text.size(), re2::RE2::ANCHOR_BOTH, groups.data(), count)) groups.clear();
  return groups;
}

}  // namespace

Result<Relabeler> Relabeler::make(std::span<const RelabelRule> rules) {
  Relabeler relabeler;
  for (const RelabelRule& rule : rules) {
    if (Result<> valid = rule.validate(); !valid) return fail(std::move(valid));
    relabeler.steps_.push_back({rule, rule.compile().value()});
  }
  return relabeler;
}

bool Relabeler::apply(Labels& labels) const {
  return std::ranges::all_of(steps_, [&](const Step& step) { return step.apply(labels); }) && !labels.empty();
}

void Relabeler::Step::apply_to_names(Labels& labels) const {
  for (const Label& label : std::vector<Label>(labels.begin(), labels.end())) {
    const std::vector<re2::StringPiece> groups = matched_groups(*regex, label.name);
    if (rule.action != RelabelAction::kLabelmap) {
      if (groups.empty() == (rule.action == RelabelAction::kLabelkeep)) labels.set(label.name, "");
    } else if (!groups.empty()) {
      const std::string name = expand_groups(rule.replacement, *regex, groups, kMaxSeriesLabelBytes);
      if (!name.empty()) labels.set(name, label.value);
    }
  }
}

bool Relabeler::Step::apply(Labels& labels) const {
  std::string source;
  for (const std::string& name : rule.source_labels) {
    if (&name != rule.source_labels.data()) source += rule.separator;
    source += labels.get(name);
  }
  using enum RelabelAction;
  switch (rule.action) {
    case kKeep:
    case kDrop:
      return re2::RE2::FullMatch(source, *regex) == (rule.action == kKeep);
    case kKeepequal:
    case kDropequal:
      return (source == labels.get(rule.target_label)) == (rule.action == kKeepequal);
    case kReplace:
      if (const std::vector<re2::StringPiece> groups = matched_groups(*regex, source); !groups.empty()) {
        const std::string name = expand_groups(rule.target_label, *regex, groups, kMaxSeriesLabelBytes);
        if (!name.empty()) labels.set(name, expand_groups(rule.replacement, *regex, groups, kMaxSeriesLabelBytes));
      }
      break;
    case kHashmod:
      labels.set(rule.target_label, std::to_string(shard_hash(source) % rule.modulus));
      break;
    case kLowercase:
    case kUppercase:
      labels.set(rule.target_label, rule.action == kLowercase ? lower_case(source) : upper_case(source));
      break;
    case kLabelmap:
    case kLabeldrop:
    case kLabelkeep:
      apply_to_names(labels);
      break;
  }
  return true;
}

}  // namespace skerry::platform::collector
