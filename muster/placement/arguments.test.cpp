#include <algorithm>

#include "muster/placement/test_hosts.hpp"

namespace muster::placement::testing {
namespace {

using a_hosted_actor = hosts;

struct text_reader : actor_of<note> {
  text_reader(const std::string& first, const char* second, std::string_view third, std::vector<std::string>* seen) {
    seen->push_back(first + second + std::string{third});
  }
  text_reader(const std::string& key, const std::string& first, const char* second, std::string_view third,
              std::vector<std::string>* seen)
      : text_reader{key + first, second, third, seen} {}
  void receive(const note& /*received*/) {}
};

TEST_F(a_hosted_actor, gets_its_text_as_it_was_at_the_call_of_host) {
  start_sender("A");
  std::vector<std::string> seen;
  char buffer[] = "ab";
  singletons_.at("A").host<text_reader>(+buffer, buffer, std::string_view{buffer}, &seen);
  carts_.at("A").host<text_reader>(buffer, +buffer, std::string_view{buffer}, &seen);
  buffer[0] = 'x';
  carts_.at("A").ref("key:").tell({});
  nodes_.run(seconds{10});
  std::ranges::sort(seen);
  EXPECT_EQ(seen, (std::vector<std::string>{"ababab", "key:ababab"}));
}

}  // namespace
}  // namespace muster::placement::testing
