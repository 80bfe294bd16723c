# The overview and the search box, which draw on all other API groups.
skerry_library(dashboard_overview
  SRCS failing_requests.cc metric_query.cc overview.cc overview_routes.cc search_routes.cc service_map.cc
       traffic_routes.cc
  DEPS skerry::dashboard_frame
  TESTS failing_requests_test.cc overview_test.cc service_map_test.cc)
