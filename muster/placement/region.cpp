#include "muster/placement/region.hpp"

#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/placement/guest_region.hpp"
#include "muster/placement/region_actor.hpp"

namespace muster::placement {
namespace {

template <typename T>
void throw_if_failed(const result<T>& outcome) {
  if (!outcome) throw refused{outcome.error()};
}

}  // namespace

region::region(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node, layout kind,
               std::string_view name, placement_options options, key_target::accepted_types types)
    : was_host_called_{std::make_shared<std::atomic<bool>>(false)} {
  const bool is_singleton = kind == layout::singleton;
  throw_if_failed(
      actor_kernel::check_name(is_singleton ? "the key of a singleton" : "the name of an entity type", name));
  throw_if_failed(validate(options));
  // This `prepare_spawn` only validates the options. The name is set just for its error message.
  options.actors.name = name;
  throw_if_failed(actor_kernel::prepare_spawn(system.here(), options.actors, /*actor_type=*/{}, /*can_restart=*/true));
  options.actors.name.clear();
  if (cluster_node == nullptr || cluster_node->members()->phase == cluster::phase::ended) {
    throw refused{
        {errc::unavailable, fmt::format("'{}' needs a running cluster node; call cluster::join first", name)}};
  }

  const std::string actor_name = fmt::format("{}/{}", is_singleton ? "singleton" : "entities", name);
  using actor_kernel::work_kind;
  const auto work = is_singleton ? work_kind::singleton : work_kind::entities;
  auto& instruments = system.kernel()->instruments();
  dispatcher_ = std::make_shared<dispatcher>(
      region_setup{system.kernel(), kind, std::string{name}, "/system/" + actor_name, std::move(options), types,
                   &instruments.metrics.of(work, name), &instruments.asks.of(work, name)});
  const spawn_options as_brief{.name = actor_name, .is_brief = true};
  actor_ref<cluster::lease_update> new_actor;
  if (cluster_node->is_guest()) {
    new_actor = system.spawn_system<guest_region>(as_brief, dispatcher_);
  } else {
    const auto of_member = system.spawn_system<region_actor>(as_brief, dispatcher_);
    new_actor = of_member;
    actor_ = of_member;
  }
  // Let the dispatcher resolve the paths below the region's own, such as "/system/entities/cart/42".
  system.kernel()->add_mount(new_actor.path() + '/', dispatcher_);
  cluster_node->add_lease_holder(new_actor, [weak = std::weak_ptr{dispatcher_}] {
    const auto source = weak.lock();
    return source ? source->metrics() : cluster::lease_holder_metrics{};
  });
}

void region::host(host_request request) const {
  if (!actor_) {
    throw refused{
        {errc::unsupported, fmt::format("a guest cannot host '{}'; only a member can", dispatcher_->setup().name)}};
  }
  if (was_host_called_->exchange(true)) {
    throw refused{{errc::already_exists,
                   fmt::format("this node already hosts '{}'; call host() only once", dispatcher_->setup().name)}};
  }
  throw_if_failed(actor_.try_tell(std::move(request)));
}

actor_kernel::ref_target_ptr region::target_of(std::string_view key) const {
  if (auto target = dispatcher_->find(key)) return target;
  throw refused{{errc::invalid_argument, fmt::format("an entity key of '{}' has {} bytes; it must have 1 to {}",
                                                     dispatcher_->setup().name, key.size(), key_bytes_max)}};
}

bool region::try_send_away(std::string_view key, erased_message& item) const {
  return dispatcher_->try_send_away(key, item);
}

std::optional<actor_node> region::node_of(std::string_view key) const { return dispatcher_->node_of(key); }

std::size_t region::actor_count() const { return dispatcher_->actor_count(); }

}  // namespace muster::placement
