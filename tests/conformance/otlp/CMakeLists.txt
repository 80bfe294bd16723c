# The collector against OpenTelemetry's SDK for Python, which ./dev conformance fetches. Skipped without it.
set(SKERRY_OPENTELEMETRY_PYTHON ${Python3_EXECUTABLE} CACHE FILEPATH "The Python that runs OpenTelemetry's SDK")
foreach(scenario grpc grpc_gzip http http_gzip restart kill many_spans)
  add_test(NAME conformance.otlp.${scenario}
    COMMAND ${SKERRY_OPENTELEMETRY_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/python_sdk_test.py
      $<TARGET_FILE:skerry> ${scenario})
  set_tests_properties(conformance.otlp.${scenario} PROPERTIES TIMEOUT 120
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/build/otlp
    SKIP_REGULAR_EXPRESSION "No module named 'opentelemetry")
endforeach()
