// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/publish.h"

#include <utility>

#include "platform/gateway/event_sink.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::size_t kMaxTopicNameBytes = 249;
constexpr std::size_t kMaxHeaderAttributes = 32;
constexpr std::size_t kMaxHeaderAttributeNameBytes = 64;

Result<> check_from_headers(const PublishSettings& settings) {
  const std::string key = "publish.from_headers";
  if (!settings.from_headers.empty() && settings.type.empty()) return fail(invalid_field(key, "needs publish.type"));
  if (settings.from_headers.size() > kMaxHeaderAttributes) {
    return fail(invalid_field(key, fmt::format("expected at most {} attributes", kMaxHeaderAttributes)));
  }
  for (const auto& [name, header] : settings.from_headers) {
    const std::string field = fmt::format("{}.{}", key, name);
    if (name.empty() || name.size() > kMaxHeaderAttributeNameBytes ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789") != name.npos) {
      return fail(invalid_field(field, "expected an attribute name of 1 to 64 of the characters a-z 0-9"));
    }
    if (name == "data" || name == "specversion" || name == "traceparent" || name == "tracestate") {
      return fail(invalid_field(field, "the gateway sets this itself; choose another name"));
    }
    if (!http::Headers().add(header, "x")) return fail(invalid_field(field, "expected the name of a header"));
  }
  return {};
}

class PublishStage final : public Stage {
 public:
  PublishStage(EventSink sink, PublishTarget target) : sink_(std::move(sink)), target_(std::move(target)) {}

  Task<http::Response> handle(RequestContext* context, Next) const override {
    http::Request& request = context->request;
    if (request.method != "POST") return respond_with(http::method_not_allowed(request, {"POST"}));
    if (!sink_.publish) return respond_with(Error::unavailable("the gateway has no event broker; set --kafka"));
    // Later stages, such as the access log, still read the headers.
    const http::RequestHead& head = request;
    return sink_.publish(http::Request(head, std::move(request.body)), target_);
  }

 private:
  const EventSink sink_;
  const PublishTarget target_;
};

}  // namespace

void PublishSettings::declare(Fields& fields) {
  fields.required("topic", topic, "The topic.");
  fields.add("type", type, "If set, a request that is not a CloudEvent becomes the data of an event of this type.");
  fields.add("source", source, "The source of such an event.");
  fields.add("from_headers", from_headers, "Attributes of such an event, each with the header that supplies it.");
  fields.add("max_body_bytes", max_body_bytes, "The largest request, which may be a batch of events.");
}

Result<StagePtr> make_publish_stage(Setup& setup, const PublishSettings& settings) {
  const std::string& topic = settings.topic;
  if (topic.empty() || topic == "." || topic == ".." || topic.size() > kMaxTopicNameBytes ||
      topic.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") != topic.npos) {
    return fail(invalid_field("publish.topic", "expected 1 to 249 of the characters a-z A-Z 0-9 . _ -"));
  }
  if (settings.source.empty()) return fail(invalid_field("publish.source", "must not be empty"));
  if (Result<> valid = check_from_headers(settings); !valid) return fail(std::move(valid));
  return std::make_shared<PublishStage>(setup.settings<EventSink>(),
                                        PublishTarget{.topic = topic,
                                                      .type = settings.type,
                                                      .source = settings.source,
                                                      .max_body_bytes = settings.max_body_bytes.value,
                                                      .from_headers = settings.from_headers});
}

}  // namespace skerry::platform::gateway
