#include "muster/cluster/node.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <exception>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/driver/frame_receiver.hpp"
#include "muster/cluster/driver/node_actor.hpp"
#include "muster/cluster/driver/rejoiner.hpp"
#include "muster/cluster/driver/route.hpp"
#include "muster/cluster/guests/gateway.hpp"
#include "muster/cluster/guests/guest_actor.hpp"
#include "muster/cluster/join_guard.hpp"
#include "muster/cluster/messaging/node_state.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/path_messages.hpp"

namespace muster::cluster {

node::node(std::shared_ptr<node_state> state) { set_state(std::move(state)); }

std::shared_ptr<node_state> node::state() const {
  return states_.with([](const auto& states) { return states.back(); });
}

void node::set_state(std::shared_ptr<node_state> state) {
  states_.with([&](auto& states) { states.push_back(std::move(state)); });
}

actor_node node::self() const { return members()->self; }

bool node::is_guest() const { return state()->gateway == nullptr; }

void node::follow(const gossip::shared_text& key) const {
  (void)state()->inbox.tell(node_input::about_guests{guests::key_wanted{std::string{key.view()}}});
}

std::future<std::vector<key_count>> node::keys(std::string prefix) const {
  const auto answer = std::make_shared<std::promise<std::vector<key_count>>>();
  auto future = answer->get_future();
  if (is_guest()) {
    (void)state()->inbox.tell(node_input::about_guests{guests::keys_wanted{std::move(prefix), answer}});
  } else {
    inspect([answer, prefix](const node_core& core) { answer->set_value(core.keys(prefix)); });
  }
  return future;
}

const std::string& node::address() const noexcept { return state()->address; }

std::shared_ptr<const member_snapshot> node::members() const {
  return state()->members.with([](const auto& snapshot) { return snapshot; });
}

void node::subscribe(actor_ref<member_news> subscriber) const {
  (void)state()->inbox.tell(node_input::subscription{std::move(subscriber), /*is_wanted=*/true});
}

void node::unsubscribe(const actor_ref<member_news>& subscriber) const {
  (void)state()->inbox.tell(node_input::subscription{subscriber, /*is_wanted=*/false});
}

void node::add_lease_holder(actor_ref<lease_update> lease_holder, std::function<lease_holder_metrics()> metrics) const {
  if (metrics) metric_sources_.with([&](auto& sources) { sources.push_back(std::move(metrics)); });
  (void)state()->inbox.tell(node_input::add_lease_holder{std::move(lease_holder)});
}

std::string_view node::why_not_ready() const {
  // Check for a requested leave or shutdown before checking the phase, because the phase becomes `leaving` only after
  // singletons and entities have been handed off.
  const auto current = state();
  if (current->is_shutting_down || current->was_asked_to_leave) return "it is leaving";
  const auto kernel = current->kernel.lock();
  if (kernel && kernel->is_shutting_down()) return "its program is shutting down";
  const auto snapshot = members();
  if (snapshot->phase == phase::joining) return "it has not joined its cluster yet";
  if (snapshot->phase != phase::joined) return "it was forced to leave its cluster";
  if (!snapshot->serves) return "it cannot reach a majority of the members";
  // A guest that has lost contact with the cluster stays ready. Otherwise an outage of the cluster would make all
  // guests unready together.
  if (snapshot->view == view_state::gathering && !is_guest()) return readiness::phrase_of(readiness::need::listings);
  return current->readiness->blocker();
}

std::string node::join_obstacle() const {
  const auto current = state();
  const auto kernel = current->kernel.lock();
  if (!current->join_guard || !kernel || members()->phase != phase::joining) return {};
  return current->join_guard->blocker(kernel->executor().now());
}

void node::set_ready() const {
  readiness().meet(readiness::need::program);
  (void)state()->inbox.tell(node_input::wake_up{});
}

readiness& node::readiness() const { return *state()->readiness; }

void node::leave(std::function<void()> when_left) const {
  state()->was_asked_to_leave = true;
  state()->inbox.tell_with_callback<node_input::leave>(std::move(when_left));
}

namespace {

/// Wraps `callback` so that its outcome is stored in `promise`. An exception is also rethrown, so that the node's actor
/// logs it.
template <typename Argument>
std::function<void(Argument&)> with_promise(std::function<void(Argument&)> callback,
                                            std::shared_ptr<std::promise<void>> promise) {
  return [callback = std::move(callback), promise = std::move(promise)](Argument& value) {
    try {
      callback(value);
    } catch (...) {
      promise->set_exception(std::current_exception());
      throw;
    }
    promise->set_value();
  };
}

/// Sends `callback` to the node's actor, in a message of type `Input`.
template <typename Input, typename Argument>
std::future<void> tell_function(const node_state& state, std::function<void(Argument&)> callback) {
  auto promise = std::make_shared<std::promise<void>>();
  auto future = promise->get_future();
  if (!state.inbox.tell(Input{with_promise(std::move(callback), promise)})) {
    promise->set_exception(std::make_exception_ptr(refused{{errc::unavailable, "this node has left its cluster"}}));
  }
  return future;
}

}  // namespace

std::future<void> node::post(std::function<void(registrations&)> callback) const {
  return tell_function<node_input::run_callback>(*state(), std::move(callback));
}

void node::change(std::function<void(registrations&)> callback) const {
  (void)state()->inbox.tell(node_input::change_registrations{std::move(callback)});
}

std::future<void> node::inspect(std::function<void(const node_core&)> callback) const {
  return tell_function<node_input::inspect>(*state(), std::move(callback));
}

const gossip::options& node::bounds() const noexcept { return state()->gossip_options; }

duration node::gossip_interval() const noexcept {
  return duration{state()->gossip_interval.load(std::memory_order_relaxed)};
}

result<void> node::set_gossip_interval(any_duration wanted) const {
  const duration interval = wanted;
  const auto ms = [](duration time) { return std::chrono::duration_cast<std::chrono::milliseconds>(time).count(); };
  const duration configured = state()->gossip_options.gossip_interval;
  if (configured != interval && configured != gossip::options{}.gossip_interval) {
    return fail(errc::conflict,
                "a gossip interval of {} ms was requested, but the node '{}' was given {} ms when it joined: set the "
                "interval in only one place",
                ms(interval), self().name, ms(configured));
  }
  // Limit the interval, because gossip rejects a removed member for at least ten intervals. That time must not exceed
  // `removed_horizon`, after which the membership protocol may accept the member again.
  if (interval > state()->gossip_interval_max) {
    return fail(errc::invalid_argument,
                "cluster.receptionist.gossip-interval is {}; it must be from 1ms to {} (a twelfth of "
                "cluster.removed-horizon, or 1s if that is longer)",
                to_duration_text(interval), to_duration_text(state()->gossip_interval_max));
  }
  gossip::options new_options = state()->gossip_options;
  new_options.gossip_interval = interval;
  if (auto valid = new_options.check(); !valid) return valid;
  state()->gossip_interval.store(interval.count(), std::memory_order_relaxed);
  (void)state()->inbox.tell(node_input::gossip_interval{interval});
  return {};
}

namespace {

/// If the system has a node that has ended, waits for the node's actor to stop and returns the node's state.
/// Otherwise returns null.
std::shared_ptr<node_state> await_ended_node(const actor_system& system) {
  const auto current_route = std::dynamic_pointer_cast<route>(system.kernel()->route());
  if (current_route == nullptr) return nullptr;
  std::shared_ptr<node_state> ended_node = current_route->state();
  if (ended_node->members.with([](const auto& snapshot) { return snapshot->phase; }) != phase::ended) return nullptr;
  actor_executor& executor = system.kernel()->executor();
  const std::atomic<bool> never_set{false};
  const instant deadline = executor.now() + std::chrono::seconds{5};
  while (system.find(node_path) && executor.now() < deadline) {
    (void)executor.wait(never_set, executor.now() + std::chrono::milliseconds{1});
  }
  return ended_node;
}

}  // namespace

result<std::shared_ptr<node>> start_node(actor_system& system, options options, attachment dependencies, duration delay,
                                         bool is_rejoin) {
  if (dependencies.over == nullptr || (options.rejoin && !dependencies.make_transport)) {
    return fail(errc::invalid_argument,
                "the node of '{}' has no transport; set attachment::over, and for options::rejoin also "
                "attachment::make_transport",
                system.name());
  }
  if (options.name.empty()) options.name = system.node().name;
  if (options.cluster.empty()) options.cluster = system.name();
  if (auto valid = validate(options); !valid) return fail(std::move(valid).error());

  const std::shared_ptr<node_state> ended_node = await_ended_node(system);
  if (ended_node && (options.guest || ended_node->gateway == nullptr)) {
    return fail(errc::invalid_argument,
                "a guest needs an actor system of its own, but '{}' has joined before; create a new actor system",
                system.name());
  }
  if (ended_node && options.name != system.node().name) {
    return fail(
        errc::invalid_argument,
        "the node of '{}' was called '{}' and cannot join again as '{}'; keep the name, or create a new actor system",
        system.name(), system.node().name, options.name);
  }
  if (ended_node) options.membership.former_size = ended_node->former_size;
  options.membership.has_just_started = !is_rejoin;
  if (dependencies.arbiter && options.arbiter_record.empty()) options.arbiter_record = "of the program";
  auto state = std::make_shared<node_state>();
  auto incoming = arrivals::make(system, state, dependencies.codecs);
  if (!incoming) return fail(std::move(incoming).error());
  state->readiness = ended_node ? ended_node->readiness : std::make_shared<readiness>();
  if (!is_rejoin && options.holds_readiness) state->readiness->await(readiness::need::program);
  if (!ended_node && dependencies.arbiter && !options.guest) state->readiness->await(readiness::need::arbiter);
  state->configure(system, options, dependencies.codecs);
  state->join_guard = dependencies.join_guard;
  if (state->join_guard) state->join_guard->begin_joining(options.membership.join_retry_min, system.now());
  if (options.guest) {
    auto started = guests::start_guest(system, std::move(options), dependencies, state, *incoming);
    if (!started) return fail(std::move(started).error());
    system.set_route(std::make_shared<route>(state));
    return std::make_shared<node>(state);
  }
  state->shared_transport = state->transport = dependencies.over;
  state->gateway = std::make_shared<guests::gateway>(system, options, state);
  auto address = dependencies.over->start(std::make_shared<frame_receiver>(state, *incoming));
  if (!address) return fail(std::move(address).error());
  state->address = *std::move(address);

  // With an unusable certificate, a node with a fixed port must not form a cluster. It may be the only seed of a
  // running cluster, whose members could not reach it.
  options.membership.may_form_cluster =
      !state->join_guard || !options.may_be_seed || state->join_guard->own_certificate().is_usable();
  node_parts parts;
  parts.random = std::make_unique<prng>(dependencies.seed);
  auto core = node_core::make(options, state->address, dependencies.wall_clock_ms, *parts.random, system.now());
  if (!core) {
    dependencies.over->stop();
    return fail(std::move(core).error());
  }
  parts.core = *std::move(core);
  parts.arbiter = dependencies.arbiter;
  if (parts.arbiter) parts.arbitration = std::make_unique<arbitration>(options.arbiter_lease, *parts.random);
  state->gossip_options = parts.core->gossip_options();
  // Tell the actor system its node's name and incarnation before the node actor first runs.
  const auto members = parts.core->members();
  const actor_node previous_identity = system.node();
  system.set_node(members->self);
  state->members.with([&](auto& snapshot) { snapshot = members; });

  if (ended_node) {
    ended_node->listeners.with([&](node_listeners& listeners) { parts.listeners = std::exchange(listeners, {}); });
  }
  auto spawned = system.try_spawn_system<node_actor>({.name = std::string{node_actor_name}, .is_brief = true},
                                                     std::ref(system), state, *std::move(incoming), std::move(parts));
  if (!spawned) {
    dependencies.over->stop();
    system.set_node(previous_identity);
    return fail(std::move(spawned).error());
  }
  state->inbox.open(*spawned);
  // Wake the actor, so that it checks its readiness and handles the membership frames and connection events that
  // arrived before it existed.
  (void)state->inbox.tell(node_input::wake_up{});
  system.set_route(std::make_shared<route>(state));
  std::shared_ptr<node> handle = ended_node ? ended_node->handle.lock() : nullptr;
  if (handle) {
    handle->set_state(state);
  } else {
    handle = std::make_shared<node>(state);
  }
  state->handle = handle;
  if (ended_node) {
    (void)state->inbox.tell(node_input::adopt_listeners{});
    ended_node->transport = nullptr;  // release the old transport, which may own threads
  }
  if (options.rejoin) {
    // The rejoiner needs a blocking thread, because starting a transport blocks. The spawn fails only if the system is
    // shutting down.
    const spawn_options as_blocking{.name = fmt::format("cluster/rejoiner-{}", members->self.incarnation),
                                    .threads = actor_threads::blocking};
    (void)system.try_spawn_system<rejoiner>(as_blocking, std::ref(system), state, std::move(options),
                                            std::move(dependencies), delay);
  }
  return handle;
}

result<std::shared_ptr<node>> try_join(actor_system& system, options options, attachment dependencies) {
  return start_node(system, std::move(options), std::move(dependencies), rejoiner::delay_min, /*is_rejoin=*/false);
}

std::shared_ptr<node> join(actor_system& system, options options, attachment dependencies) {
  auto joined = try_join(system, std::move(options), std::move(dependencies));
  if (!joined) throw refused{std::move(joined).error()};
  return *std::move(joined);
}

}  // namespace muster::cluster
