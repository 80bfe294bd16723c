// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/message.h"

namespace skerry::amqp {

bool operator==(const Array& a, const Array& b) { return a.items == b.items; }
bool operator==(const Field& a, const Field& b) { return a.name == b.name && a.value == b.value; }

}  // namespace skerry::amqp
