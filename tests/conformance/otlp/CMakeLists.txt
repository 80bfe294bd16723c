# The collector against OpenTelemetry's SDK for Python, which ./dev conformance fetches. Skipped without it.
set(SKERRY_OPENTELEMETRY_PYTHON ${Python3_EXECUTABLE} CACHE FILEPATH "The Python that runs OpenTelemetry's SDK")
foreach(scenario grpc grpc_gzip http http_gzip restart kill many_spans)
  add_test(NAME conformance.otlp.${scenario}
    COMMAND ${SKERRY_OPENTELEMETRY_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/python_sdk_test.py
      $<TARGET_FILE:skerry> ${scenario})
  set_tests_properties(conformance.otlp.${scenario} PROPERTIES TIMEOUT 120
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/build/otlp
    SKIP_REGULAR_EXPRESSION "No module named 'opentelemetry")
endforeach()

# Traces, metrics and logs from the SDKs of four languages, and through an OpenTelemetry Collector.
foreach(peer python go node java collector)
  add_test(NAME conformance.otlp.signals_${peer}
    COMMAND ${SKERRY_OPENTELEMETRY_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/sdk_test.py
      ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} SdkTest.test_${peer})
  set_tests_properties(conformance.otlp.signals_${peer} PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e SKERRY_NEEDS "skerry;e2e-lazy"
    SKIP_REGULAR_EXPRESSION "No module named 'opentelemetry")
endforeach()
