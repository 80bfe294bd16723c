// SPDX-License-Identifier: Apache-2.0
//
// What the generated forms are made of. Each call, construction and destruction prints a word.
#pragma once

#include <coroutine>
#include <cstdio>
#include <initializer_list>

inline int print(const char* effect, int number) {
  std::printf(" %s%d", effect, number);
  return number;
}

inline int call(int number) { return print("call", number); }

struct Note {
  Note(int value) : number(print("make", value)) {}
  Note(const Note& other) : number(print("copy", other.number)) {}
  Note(Note&& other) noexcept : number(print("move", other.number)) { other.number = 0; }
  Note& operator=(const Note& other) = default;
  ~Note() { print("end", number); }

  int next() { return print("next", ++number); }
  Note next_note() { return next(); }
  Note& then(int value) {
    print("then", value);
    return *this;
  }
  Note& operator<<(int value) { return then(value); }

  int number;
};

inline int use(Note note) { return print("use", note.number); }
inline int look(const int& number) { return print("look", number); }
inline Note&& move(Note& note) { return static_cast<Note&&>(note); }

/// Like an optional, whose content only the condition makes safe to read.
struct Maybe {
  Note& operator*() const { return *operator->(); }
  Note* operator->() const {
    print("follow", note->number);
    return note;
  }

  Note* note;
};

struct Aggregate {
  int first;
  int second;
};

struct Constructed {
  Constructed(Note note) : first(note.number) {}
  Constructed(int one, int two) : first(one * 10 + two) {}

  int first;
};

template <class T>
struct Awaitable {
  ~Awaitable() {}  // NOLINT(modernize-use-equals-default): like a task, it is not trivial

  bool await_ready() const { return print("await", number) >= 0; }
  void await_suspend(std::coroutine_handle<>) const {}
  T await_resume() const { return number; }

  int number;
};

inline Awaitable<int> task(int number) { return {print("task", number)}; }
inline Awaitable<Note> noted(int number) { return {print("task", number)}; }

struct Coroutine {
  struct promise_type {
    Coroutine get_return_object() { return {}; }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    Awaitable<int> yield_value(int number) { return task(number); }
    void return_value(int number) { print("return", number); }
    void unhandled_exception() {}
  };
};
