// SPDX-License-Identifier: Apache-2.0
#include <boost/describe/enumerators.hpp>
#include <boost/mp11/algorithm.hpp>
#include <sys/resource.h>

#include "tests/conformance/simulation/clinic.h"

#include "skerry/simulator/explore.h"

namespace clinic {
namespace {

using namespace skerry;

bool is_long_form() { return process_variable("SKERRY_LONG_TESTS").has_value(); }

TEST(Clinic, survives_bad_days) { sim::explore(whole_clinic(), {.seeds = is_long_form() ? 200U : 4U}); }

double processor_seconds() {
  rusage used{};
  ::getrusage(RUSAGE_CHILDREN, &used);
  return static_cast<double>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
         static_cast<double>(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

// The processor time includes the start of the system, and the run that tells the story.
void expect_found(Mistake mistake, const char* name) {
  planted = mistake;
  const double before = processor_seconds();
  const std::uint64_t seeds = std::stoull(process_variable("MISTAKE_SEEDS").value_or("1000"));
  const sim::Report found = sim::search(whole_clinic(), {.seeds = seeds, .shrinks = false});
  planted = Mistake::kNone;
  fmt::print("{:28} {:4} runs {:6.1f} s  {}\n", name + 1, found.runs, processor_seconds() - before, found.broken);
  (void)std::fflush(stdout);
  EXPECT_FALSE(found.passed()) << name;
  EXPECT_NE(found.broken, "the test is valid") << found.text;
  const sim::Report corrected = sim::search(whole_clinic(), {.replay = found.schedule});
  EXPECT_TRUE(corrected.passed()) << name << " was a false alarm:\n" << corrected.text;
}

// MISTAKE=WriteSkew looks for that one, and the long form for all.
TEST(Clinic, its_mistakes_are_found) {
  const std::string wanted = process_variable("MISTAKE").value_or(is_long_form() ? "" : "GoOnAfterFailedStatement");
  boost::mp11::mp_for_each<boost::describe::describe_enumerators<Mistake>>([&](auto described) {
    if (described.value != Mistake::kNone && (wanted.empty() || wanted == described.name + 1))
      expect_found(described.value, described.name);
  });
}

}  // namespace
}  // namespace clinic
