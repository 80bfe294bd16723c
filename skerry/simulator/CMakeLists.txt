# The interface alone. Tests link skerry::simulator, which platform/simulator_engine builds
# with the real registry and gateway.
skerry_library(simulator_interface DEPS skerry::service_events skerry::testing)
