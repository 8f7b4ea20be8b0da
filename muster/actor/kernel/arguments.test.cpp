#include "muster/actor/kernel/arguments.hpp"

#include <gtest/gtest.h>

#include <cstring>
#include <filesystem>
#include <functional>
#include <stdexcept>

#include "muster/actor/test_system.hpp"

namespace muster::actor_kernel::argument_tests {
namespace {

/// Keeps its parameter as it is, and reads it for each message. The message `true` makes it restart.
template <typename Parameter>
struct reader : actor_of<bool> {
  reader(std::vector<std::string>* seen_texts, Parameter given) : seen{seen_texts}, text{std::move(given)} {}
  void receive(bool fails) const {
    if (fails) throw std::runtime_error{"restart"};
    seen->emplace_back(text);
  }
  std::vector<std::string>* seen;
  Parameter text;
};

template <typename Parameter, typename Pass>
void expect_own_text(Pass pass) {
  testing::test_system env;
  std::vector<std::string> seen;
  char buffer[] = "the text at the time of the call";
  const auto ref =
      env.system.spawn<reader<Parameter>>({.on_failure = {supervision::action::restart}}, &seen, pass(buffer));
  std::strcpy(buffer, "overwritten");
  for (const bool fails : {false, true, false}) ref.tell(fails);
  env.run();
  EXPECT_EQ(seen, std::vector<std::string>(2, "the text at the time of the call"));
}

template <typename... Parameters, typename Pass>
void expect_own_text_for_each(Pass pass) {
  (expect_own_text<Parameters>(pass), ...);
}

TEST(a_text_argument, does_not_change_with_the_callers_buffer_also_after_a_restart) {
  expect_own_text_for_each<const std::string&, const char*, std::string_view>(
      [](auto& array) -> auto& { return array; });
  expect_own_text_for_each<const std::string&, std::filesystem::path>([](char* pointer) { return pointer; });
  expect_own_text_for_each<const char*, std::string_view>([](const char* pointer) { return pointer; });
  expect_own_text_for_each<const std::string_view&>([](std::string_view view) { return view; });
}

template <typename... Parameters>
struct made_of {
  explicit made_of(Parameters... /*arguments*/) {}
};

TEST(a_text_argument, stays_null_and_keeps_its_null_characters) {
  const char array[] = {'a', '\0', 'b'};
  const auto [null, whole, view] = store_arguments<made_of<const char*, const char*, std::string_view>>(
      static_cast<const char*>(nullptr), array, std::string_view{array, 3});
  EXPECT_EQ(argument_of(null), nullptr);
  EXPECT_EQ(argument_of(whole)[2], 'b');
  EXPECT_EQ(argument_of(view), (std::string_view{array, 3}));
}

TEST(a_pointer_to_memory, is_not_taken_for_text) {
  char memory[] = {'n', 'o', 'e', 'n', 'd'};
  char* const pointer = memory;
  const auto [writable, untyped, counted, size] =
      store_arguments<made_of<char*, const void*, const char*, std::size_t>>(memory, pointer, pointer, sizeof memory);
  EXPECT_TRUE(argument_of(writable) == pointer && argument_of(untyped) == pointer && argument_of(counted) == pointer);
}

}  // namespace
}  // namespace muster::actor_kernel::argument_tests
