// SPDX-License-Identifier: Apache-2.0
//
// Log lines in the Elastic Common Schema (ECS). Elasticsearch maps `service` as an object and so rejects the default
// format of skerry/telemetry/log.h, in which it is a string.
//
//   options.log.sink = make_ecs_sink(make_stream_sink(LogTarget::kStdout));
//
//   {"@timestamp":"2026-01-02T03:04:05.678901Z","log.level":"info","message":"order stored","service.name":"order",
//    "trace.id":"4bf9...","span.id":"00f0...","ecs.version":"8.11.0","labels":{"order_id":"o1","total_cents":"990"}}
#pragma once

#include <memory>

#include "skerry/telemetry/log.h"

namespace skerry::telemetry {

/// A sink that converts a Logger's lines to ECS and writes them to `output`, which must not be null. Fields become
/// labels with string values and underscores for dots in their keys, so that they cannot cause mapping conflicts.
std::unique_ptr<LogSink> make_ecs_sink(std::unique_ptr<LogSink> output);

}  // namespace skerry::telemetry
