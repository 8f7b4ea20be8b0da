#include "muster/receptionist/receptionist.hpp"

#include <algorithm>
#include <map>

#include "muster/actor/guarded.hpp"
#include "muster/actor/kernel_state.hpp"
#include "muster/receptionist/cluster_directory.hpp"
#include "muster/receptionist/local_directory.hpp"
#include "muster/receptionist/receptionist_actor.hpp"

namespace muster::receptionist {

namespace {

constexpr std::string_view receptionist_path = "/system/cluster/receptionist";
constexpr std::string_view receptionist_name = "cluster/receptionist";

/// Maps each actor system of this process to its receptionist, so that a second `start` finds the running one. A new
/// system may reuse the address of a destroyed system, so `try_start` first erases the expired entries.
using running_map = std::map<const actor_kernel::kernel_state*, std::weak_ptr<shared_state>>;

actor_kernel::guarded<running_map>& running_receptionists() {
  static actor_kernel::guarded<running_map> instances;
  return instances;
}

result<handle> existing_handle(const std::shared_ptr<shared_state>& state, const actor_ref<message>& target,
                               const actor_system& system, const directory* requested_directory) {
  if (requested_directory != nullptr && state->is_local) {
    return fail(errc::conflict,
                "the receptionist of '{}' was started for this node alone and cannot join a cluster now: start it with "
                "the cluster first",
                system.name());
  }
  if (requested_directory != nullptr && !requested_directory->is_same(*state->directory)) {
    return fail(errc::conflict, "the receptionist of '{}' was started with another node of a cluster", system.name());
  }
  return handle{state, target};
}

result<handle> start_new(actor_system& system, std::shared_ptr<directory> registrations, const settings& requested,
                         std::weak_ptr<shared_state>& instance) {
  auto state = std::make_shared<shared_state>();
  state->settings = requested;
  state->is_local = registrations == nullptr;
  if (state->is_local) {
    // Even without a cluster, validate the gossip interval as a cluster would. That validation also requires
    // `forgotten_horizon` to be at least ten intervals, so raise the horizon if necessary.
    gossip::options gossip_options;
    gossip_options.gossip_interval = requested.gossip_interval;
    gossip_options.forgotten_horizon = std::max(gossip_options.forgotten_horizon, 10 * requested.gossip_interval);
    auto local = local_directory::make(gossip_options, system.node().name);
    if (!local) return fail(std::move(local).error());
    registrations = *std::move(local);
  } else if (requested.gossip_interval != registrations->gossip_interval()) {
    if (auto applied = registrations->set_gossip_interval(requested.gossip_interval); !applied) {
      return fail(std::move(applied).error());
    }
  }
  state->directory = std::move(registrations);
  state->resolver = std::make_shared<row_resolver>(system.kernel());
  state->snapshots = std::make_shared<snapshot_table>();
  auto target = system.try_spawn_system<receptionist_actor>(
      spawn_options{.name = std::string{receptionist_name}, .is_brief = true}, state);
  if (!target) return fail(std::move(target).error());
  instance = state;
  return handle{std::move(state), *std::move(target)};
}

}  // namespace

handle::handle(std::shared_ptr<shared_state> state, actor_ref<request> target)
    : shared_{std::move(state)}, ref_{std::move(target)} {}

void handle::tell(request content) const { ref_.tell(std::move(content)); }

snapshot_ptr handle::rows_of(const any_key& key) const { return shared_->snapshots->find(key); }

any_listing handle::lookup(const any_key& key) const { return {key, rows_of(key)}; }

const settings& handle::settings() const noexcept { return shared_->settings; }

void handle::publish_unrouted(const actor_kernel::message_type& type) const {
  shared_->resolver->system()->dead_letter_sink().publish(ref_, type, dead_letter_reason::unreachable);
}

const std::shared_ptr<actor_kernel::kernel_state>& handle::kernel() const noexcept {
  return shared_->resolver->system();
}

counters handle::counters() const {
  const auto read = [](const std::atomic<std::uint64_t>& counter) { return counter.load(std::memory_order_relaxed); };
  const shared_state::atomic_counters& from = shared_->counters;
  return {.registered = read(from.registered),
          .deregistered = read(from.deregistered),
          .refused = read(from.refused),
          .subscriptions_rejected = read(from.subscriptions_rejected),
          .listings_told = read(from.listings_told),
          .mismatched_types = shared_->resolver->mismatches(),
          .messages_without_use = read(from.messages_without_use),
          .failures = read(from.failures)};
}

result<handle> try_start(actor_system& system, std::shared_ptr<directory> registrations, const options& requested) {
  const auto settings =
      requested.resolve(registrations ? registrations->gossip_interval() : receptionist::settings{}.gossip_interval);
  if (!settings) return fail(settings.error());
  // The lock of `running_receptionists` is taken before the actor system's locks, so callers must hold none of those.
  return running_receptionists().with([&](running_map& instances) -> result<handle> {
    std::erase_if(instances, [](const auto& entry) { return entry.second.expired(); });
    std::weak_ptr<shared_state>& instance = instances[system.kernel().get()];
    if (const auto state = instance.lock()) {
      // `existing` is null if the receptionist has stopped. `start_new` then starts another one.
      const any_ref existing = system.find(receptionist_path);
      if (auto target = ref_for<message>(existing)) return existing_handle(state, target, system, registrations.get());
    }
    return start_new(system, std::move(registrations), *settings, instance);
  });
}

result<handle> try_start(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node,
                         const options& requested) {
  if (cluster_node == nullptr) return try_start(system, nullptr, requested);
  return try_start(system, std::shared_ptr<directory>{std::make_shared<cluster_directory>(cluster_node)}, requested);
}

result<handle> try_start(actor_system& system, std::nullptr_t, const options& requested) {
  return try_start(system, std::shared_ptr<directory>{}, requested);
}

handle start(actor_system& system, std::nullptr_t, const options& requested) {
  return start(system, std::shared_ptr<directory>{}, requested);
}

handle start(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node, const options& requested) {
  auto started = try_start(system, cluster_node, requested);
  if (!started) throw refused{std::move(started).error()};
  return *std::move(started);
}

handle start(actor_system& system, std::shared_ptr<directory> registrations, const options& requested) {
  auto started = try_start(system, std::move(registrations), requested);
  if (!started) throw refused{std::move(started).error()};
  return *std::move(started);
}

}  // namespace muster::receptionist
