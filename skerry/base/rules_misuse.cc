// SPDX-License-Identifier: Apache-2.0
//
// Rules that would have no effect must not compile (skerry_misuse_test).
#include "skerry/base/rules.h"

namespace skerry {

struct Parcel {
  std::string name;
  std::vector<int> sizes;
};

void a_rule_fits_its_member() {
  field(&Parcel::sizes).min_length(1);      // expected-error@*:* {{this rule is for a string}}
  field(&Parcel::name).min(1);              // expected-error@*:* {{this rule is for a number}}
  field(&Parcel::name).precision(4, 2);     // expected-error@*:* {{this rule is for a Decimal}}
  field(&Parcel::name).max_items(1);        // expected-error@*:* {{this rule is for a vector, set or map}}
  field(&Parcel::sizes).each().required();  // expected-error@*:* {{put it before each()}}
}

struct Twice {
  int a;
  static constexpr auto kRules = rules(field(&Twice::a).min(1), field(&Twice::a).max(2));
};
BOOST_DESCRIBE_STRUCT(Twice, (), (a))

struct Unlisted {
  int a, b;
  static constexpr auto kRules = rules(field(&Unlisted::b).min(1));
};
BOOST_DESCRIBE_STRUCT(Unlisted, (), (a))

struct SameKey {
  int a, b;
  static constexpr auto kRules = rules(field(&SameKey::b).key("a"));
};
BOOST_DESCRIBE_STRUCT(SameKey, (), (a, b))

struct Tagged {
  static constexpr auto kJsonTag = JsonTag("a");
};
BOOST_DESCRIBE_STRUCT(Tagged, (), ())
struct SameTag : Tagged {};
BOOST_DESCRIBE_STRUCT(SameTag, (Tagged), ())

void each_struct_of_a_union_has_its_own_tag() {
  to_json(std::variant<Tagged, SameTag>());  // expected-error@*:* {{need different values}}
}

void the_rules_fit_the_description() {
  to_json(Twice());     // expected-error@*:* {{kRules names a member twice}}
  to_json(Unlisted());  // expected-error@*:* {{BOOST_DESCRIBE_STRUCT does not list}}
  to_json(SameKey());   // expected-error@*:* {{two members have the same JSON key}}
}

}  // namespace skerry
