#include "sim/peers/actors.hpp"

#include <utility>

#include <fmt/format.h>

#include "muster/base/invariant.hpp"

namespace muster::sim::peers {

namespace {

using actor_kernel::ref_target;
using actor_kernel::ref_target_ptr;

/// A ref target (what an actor ref points to) without an actor system. It accepts no messages and cannot be stopped.
class bare_target : public ref_target {
 public:
  explicit bare_target(actor_address address)
      : ref_target{std::move(address.path), address.incarnation, local_hash(address.incarnation)},
        node_{std::move(address.node)} {}

  [[nodiscard]] actor_node node() const override { return node_; }
  [[nodiscard]] bool is_remote() const noexcept override { return true; }
  [[nodiscard]] const actor_kernel::kernel_state& kernel() const noexcept override {
    MUSTER_INVARIANT(false, "the simulator's actors have no actor system");
  }
  [[nodiscard]] actor_kernel::erased_acceptor find_acceptor(const actor_kernel::message_type&) const noexcept override {
    return nullptr;
  }
  [[nodiscard]] bool is_stopped() const noexcept override { return false; }
  void add_watcher(const ref_target_ptr&) override {}
  void remove_watcher(const ref_target_ptr&) override {}

 private:
  const actor_node node_;
};

class watcher final : public bare_target {
 public:
  watcher(watch_number number, std::shared_ptr<std::vector<watch_number>> terminated)
      : bare_target{{{}, "/user/watcher", actor_incarnation{number}}},
        number_{number},
        terminated_{std::move(terminated)} {}

  void handle_terminated(const ref_target_ptr&) override { terminated_->push_back(number_); }

 private:
  const watch_number number_;
  const std::shared_ptr<std::vector<watch_number>> terminated_;
};

std::string path_of(std::size_t index) { return fmt::format("/user/watched-{}", index); }

}  // namespace

actors::actors(std::size_t watchable_count)
    : incarnations_(watchable_count, 1), terminated_{std::make_shared<std::vector<watch_number>>()} {}

cluster::actor_key actors::current(std::size_t index) const { return {path_of(index), incarnations_[index]}; }

cluster::actor_key actors::stop(std::size_t index) {
  cluster::actor_key out = current(index);
  ++incarnations_[index];
  return out;
}

bool actors::set_watch(const cluster::local_watch& request) {
  if (!request.is_wanted) {
    watched_.erase(request.target);
    return false;
  }
  watched_.insert(request.target);
  for (std::size_t index = 0; index < incarnations_.size(); ++index) {
    if (request.target == current(index)) return false;
  }
  return true;
}

death_watch actors::begin_watch(watch_number number, const actor_address& target) {
  death_watch watch{ref_target_ptr{new bare_target{target}}, ref_target_ptr{new watcher{number, terminated_}}};
  watches_.emplace(number, watch);
  return watch;
}

std::vector<watch_number> actors::take_terminated() { return std::exchange(*terminated_, {}); }

}  // namespace muster::sim::peers
