// SPDX-License-Identifier: Apache-2.0
//
// What must not compile, and what the compiler says: beside each line a part of the error, or of the note that gives
// its reason; @*:* stands for a line in a header. Clang itself compares (skerry_misuse_test).
#include "skerry/async/broadcast.h"
#include "skerry/async/channel_ends.h"
#include "skerry/async/select.h"
#include "skerry/async/single_flight.h"
#include "skerry/async/task.h"

namespace skerry {

struct Pinned {
  Pinned() = default;
  Pinned(Pinned&&) = delete;
};

Task<int> load();

// The directions, as Go's compiler holds to them.

void one_cannot_receive_from_the_sending_end(SendChannel<int> out, std::optional<int>& slot) {
  (void)out.receive();         // expected-error {{no member named 'receive' in 'skerry::SendChannel<int>'}}
  (void)out.try_receive();     // expected-error {{no member named 'try_receive' in 'skerry::SendChannel<int>'}}
  (void)out.on_receive(slot);  // expected-error {{no member named 'on_receive' in 'skerry::SendChannel<int>'}}
}

void one_cannot_send_on_the_receiving_end_nor_close_it(ReceiveChannel<int> in) {
  (void)in.send(1);      // expected-error {{no member named 'send' in 'skerry::ReceiveChannel<int>'}}
  (void)in.try_send(1);  // expected-error {{no member named 'try_send' in 'skerry::ReceiveChannel<int>'}}
  (void)in.on_send(1);   // expected-error {{no member named 'on_send' in 'skerry::ReceiveChannel<int>'}}
  in.close();            // expected-error {{no member named 'close' in 'skerry::ReceiveChannel<int>'}}
}

void an_end_never_turns_back(SendChannel<int> out, ReceiveChannel<int> in) {
  Channel<int> a = out;         // expected-error {{no viable conversion from 'SendChannel<int>' to 'Channel<int>'}}
  Channel<int> b = in;          // expected-error {{no viable conversion from 'ReceiveChannel<int>' to 'Channel<int>'}}
  SendChannel<int> c = in;      // expected-error {{no viable conversion}}
  ReceiveChannel<int> d = out;  // expected-error {{no viable conversion}}
}

// The values.

void a_channel_owns_its_values() {
  // expected-note@*:* {{because '!std::is_reference_v<int &>' evaluated to false}}
  Channel<int&> references;  // expected-error {{constraints not satisfied for class template 'Channel'}}
  // expected-note@*:* {{because '!std::is_const_v<const int>' evaluated to false}}
  Channel<const int> constants;  // expected-error {{constraints not satisfied for class template 'Channel'}}
  // expected-note@*:* {{because '!std::is_void_v<void>' evaluated to false}}
  Channel<void> signals;  // expected-error {{constraints not satisfied for class template 'Channel'}}
  // expected-error@*:* {{channel values must be movable: wrap an immovable type in std::unique_ptr}}
  Channel<Pinned> pinned(1);
}

// With libstdc++'s concepts, clang also gives its reason for these three failed constraints as errors of their own.
// expected-error@*:* 3 {{call to deleted constructor}}

void what_many_get_can_be_copied() {
  // expected-note@*:* {{because 'std::unique_ptr<int>' does not satisfy 'copyable'}}
  Broadcast<std::unique_ptr<int>> values;  // expected-error {{constraints not satisfied}}
  // expected-note@*:* {{because 'std::unique_ptr<int>' does not satisfy 'SharedValue'}}
  SingleFlight<int, std::unique_ptr<int>> calls;  // expected-error {{constraints not satisfied}}
}

void a_value_has_the_type_of_the_channel(Channel<int> channel, Channel<std::string> names) {
  (void)channel.send(load());   // expected-error {{no viable conversion from 'Task<int>' to 'int'}}
  (void)channel.send("seven");  // expected-error {{cannot initialize a parameter of type 'int'}}
  Channel<int> other = names;   // expected-error {{no viable conversion from 'Channel<std::string>'}}
}

// Forgotten and misplaced words.

void an_operation_is_awaited(Channel<int> channel) {
  channel.send(1);      // expected-error {{has no effect unless awaited: co_await channel.send(value)}}
  channel.receive();    // expected-error {{has no effect unless awaited: co_await channel.receive()}}
  select(otherwise());  // expected-error {{has no effect unless awaited: co_await select(...)}}
}

Task<> select_takes_cases(Channel<int> channel) {
  // expected-note@*:* {{because 'skerry::internal::ReceiveAwaiter<int>' does not satisfy 'CaseOfSelect'}}
  co_await select(channel.receive());  // expected-error {{no matching function for call to 'select'}}
  // expected-note@*:* {{because 'skerry::Task<int>' does not satisfy 'CaseOfSelect'}}
  co_await select(load());  // expected-error {{no matching function for call to 'select'}}
  // expected-error@*:* {{select accepts at most one otherwise()}}
  co_await select(otherwise(), otherwise());
}

}  // namespace skerry
