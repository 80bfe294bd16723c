skerry_library(sim
  SRCS host.cc network.cc simulation.cc internal/connection.cc internal/host_network.cc internal/process.cc
       internal/seed_range.cc internal/timeline.cc internal/controls.cc
  DEPS skerry::disk skerry::net
  TESTS host_test.cc network_test.cc simulation_guide_test.cc simulation_test.cc)
skerry_header_samples(sim SRC header_samples.cc)
