// SPDX-License-Identifier: Apache-2.0
//
// IncidentTracker sorts the problems into incidents, one for each origin, and decides when an incident opens and ends.
// Until it opens, an incident is derived afresh at each look. From then on it keeps its name, its origin and its
// problems, so that a message stays true. Pure.
//
// A problem joins the first of these that it finds, and otherwise founds an incident:
// - the incident that it has been part of;
// - that of something shared which explains it, such as a full disk;
// - that of the same origin;
// - if trouble elsewhere could cause it, a young incident of which its service is a victim or a dependent.
//
// The new incidents of many services become one.
//
// A problem never joins an older incident that is less severe, far smaller or about other errors, because nobody would
// hear of it.
#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "platform/dashboard/overview/overview.h"

namespace skerry::platform::dashboard {

/// When nobody has looked for this long, a problem that is there again may be a new one.
inline constexpr std::chrono::minutes kMaxProblemGap{5};
inline constexpr std::size_t kMaxEndedIncidents = 500;
/// An incident lists this many problems and victims.
inline constexpr std::size_t kMaxIncidentEntries = 100;

struct IncidentTiming {
  /// If false, no incident opens.
  bool opens = false;
  /// How long a problem must last. The other times follow from it.
  std::chrono::milliseconds lasting = std::chrono::seconds(30);
  std::chrono::milliseconds notice = std::chrono::minutes(10);

  /// An incident ends when its problems have been gone for this long.
  std::chrono::milliseconds quiet() const { return 2 * lasting; }
  /// For this long after it has opened, an incident takes in the problems that may be its effects.
  std::chrono::milliseconds youth() const { return 6 * lasting; }
};

struct Moment {
  std::chrono::steady_clock::time_point steady;
  /// A result of format_time.
  std::string text;
};

/// What an incident's problems were like in its youth.
struct IncidentExtent {
  /// The largest share of the work, and the origin's errors.
  double share = 0;
  std::set<std::string> errors = {};
  /// Whether that youth is over.
  bool is_final = false;
  /// The errors that it had when it was sent.
  std::set<std::string> told_errors = {};
};
BOOST_DESCRIBE_STRUCT(IncidentExtent, (), (share, errors, is_final, told_errors))

/// What outlasts a restart.
struct IncidentRecord {
  std::vector<Incident> incidents = {};
  /// Of those that are open, by ID.
  std::map<std::string, IncidentExtent> extents = {};
};
BOOST_DESCRIBE_STRUCT(IncidentRecord, (), (incidents, extents))

class IncidentTracker {
 public:
  /// Continues with incidents from before a restart. Those that are open get time to show their problems again.
  void restore(IncidentRecord record, const IncidentTiming& timing, const Moment& now);
  /// Sets the `incident` of the problems, and returns the current incidents, worst first.
  std::vector<Incident> look(std::vector<Problem>& problems, const EvidenceById& evidence,
                             const Dependencies& dependencies, const IncidentTiming& timing, const Moment& now);

  /// The incidents that are open, and then those that have ended, newest first.
  std::vector<Incident> recorded() const;
  /// The same, but of those that have ended only the ones with these IDs.
  std::vector<Incident> recorded(const std::set<std::string>& ended) const;
  IncidentRecord record() const;
  /// A text that changes whenever the record has changed by more than figures.
  std::string outline() const;
  /// Adds what was looked up for an open incident.
  void add_context(const std::string& id, IncidentContext context);

 private:
  struct Member {
    Problem* problem = nullptr;
    Evidence evidence = {};
    std::chrono::steady_clock::time_point first_seen = {};
    /// In the overview, which lists the worst first.
    std::size_t position = 0;
  };
  struct Tracked {
    Incident incident;
    Origin origin;
    /// The ID of the problem that founded it, and the IDs of all that it has had since it opened.
    std::string founder = {};
    std::set<std::string> known = {};
    /// The sources of the problems that last held it open.
    std::set<std::string> sources = {};
    IncidentExtent extent = {};
    /// Unset for an incident that takes in no effects of others.
    std::optional<Severity> shared = {};
    std::chrono::steady_clock::time_point opened_at = {};
    std::chrono::steady_clock::time_point held_at = {};
    std::string held_text = {};
    bool is_relapse = false;
    /// Valid during a look.
    std::vector<const Member*> members = {};

    bool is_open() const { return incident.opened.has_value(); }
  };
  class Look;

  std::list<Tracked> open_;
  /// Newest first.
  std::list<Incident> ended_;
  /// Of those that have ended lately, by key and founder.
  std::map<std::string, std::chrono::steady_clock::time_point> ended_at_;
  struct Sighting {
    std::chrono::steady_clock::time_point first;
    std::chrono::steady_clock::time_point last;
  };
  std::map<std::string, Sighting> sightings_;
  std::optional<std::chrono::steady_clock::time_point> looked_at_;
};

}  // namespace skerry::platform::dashboard
