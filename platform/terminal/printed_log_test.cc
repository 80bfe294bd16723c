// SPDX-License-Identifier: Apache-2.0
#include "platform/terminal/printed_log.h"

#include <fmt/core.h>
#include <gtest/gtest.h>
#include <opentelemetry/proto/logs/v1/logs.pb.h>

#include "skerry/base/encoding.h"
#include "skerry/grpc/testing/message_text.h"

namespace skerry::platform {
namespace {

// "time|severity|message|trace|key=value ...".
std::string printed_as(std::string_view text) {
  opentelemetry::proto::logs::v1::LogRecord record;
  read_printed_log(text, "order", {}, record);
  std::string summary = fmt::format("{}|{}|{}|{}|", record.time_unix_nano(), static_cast<int>(record.severity_number()),
                                    record.body().string_value(), hex_encode(record.trace_id()).substr(0, 4));
  for (const auto& attribute : record.attributes()) {
    summary += attribute.key() + "=" + skerry::grpc::testing::message_text(attribute.value()) + ";";
  }
  return summary;
}

TEST(PrintedLog, reads_the_json_of_skerry_and_of_other_libraries) {
  EXPECT_EQ(printed_as(R"({"time":"2026-01-02T03:04:05.678901Z","level":"warning","service":"order","message":"low",)"
                       R"("trace_id":"4bf92f3577b34da6a3ce929d0e0e4736","fields":{"n":2,"message":"inner"}})"),
            R"(1767323045678901000|13|low|4bf9|n=int_value: 2;message=string_value: "inner";)");
  EXPECT_EQ(printed_as(R"({"@timestamp":"2026-01-02T04:04:05+01:00","log":{"level":"ERROR"},"message":"m",)"
                       R"("service.name":"other","ecs.version":"8","labels":{"a":"b"}})"),
            R"(1767323045000000000|17|m||service.name=string_value: "other";a=string_value: "b";)");
  EXPECT_EQ(printed_as(R"({"level":30,"time":1767323045678,"msg":"pino"})"), "1767323045678000000|9|pino||");
  EXPECT_EQ(printed_as(R"({"time":"noon","ok":true})"),
            R"(0|0|{"time":"noon","ok":true}||time=string_value: "noon";ok=bool_value: true;)");
}

TEST(PrintedLog, finds_the_level_of_stack_traces_dotnet_serilog_and_glog) {
  for (const std::string text :
       {"Traceback (most recent call last):", "Exception in thread \"main\" java.lang.Error", "fail: Shop.Orders[0]",
        "E1226 15:04:05.000001 7 a.cc:1] info: x", "E20261226 15:04:05.000001  7 a.cc:1] x"}) {
    EXPECT_EQ(printed_as(text), "0|17|" + text + "||");
  }
  EXPECT_EQ(printed_as("E1226 is a part"), "0|0|E1226 is a part||");
  EXPECT_EQ(printed_as(R"({"LogLevel":"Warning","Message":"m"})"), "0|13|m||");
  EXPECT_EQ(printed_as(R"({"@t":"2026-01-02T03:04:05Z","@m":"m","@l":"Error"})"), "1767323045000000000|17|m||");
  EXPECT_EQ(printed_as(R"({"@t":"2026-01-02T03:04:05Z","@mt":"m"})"), "1767323045000000000|9|m||");
}

TEST(PrintedLog, keeps_plain_text_and_finds_its_level) {
  EXPECT_EQ(printed_as("2026-01-02 03:04:05 \x1b[31mERROR\x1b[0m failed"), "0|17|2026-01-02 03:04:05 ERROR failed||");
  EXPECT_EQ(printed_as("warning: \xff\n  more"), "0|13|warning: \xef\xbf\xbd\n  more||");
  EXPECT_EQ(printed_as("t=1 level=debug"), "0|5|t=1 level=debug||");
  EXPECT_EQ(printed_as("no error: all is well"), "0|0|no error: all is well||");
  EXPECT_EQ(printed_as("{broken"), "0|0|{broken||");
  EXPECT_EQ(printed_as("*** fatal signal SIGSEGV"), "0|21|*** fatal signal SIGSEGV||");
}

}  // namespace
}  // namespace skerry::platform
