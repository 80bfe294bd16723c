skerry_library(platform_dashboard
  SRCS dashboard.cc etcd_registry.cc find_page.cc api/health.cc api/registry_view.cc api/response.cc
       api/trace_proxy.cc page/page.cc page/page_files.cc
  DEPS skerry::async skerry::base skerry::discovery skerry::etcd skerry::http skerry::telemetry
  TESTS dashboard_test.cc etcd_registry_test.cc api/health_board_test.cc api/health_test.cc api/registry_view_test.cc
        page/page_files_test.cc page/page_test.cc
  TEST_DEPS skerry::disk)
skerry_header_samples(platform_dashboard SRC header_samples.cc)

# Installs the web UI if it has been built.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/web/dist/ DESTINATION ${CMAKE_INSTALL_DATADIR}/skerry/dashboard OPTIONAL
  PATTERN ".*" EXCLUDE)
