// SPDX-License-Identifier: Apache-2.0
//
// One struct in each module that reads or writes it.
#include <gtest/gtest.h>

#include "skerry/base/model.h"
#include "skerry/cache/codec.h"
#include "skerry/config/json_schema.h"
#include "skerry/config/layers.h"
#include "skerry/events/internal/erased_handler.h"
#include "skerry/events/publish.h"
#include "skerry/http/routes.h"
#include "skerry/queue/queue.h"
#include "skerry/saga/action.h"
#include "skerry/sql/json.h"

namespace hotel {

using namespace skerry;

struct Booking {
  int guests = 1;
  std::string name;
};
BOOST_DESCRIBE_STRUCT(Booking, (), (guests, name))

struct Season {
  Date opens;
  std::vector<Booking> regulars;
};
BOOST_DESCRIBE_STRUCT(Season, (), (opens, regulars))

TEST(ModelsInModules, parameters_and_openapi_require_the_same_members) {
  EXPECT_FALSE(http::internal::parse_parameters<Booking>({{"guests", "2"}}));
  EXPECT_TRUE(http::internal::parse_parameters<Booking>({{"name", ""}}));
  const auto fields = http::internal::shape_of<Booking>().fields;
  EXPECT_FALSE(fields[0].is_required);
  EXPECT_TRUE(fields[1].is_required);
}

TEST(ModelsInModules, a_configuration_and_its_schema_require_the_same_members) {
  config::Layers<Season> layers;
  EXPECT_TRUE(layers.apply(config::Layer::kFile, R"({"opens":"2027-05-01","regulars":[{"name":"Ada"}]})"));
  EXPECT_FALSE(layers.apply(config::Layer::kFile, R"({"opens":"2027-05-01","regulars":[{}]})"));
  EXPECT_TRUE(config::json_schema<Season>().contains(R"("required":["name"])"));
}

TEST(ModelsInModules, what_was_stored_before_a_member_was_added_is_read) {
  const std::string old = R"({"guests":2})";
  ASSERT_FALSE(parse_json<Booking>(old));
  EXPECT_TRUE(queue::Queue<Booking>::decode(old));
  EXPECT_TRUE(saga::internal::read_data<Booking>(old));
  EXPECT_TRUE(cache::DefaultCodec<Booking>::decode(old));
  EXPECT_TRUE(sql::Codec<sql::Json<Booking>>::decode(old));
}

// Its sender is another program, which may never have had the member.
TEST(ModelsInModules, an_event_needs_each_member_without_a_default) {
  events::CloudEvent event;
  event.format = events::DataFormat::kJson;
  event.data = R"({"guests":2})";
  EXPECT_FALSE(events::internal::parse<Booking>(event));
  event.data = R"({"name":"Ada"})";
  EXPECT_TRUE(events::internal::parse<Booking>(event));
  EXPECT_FALSE(events::internal::describe_event<Booking>("booked").fields.at(1).required);
}

TEST(ModelsInModules, a_response_replaces_invalid_utf8_and_no_store_does) {
  const Booking cut{.name = "Ren\xC3"};
  EXPECT_TRUE(http::json(cut).body.bytes().contains("Ren\uFFFD"));
  const auto event = events::make_event(cut, "hotel", "key");
  EXPECT_TRUE(!event && event.error().message().contains("UTF-8"));
  EXPECT_FALSE(is_utf8(cache::DefaultCodec<Booking>::encode(cut)));
  const auto rename = saga::internal::make_change<Booking>([&](Booking& booking) { booking = cut; });
  EXPECT_FALSE(is_utf8(rename("{}").value()));
}

}  // namespace hotel
