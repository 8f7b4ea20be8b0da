#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "muster/actor/test_system.hpp"
#include "muster/receptionist/receptionist.hpp"
#include "muster/receptionist/registration_store.hpp"

namespace muster::receptionist::testing {

using muster::testing::probe;
using muster::testing::test_system;
using reach = cluster::registration_update::reach;

struct api_message {
  static constexpr std::string_view message_name = "test.api";
  int number{0};
};
inline const service_key<api_message> api_key{"api-service"};

/// The messages of a subscriber that also handles rejections.
using subscriber_message = std::variant<listing<api_message>, subscribe_rejected<api_message>>;
using outcome = std::variant<registered, register_refused>;

/// A fake `cluster_store`. The test supplies the updates from other nodes.
class fake_store final : public registration_store {
 public:
  [[nodiscard]] gossip::node_id self() const override { return gossip::node_id{"test"}; }
  [[nodiscard]] bool is_shared() const noexcept override { return true; }
  void attach(std::function<void(store_update)> on_update) override { on_update_ = std::move(on_update); }
  void detach() override { on_update_ = nullptr; }
  [[nodiscard]] result<void> add(const gossip::shared_text& key, const gossip::entry& entry) override {
    if (refuses_add) return fail(errc::limit_exceeded, "too many registrations");
    log.push_back("add " + std::string{key.view()} + " " + std::string{entry.path.view()});
    return {};
  }
  void remove(const gossip::shared_text& key, const gossip::entry& entry) override {
    log.push_back("remove " + std::string{key.view()} + " " + std::string{entry.path.view()});
  }
  void commit() override {
    log.push_back("commit");
    if (fails_commit) throw std::runtime_error{"simulated failure"};
  }

  void report(store_update update) const { on_update_(std::move(update)); }
  void report_update(cluster::registration_update update) const { report({.registrations = std::move(update)}); }
  /// Tells the receptionist that an actor on another node has registered or, if `vanished` is true, deregistered.
  void report(std::string_view key, std::string_view node, std::string_view path, bool vanished = false,
              std::string_view type = api_message::message_name) const {
    report_update({.changes = {{gossip::shared_text{key},
                                gossip::make_origin(node, 1),
                                {gossip::shared_text{path}, /*incarnation=*/5, gossip::shared_text{type}},
                                vanished}}});
  }
  void report(std::string_view node, reach status) const {
    report_update({.nodes = {{actor_node{std::string{node}, node_incarnation{1}}, status}}});
  }
  [[nodiscard]] bool is_attached() const noexcept { return on_update_ != nullptr; }

  bool refuses_add{false};
  bool fails_commit{false};
  std::vector<std::string> log;

 private:
  std::function<void(store_update)> on_update_;
};

/// Returns the paths of the refs. The path of a remote ref is prefixed with the name of its node.
template <typename T>
[[nodiscard]] std::vector<std::string> paths_of(const ref_list<T>& refs) {
  std::vector<std::string> out;
  for (const auto& ref : refs) out.push_back((ref.is_remote() ? ref.address().node.name : "") + ref.path());
  return out;
}

using paths = std::vector<std::string>;  ///< tests also use this alias for lists of other strings

/// Stops an actor and returns the number of *turns* that this takes. In one turn, the executor runs one actor. Each
/// watcher of `target` needs a turn to learn of the stop, so a test can detect a leftover watch.
[[nodiscard]] inline std::size_t turns_to_stop(test_system& env, const any_ref& target) {
  env.run();
  env.system.stop(target);
  return env.run();
}

}  // namespace muster::receptionist::testing
