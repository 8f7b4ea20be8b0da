#pragma once

#include <functional>
#include <memory>

#include "muster/cluster/node.hpp"
#include "muster/cluster/registrar.hpp"
#include "muster/receptionist/registration_store.hpp"

namespace muster::receptionist {

/// Connects the receptionist to a cluster node. It passes local registrations to the node, which sends them to its
/// peers. It also reports the registrations of other nodes to the receptionist. It can be used before the node has
/// joined.
///
/// No other object may register anything with the same node, because `attach` and `detach` withdraw all of that node's
/// registrations. If the node rejoins under a new incarnation, the registrations carry over and the receptionist sees
/// no change.
class cluster_store final : public registration_store {
 public:
  explicit cluster_store(std::shared_ptr<cluster::node> cluster_node);
  ~cluster_store() override;

  [[nodiscard]] gossip::node_id self() const override { return self_; }
  /// Always true, because a cluster shares its registrations with other nodes.
  [[nodiscard]] bool is_shared() const noexcept override { return true; }
  [[nodiscard]] bool is_same(const registration_store& other) const noexcept override;

  [[nodiscard]] duration gossip_interval() const override { return node_->gossip_interval(); }
  [[nodiscard]] result<void> set_gossip_interval(duration interval) override {
    return node_->set_gossip_interval(interval);
  }

  void attach(std::function<void(store_update)> on_update) override;
  void detach() override;
  [[nodiscard]] result<void> add(const gossip::shared_text& key, const gossip::entry& entry) override {
    return registrar_.add(key, entry);
  }
  void remove(const gossip::shared_text& key, const gossip::entry& entry) override { registrar_.remove(key, entry); }
  /// True if the store accepts registrations: the node is not leaving and has neither left its cluster nor been
  /// forced out.
  [[nodiscard]] bool is_open() const override;
  [[nodiscard]] bool is_guest() const override { return node_->is_guest(); }
  void follow(const gossip::shared_text& key) const override { node_->follow(key); }
  [[nodiscard]] cluster::view_state begin_view() override;
  void handle_complete_view() override;
  [[nodiscard]] std::string why_incomplete() const override;
  /// Forgets the local registrations after the cluster has dropped them, so that they can be added again.
  void forget_own() override { registrar_.reset(); }
  void commit() override { registrar_.commit(); }

 private:
  class listener;

  const std::shared_ptr<cluster::node> node_;
  const gossip::node_id self_;
  const std::shared_ptr<listener> listener_;
  cluster::registrar registrar_;
};

}  // namespace muster::receptionist
