skerry_library(base
  SRCS check.cc clock.cc encoding.cc error.cc ids.cc json.cc json_mapping.cc json_writer.cc utf8.cc
       internal/quantity.cc internal/rfc3339.cc internal/saved_text.cc json/tape.cc
       internal/constraints.cc internal/type_mapping.cc internal/value_types.cc internal/error_list.cc rules.cc
       internal/edition.cc internal/mapping_faults.cc internal/time_zone.cc
       internal/decimal.cc internal/decimal_text.cc internal/url.cc time_types.cc
       internal/clock_jumps.cc internal/read_file.cc
  DEPS fmt::fmt Boost::json
  PRIVATE_DEPS simdjson::simdjson skerry_re2
  TESTS clock_test.cc encoding_test.cc error_test.cc ids_test.cc json_mapping_test.cc json_test.cc json_writer_test.cc
        utf8_test.cc internal/lru_map_test.cc internal/quantity_test.cc internal/rfc3339_test.cc
        internal/saved_text_test.cc internal/text_test.cc internal/url_test.cc internal/varint_test.cc
        internal/throttle_test.cc
        model_test.cc rules_test.cc internal/mapping_faults_test.cc internal/time_zone_test.cc
        internal/decimal_test.cc internal/json_tag_test.cc time_types_test.cc
        internal/clock_jumps_test.cc internal/read_file_test.cc)
# From this version on, <fmt/core.h> declares fmt::format only on request.
if(fmt_VERSION VERSION_GREATER_EQUAL 12.2)
  target_compile_definitions(skerry_base PUBLIC FMT_DEPRECATED_HEAVY_CORE)
endif()
skerry_misuse_test(base SRC rules_misuse.cc)
skerry_header_samples(base SRC header_samples.cc)

skerry_fuzzer(json SRC json_fuzzer.cc DEPS skerry::base CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/json)
skerry_fuzzer(model SRC model_fuzzer.cc DEPS skerry::base CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/model)
