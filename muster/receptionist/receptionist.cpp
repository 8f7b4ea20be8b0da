#include "muster/receptionist/receptionist.hpp"

#include <algorithm>
#include <map>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/receptionist/cluster_store.hpp"
#include "muster/receptionist/local_store.hpp"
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
                               const actor_system& system, const registration_store* requested_store) {
  if (requested_store != nullptr && state->is_local) {
    return fail(errc::conflict,
                "the receptionist of '{}' was started for this node alone and cannot join a cluster now: start it with "
                "the cluster first",
                system.name());
  }
  if (requested_store != nullptr && !requested_store->is_same(*state->store)) {
    return fail(
        errc::conflict,
        "the receptionist of '{}' is already running with a different cluster node; pass the same cluster node to "
        "each call of receptionist::start",
        system.name());
  }
  return handle{state, target};
}

result<handle> start_new(actor_system& system, std::shared_ptr<registration_store> registrations,
                         const settings& requested, std::weak_ptr<shared_state>& instance) {
  auto state = std::make_shared<shared_state>();
  state->settings = requested;
  state->is_local = registrations == nullptr;
  if (state->is_local) {
    // Even without a cluster, validate the gossip interval as a cluster would. That validation also requires
    // `forgotten_horizon` to be at least ten intervals, so raise the horizon if necessary.
    gossip::options gossip_options;
    gossip_options.gossip_interval = requested.gossip_interval;
    gossip_options.forgotten_horizon = std::max(gossip_options.forgotten_horizon, 10 * requested.gossip_interval);
    auto local = local_store::make(gossip_options, system.node().name);
    if (!local) return fail(std::move(local).error());
    registrations = *std::move(local);
  } else if (requested.gossip_interval != registrations->gossip_interval()) {
    if (auto applied = registrations->set_gossip_interval(requested.gossip_interval); !applied) {
      return fail(std::move(applied).error());
    }
  }
  state->store = std::move(registrations);
  state->views = std::make_unique<view_table>(*state->store);
  state->early = std::make_shared<early_messages>(system.kernel());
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

std::pair<snapshot_ptr, bool> handle::rows_of(const any_key& key) const {
  const bool was_complete = shared_->views->is_complete(key);
  snapshot_ptr rows = shared_->snapshots->find(key);
  return {std::move(rows), was_complete && shared_->views->is_complete(key)};
}

any_listing handle::lookup(const any_key& key) const {
  auto [rows, is_complete] = rows_of(key);
  return {key, std::move(rows), is_complete};
}

void handle::find_complete(const any_key& key, duration timeout,
                           std::function<void(const result<any_listing>&)> on_done) const {
  // Check for a stopped system before asking, because a handle may outlive its actor system and that system's executor.
  if (kernel()->has_stopped()) return on_done(fail(kernel()->stopped_error()));
  actor_kernel::ask<any_listing>(
      kernel(), ref_, [&](const actor_ref<any_listing>& reply_to) { return find{key, reply_to}.when_complete(); },
      timeout,
      [state = shared_, key, on_done = std::move(on_done)](const result<any_listing>& found) {
        if (found && found->is_complete()) return on_done(found);
        on_done(fail(found ? errc::unavailable : found.error().code,
                     "this node does not know which actors are registered under '{}', because {}", key.id(),
                     state->store->why_incomplete()));
      });
}

std::future<result<any_listing>> handle::find_complete(const any_key& key, any_duration timeout) const {
  const auto answer = std::make_shared<std::promise<result<any_listing>>>();
  auto future = answer->get_future();
  find_complete(key, timeout, [answer](const result<any_listing>& found) { answer->set_value(found); });
  return future;
}

bool handle::is_syncing(const any_key& key) const { return shared_->views->of(key) == cluster::view_state::gathering; }

bool handle::is_complete(const any_key& key) const { return shared_->views->is_complete(key); }

bool handle::is_guest() const noexcept { return shared_->views->is_guest(); }

early_messages& handle::early() const noexcept { return *shared_->early; }

error handle::no_actor_error(const any_key& key) const {
  std::string text = fmt::format("no reachable actor is registered under '{}'", key.id());
  if (!shared_->views->is_complete(key)) text += ", as far as this node knows: " + shared_->store->why_incomplete();
  return {errc::unavailable, std::move(text)};
}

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

result<handle> try_start(actor_system& system, std::shared_ptr<registration_store> registrations,
                         const options& requested) {
  const auto settings =
      requested.resolve(registrations ? registrations->gossip_interval() : receptionist::settings{}.gossip_interval);
  if (!settings) return fail(settings.error());
  // Lock order: `running_receptionists` first, then the actor system's locks. So the caller must not hold a lock of the
  // actor system.
  auto started = running_receptionists().with([&](running_map& instances) -> result<handle> {
    std::erase_if(instances, [](const auto& entry) { return entry.second.expired(); });
    std::weak_ptr<shared_state>& instance = instances[system.kernel().get()];
    if (const auto state = instance.lock()) {
      // `existing` is null if the receptionist has stopped. `start_new` then starts another one.
      const any_ref existing = system.find(receptionist_path);
      if (auto target = ref_for<message>(existing)) return existing_handle(state, target, system, registrations.get());
    }
    return start_new(system, std::move(registrations), *settings, instance);
  });
  if (started && requested.apply_to(started->settings()) != started->settings()) {
    system.write(
        event{severity::warning, "receptionist_options_ignored"}
            .with("why",
                  "the receptionist is already running; give the options to its first start, or to a muster::node as "
                  "node_options::receptionist")
            .with("message",
                  "the receptionist's options have no effect, because it is already running; pass them to the first "
                  "call of receptionist::start, or in node_options::receptionist"));
  }
  return started;
}

result<handle> try_start(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node,
                         const options& requested) {
  if (cluster_node == nullptr) return try_start(system, nullptr, requested);
  return try_start(system, std::shared_ptr<registration_store>{std::make_shared<cluster_store>(cluster_node)},
                   requested);
}

result<handle> try_start(actor_system& system, std::nullptr_t, const options& requested) {
  return try_start(system, std::shared_ptr<registration_store>{}, requested);
}

handle start(actor_system& system, std::nullptr_t, const options& requested) {
  return start(system, std::shared_ptr<registration_store>{}, requested);
}

handle start(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node, const options& requested) {
  auto started = try_start(system, cluster_node, requested);
  if (!started) throw refused{std::move(started).error()};
  return *std::move(started);
}

handle start(actor_system& system, std::shared_ptr<registration_store> registrations, const options& requested) {
  auto started = try_start(system, std::move(registrations), requested);
  if (!started) throw refused{std::move(started).error()};
  return *std::move(started);
}

handle running_in(const actor_system& system) {
  auto state = running_receptionists().with([&](const running_map& instances) {
    const auto found = instances.find(system.kernel().get());
    return found != instances.end() ? found->second.lock() : nullptr;
  });
  const auto target = ref_for<message>(system.find(receptionist_path));
  if (state && target) return {std::move(state), target};
  throw refused{
      {errc::unavailable,
       fmt::format("the actor system '{}' has no receptionist; call receptionist::start first", system.name())}};
}

}  // namespace muster::receptionist
