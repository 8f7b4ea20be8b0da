#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "muster/links/packet.hpp"
#include "muster/receptionist/test_receptionists.hpp"

namespace muster::routing::testing {

using muster::testing::probe;
using receptionist::testing::text_message;
using std::chrono::minutes;
using std::chrono::seconds;
using strings = std::vector<std::string>;

[[nodiscard]] inline strings texts(const probe<text_message>& receiver) {
  strings received_texts;
  for (const text_message& received : receiver.messages()) received_texts.push_back(received.text);
  return received_texts;
}

/// A cluster in virtual time. The fixture counts, by receiving node, the frames that carry messages of actors.
class routing_test : public ::testing::Test {
  std::map<std::string, std::size_t> frames_by_address_;

 public:
  routing_test() {
    cluster.network.on_send = [this](const std::string&, const std::string& to, cluster::channel, const bytes& frame) {
      byte_reader payload{cluster::decode_frame(frame)->payload};
      if (!cluster::has_layer(frame, cluster::channel::actors) || payload.u8() != cluster::link_version) return;
      (void)payload.size();  // the receiver's incarnation
      if (links::decode_packet(payload.rest())->kind != links::body_kind::none) ++frames_by_address_[to];
    };
  }

  std::size_t frames_to(const std::string& name) {
    return frames_by_address_[cluster::testing::test_cluster::address_of(name)];
  }
  std::uint64_t dead_letters_of(const std::string& name) { return cluster.system(name).dead_letters().count(); }

  receptionist::testing::receptionists nodes;
  cluster::testing::test_cluster& cluster{nodes.cluster};
};

}  // namespace muster::routing::testing
