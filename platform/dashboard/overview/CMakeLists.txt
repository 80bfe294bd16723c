# The overview and the search box, which draw on all other API groups.
skerry_library(dashboard_overview
  SRCS fact_finder.cc metric_query.cc overview.cc refusals.cc saturation.cc search_routes.cc service_map.cc
       symptoms.cc traffic_routes.cc
  DEPS skerry::dashboard_frame skerry::platform_watch
  TESTS overview_test.cc refusals_test.cc service_map_test.cc symptoms_test.cc)
