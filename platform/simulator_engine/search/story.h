// SPDX-License-Identifier: Apache-2.0
//
// The texts of a report. Pure.
#pragma once

#include <string>

#include "platform/simulator_engine/stage/outcome.h"
#include "skerry/simulator/report.h"

namespace skerry::platform::simulator {

std::string line_text(const StoryLine& line);
/// The broken rule and the story. Unless `whole`, repeats are folded, and the story keeps to the traces that the faults
/// hit and those that changed what the rule has read.
std::string outcome_text(const Outcome& outcome, bool whole);
/// One line: the runs, the simulated time, and the number of states.
std::string progress_text(const sim::Report& report);
/// The faults and the states that were reached; unless `whole`, only the rarest states.
std::string coverage_text(const sim::Report& report, bool whole);
/// The work that never ran, of which only some unless `whole`, and the remarks.
std::string limits_text(const sim::Report& report, bool whole);

}  // namespace skerry::platform::simulator
