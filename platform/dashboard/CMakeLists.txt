# The page is built by npm, which ./dev runs first. Its index names the other files by their hashes.
set(page ${PROJECT_SOURCE_DIR}/web/dist)
set(built_in_page ${CMAKE_CURRENT_BINARY_DIR}/built_in_page.cc)
set(page_index "")
if(EXISTS ${page}/index.html)
  set(page_index ${page}/index.html)
endif()
add_custom_command(OUTPUT ${built_in_page}
  COMMAND ${CMAKE_COMMAND} -DPAGE=${page} -DOUTPUT=${built_in_page} -P ${CMAKE_CURRENT_SOURCE_DIR}/page/embed_page.cmake
  DEPENDS page/embed_page.cmake ${page_index}
  COMMENT "Embedding the dashboard's page" VERBATIM)

# What every API group builds on.
skerry_library(platform_dashboard_api
  SRCS api_group.cc directory_registry.cc etcd_registry.cc api/query_proxy.cc api/registry_view.cc api/response.cc
       api/period.cc api/stored_lines.cc registry_changes.cc
  DEPS skerry::async skerry::base skerry::discovery skerry::etcd skerry::http)

skerry_library(dashboard_frame
  SRCS access/gate.cc api/health.cc api/registry_routes.cc api/trace_routes.cc changes/change_log.cc
       changes/change_routes.cc
  DEPS skerry::platform_dashboard_api skerry::auth skerry::disk skerry::telemetry
  TESTS access/gate_test.cc changes/change_log_test.cc)
add_subdirectory(overview)

# What explains an incident: alerts, charts, a service's performance and the timeline of changes.
skerry_library(dashboard_incidents
  SRCS alerts/alert_list.cc alerts/alert_routes.cc changes/timeline.cc changes/timeline_routes.cc
       charts/board_routes.cc charts/chart.cc charts/chart_routes.cc charts/panel.cc charts/rate_window.cc
       performance/performance_routes.cc performance/request_figures.cc
  DEPS skerry::dashboard_overview skerry::config_store
  PRIVATE_DEPS skerry_re2
  TESTS alerts/alert_list_test.cc api/period_test.cc changes/timeline_test.cc charts/chart_test.cc
        charts/panel_test.cc)

skerry_library(dashboard_watch
  SRCS incidents/incident_alerts.cc incidents/incident_context.cc incidents/incident_file.cc
       incidents/incident_routes.cc incidents/incident_tracker.cc
  DEPS skerry::dashboard_incidents skerry::disk
  PRIVATE_DEPS skerry::config
  TESTS incidents/incident_alerts_test.cc incidents/incident_tracker_test.cc)

# Each subfolder adds its library to this list, and its groups to built_in_groups.cc.
set(group_libraries "")
add_subdirectory(explore)
list(APPEND group_libraries skerry::dashboard_explore)
add_subdirectory(profiles)
list(APPEND group_libraries skerry::dashboard_profiles)

skerry_library(platform_dashboard
  SRCS built_in_groups.cc dashboard.cc find_page.cc page/page.cc page/page_files.cc ${built_in_page}
  DEPS skerry::dashboard_watch ${group_libraries}
  TESTS dashboard_test.cc etcd_registry_test.cc api/health_board_test.cc api/health_test.cc api/registry_view_test.cc
        page/page_files_test.cc page/page_test.cc
  TEST_DEPS skerry::disk)
skerry_header_samples(platform_dashboard SRC header_samples.cc)
