#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "muster/receptionist/test_receptionists.hpp"

namespace muster::routing::testing {

using muster::testing::probe;
using receptionist::testing::word;
using std::chrono::minutes;
using std::chrono::seconds;
using words = std::vector<std::string>;

[[nodiscard]] inline words texts(const probe<word>& receiver) {
  words all;
  for (const word& received : receiver.messages()) all.push_back(received.text);
  return all;
}

/// A cluster in virtual time that counts the frames about actors.
class routing_test : public ::testing::Test {
  std::map<std::string, std::size_t> frames_by_address_;

 public:
  routing_test() {
    c.network.on_send = [this](const std::string&, const std::string& to, cluster::channel on, const bytes&) {
      if (on == cluster::channel::actors) ++frames_by_address_[to];
    };
  }

  std::size_t frames_to(const std::string& name) {
    return frames_by_address_[cluster::testing::test_cluster::address_of(name)];
  }
  std::uint64_t dead_letters_of(const std::string& name) { return c.system(name).dead_letters().count(); }

  receptionist::testing::receptionists nodes;
  cluster::testing::test_cluster& c{nodes.c};
};

}  // namespace muster::routing::testing
