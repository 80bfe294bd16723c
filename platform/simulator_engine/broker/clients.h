// SPDX-License-Identifier: Apache-2.0
//
// The models of kafka::Producer, Consumer and Admin, for the running node.
#pragma once

#include <memory>

#include "platform/simulator_engine/broker/broker.h"

namespace skerry::platform::simulator {

std::unique_ptr<kafka::internal::ModelProducer> model_producer(const kafka::ProducerOptions& options);
std::unique_ptr<kafka::internal::ModelConsumer> model_consumer(const kafka::ConsumerOptions& options);
std::unique_ptr<kafka::internal::ModelAdmin> model_admin(const kafka::AdminOptions& options);

}  // namespace skerry::platform::simulator
