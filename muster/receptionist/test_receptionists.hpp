#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/cluster/test_cluster.hpp"
#include "muster/message/inbound.hpp"
#include "muster/receptionist/receptionist.hpp"
#include "muster/receptionist/test_receptionist.hpp"

namespace muster::receptionist::testing {

using cluster::testing::milliseconds;
using cluster::testing::minutes;
using cluster::testing::seconds;
using cluster::testing::test_cluster;

struct text_message {
  static constexpr std::string_view message_name = "test.receptionist.word";
  std::string text;
};
inline const service_key<text_message> texts_key{"words"};

/// A test cluster. Each node has a receptionist, and an actor that subscribes to `texts_key` and records the listings.
class receptionists {
 public:
  explicit receptionists(std::uint64_t seed = 1) : cluster{seed} {
    cluster.codecs = muster::message::inbound_messages();
  }

  /// Starts a node and its receptionist. The node joins the cluster through the nodes named in `seeds`.
  void start(const std::string& name, const std::vector<std::string>& seeds = {}, const options& requested = {}) {
    drop_handles_and_probes(name);
    cluster.start(name, seeds);
    start_receptionist(name, requested);
  }
  /// Starts the receptionist and the subscriber of a node that is already running.
  void start_receptionist(const std::string& name, const options& requested = {}) {
    handles_.insert_or_assign(name, receptionist::start(cluster.system(name), cluster.at(name).handle, requested));
    subscribers_.insert_or_assign(name, std::make_unique<probe<listing<text_message>>>(cluster.system(name)));
    at(name).tell(subscribe{texts_key, subscribers_.at(name)->ref()});
  }
  void start_all(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) start(test_cluster::name_of(i), {test_cluster::name_of(0)});
    EXPECT_TRUE(cluster.run_until([&] { return cluster.all_joined(); }, seconds{20}));
    cluster.run(seconds{2});
  }
  /// Simulates `kill -9` of the node. With `quietly`, its peers do not see their connections break.
  void kill(const std::string& name, bool quietly = false) {
    drop_handles_and_probes(name);
    cluster.kill(name, quietly);
  }

  [[nodiscard]] const handle& at(const std::string& name) const { return handles_.at(name); }
  [[nodiscard]] probe<listing<text_message>>& subscriber(const std::string& name) { return *subscribers_.at(name); }
  /// The listings that the node's subscriber received since the last call.
  [[nodiscard]] std::vector<listing<text_message>> take_listings(const std::string& name) {
    (void)cluster.executor->run();  // listings may still wait in the subscriber's mailbox
    return subscriber(name).take();
  }

  [[nodiscard]] paths refs(const std::string& node) const { return paths_of(at(node).lookup(texts_key).refs); }
  [[nodiscard]] paths all_refs(const std::string& node) const { return paths_of(at(node).lookup(texts_key).all_refs); }
  /// True if every node finds exactly `count` reachable actors under `texts_key`.
  [[nodiscard]] bool all_nodes_list(std::size_t count) const {
    return std::ranges::all_of(handles_,
                               [&](const auto& entry) { return entry.second.lookup(texts_key).refs.size() == count; });
  }
  bool run_until_refs(const std::string& node, const paths& expected, duration timeout) {
    return cluster.run_until([&] { return refs(node) == expected; }, timeout);
  }

  /// Spawns an actor that records its messages.
  probe<text_message>& actor(const std::string& node, const std::string& name) {
    return *actors_
                .insert_or_assign({node, name}, std::make_unique<probe<text_message>>(cluster.system(node),
                                                                                      spawn_options{.name = name}))
                .first->second;
  }
  /// Spawns an actor that records its messages, and registers it under `texts_key`.
  probe<text_message>& add(const std::string& node, const std::string& name) {
    probe<text_message>& spawned = actor(node, name);
    at(node).tell(register_{texts_key, spawned.ref()});
    return spawned;
  }

  /// The longest time that a network message needs to reach another node and be handled there.
  [[nodiscard]] duration hop_time() const { return cluster.network.link_faults.delay_max + milliseconds{1}; }

  test_cluster cluster;

 private:
  void drop_handles_and_probes(const std::string& name) {
    handles_.erase(name);
    subscribers_.erase(name);
    std::erase_if(actors_, [&](const auto& entry) { return entry.first.first == name; });
  }

  std::map<std::string, handle> handles_;
  std::map<std::string, std::unique_ptr<probe<listing<text_message>>>> subscribers_;
  std::map<std::pair<std::string, std::string>, std::unique_ptr<probe<text_message>>> actors_;
};

}  // namespace muster::receptionist::testing
