#include "muster/os/name_resolver.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <future>

namespace muster::os {
namespace {

result<std::vector<std::string>> resolve_host(name_resolver& resolver, const std::string& host) {
  std::promise<result<std::vector<std::string>>> answer;
  EXPECT_TRUE(resolver.look_up(host, [&](auto addresses) { answer.set_value(std::move(addresses)); }));
  return answer.get_future().get();
}

TEST(name_resolver, gives_all_addresses_of_a_host) {
  name_resolver resolver;
  const auto addresses = resolve_host(resolver, "localhost");
  ASSERT_TRUE(addresses) << addresses.error().message;
  EXPECT_TRUE(std::ranges::all_of(*addresses, is_numeric_host));
  EXPECT_NE(std::ranges::find(*addresses, "127.0.0.1"), addresses->end());
  EXPECT_EQ(std::ranges::count(*addresses, "127.0.0.1"), 1);
}

TEST(name_resolver, says_which_name_is_unknown) {
  name_resolver resolver;
  const auto addresses = resolve_host(resolver, "nowhere.invalid");
  ASSERT_FALSE(addresses);
  EXPECT_EQ(addresses.error().code, errc::not_found);
  EXPECT_NE(addresses.error().message.find("nowhere.invalid"), std::string::npos);
}

TEST(name_resolver, keeps_the_last_addresses_of_a_name_that_seems_not_to_exist) {
  // No name server is asked for a name with an empty label, so glibc reports EAI_NONAME in any network.
  const host_table stored{{"gone..invalid", {"192.0.2.1"}}};
  restore_last_addresses(stored);
  name_resolver resolver;
  EXPECT_FALSE(resolve_host(resolver, "gone..invalid")) << "health checks get no last addresses";
  EXPECT_EQ(addresses_of("gone..invalid"), stored.begin()->second);
  EXPECT_FALSE(last_lookup_of("gone..invalid").value().is_confirmed);
  host_table saved;
  keep_last_addresses([&](const host_table& all) { saved = all; });
  keep_last_addresses(nullptr);
  EXPECT_EQ(saved["gone..invalid"], stored.begin()->second);
}

TEST(name_resolver, does_not_forget_the_names_in_use_when_it_knows_too_many) {
  host_table stored;
  for (int i = 0; i < 3000; ++i) stored["old.." + std::to_string(i)] = {"192.0.2.1"};
  restore_last_addresses(stored);
  ASSERT_TRUE(addresses_of("old..0"));
  EXPECT_FALSE(addresses_of("new..invalid"));
  EXPECT_TRUE(addresses_of("old..0"));
}

TEST(name_resolver, can_be_destroyed_while_lookups_are_queued) {
  name_resolver resolver;
  std::promise<void> first_callback_ran;
  ASSERT_TRUE(resolver.look_up("localhost", [&](const auto&) { first_callback_ran.set_value(); }));
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(resolver.look_up("localhost", [](const auto&) {}));
  first_callback_ran.get_future().get();
}

TEST(name_resolver, distinguishes_numeric_addresses_from_names) {
  for (const char* address : {"127.0.0.1", "::1", "fe80::1%eth0", "2001:db8::7"}) EXPECT_TRUE(is_numeric_host(address));
  for (const char* name : {"localhost", "10.0.0", "node7.example", ""}) EXPECT_FALSE(is_numeric_host(name)) << name;
  EXPECT_FALSE(host_name().empty());
}

}  // namespace
}  // namespace muster::os
