#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "muster/gossip/options.hpp"
#include "muster/receptionist/registration_store.hpp"

namespace muster::receptionist {

/// The receptionist's `registration_store` on a node without a cluster. It stores no registrations, because there is no
/// other node to share them with. It only enforces the limits on registrations that would apply in a cluster.
class local_store final : public registration_store {
 public:
  /// Creates a store for the node called `name`. Fails with `invalid_argument` if `bounds` or `name` is invalid.
  [[nodiscard]] static result<std::unique_ptr<local_store>> make(const gossip::options& bounds, std::string_view name);

  [[nodiscard]] gossip::node_id self() const override { return self_; }
  [[nodiscard]] bool is_shared() const noexcept override { return false; }
  /// Does nothing, because there are no other nodes that could send updates.
  void attach(std::function<void(store_update)>) override {}
  void detach() override {}
  [[nodiscard]] result<void> add(const gossip::shared_text& key, const gossip::entry& entry) override;
  void remove(const gossip::shared_text& key, const gossip::entry& entry) override;
  void commit() override {}

 private:
  local_store(const gossip::options& bounds, gossip::node_id self) : bounds_{bounds}, self_{std::move(self)} {}

  const gossip::options bounds_;
  const gossip::node_id self_;
  std::int64_t registration_count_{0};
};

}  // namespace muster::receptionist
