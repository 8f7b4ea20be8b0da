#include "sim/peers/node.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>
#include <variant>

#include "muster/cluster/identity.hpp"
#include "muster/cluster/wire/frame.hpp"

namespace muster::sim::peers {

using cluster::phase;
using cluster::ready;
using std::chrono::duration_cast;
using std::chrono::milliseconds;

namespace {

// Arbitrary: the start of 2026.
constexpr std::uint64_t wall_clock_start_ms = 1'767'225'600'000;

std::string text_of(const event& event) {
  std::string out{event.name};
  for (const auto& [key, value] : event.fields) out += fmt::format(" {}={}", key, value);
  return out;
}

/// The checker of listings models only the registrations and the reachability of other nodes.
receptionist::store_update to_store_update(const cluster::registration_update& update) {
  return {{.changes = update.changes, .nodes = update.nodes}};
}

}  // namespace

struct node::process {
  process(std::uint64_t number, std::uint64_t seed, std::size_t watchable_count)
      : id{number}, random{seed}, local_actors{watchable_count} {}

  std::uint64_t id;
  prng random;
  std::unique_ptr<cluster::node_core> core;
  std::unique_ptr<member_links> links;
  std::unique_ptr<receptionist_driver> driver;
  actors local_actors;

  // The process's clock shows `clock_origin` at `started_at`, and runs too fast by `drift_ppm`. It has been frozen
  // for `frozen_for` in total.
  instant started_at{};
  instant clock_origin{};
  std::int64_t drift_ppm{0};
  duration frozen_for{0};

  std::vector<std::function<void(process&)>> deferred;  ///< the actions that were delayed by a pause
  bool is_turn_scheduled{false};
  instant next_tick{instant_never};
  instant leave_by{instant_never};  ///< set while the node waits for its links before it leaves
  instant last_due_at_node{};
  instant last_due_at_receptionist{};
  receptionist::store_update held_back;     ///< only for `sabotage::reverses_news`
  std::map<actor_node, instant> joined_at;  ///< only for `sabotage::ignores_newcomers`: when each member was added

  [[nodiscard]] instant next_deadline() const { return std::min(core->next_deadline(), links->next_deadline()); }
};

node::node(node_index index, environment& env) : index_{index}, host_{index}, name_{name_of(index)}, env_{env} {}
node::~node() = default;

const cluster::node_core* node::core() const noexcept { return process_ ? process_->core.get() : nullptr; }
const receptionist_driver* node::driver() const noexcept { return process_ ? process_->driver.get() : nullptr; }
bool node::is_leaving() const { return process_ && process_->core->phase() == phase::leaving; }
bool node::has_ended() const { return process_ && process_->core->phase() == phase::ended; }
bool node::serves() const {
  return process_ && !has_ended() && process_->core->serves_until(local_now()) > local_now();
}

duration node::random_delay(duration limit) {
  return duration{static_cast<duration::rep>(env_.random.below(static_cast<std::uint64_t>(limit.count()) + 1))};
}

instant node::local_now() const {
  const process& proc = *process_;
  const instant now = is_clock_stopped_ ? paused_since_ : env_.clock.now();
  const duration elapsed = now - proc.started_at - proc.frozen_for;
  return proc.clock_origin + elapsed + elapsed / 1'000'000 * proc.drift_ppm;
}

std::uint64_t node::wall_clock_ms() const {
  const auto elapsed_ms = duration_cast<milliseconds>(env_.clock.now().time_since_epoch()).count();
  return wall_clock_start_ms + static_cast<std::uint64_t>(elapsed_ms + wall_offset_ms_);
}

// --- starting and stopping ---

void node::start() {
  MUSTER_INVARIANT(!process_, "a machine runs one process");
  is_paused_ = false;
  is_clock_stopped_ = false;
  const bool reuses_incarnation = sabotaged(sabotage::reuses_incarnations);
  process_ = std::make_unique<process>(++last_process_id_, reuses_incarnation ? index_ : env_.random(),
                                       env_.settings.watchable);
  process& proc = *process_;
  proc.started_at = env_.clock.now();
  proc.clock_origin = instant{} + std::chrono::seconds{static_cast<std::int64_t>(proc.random.below(1'000'000))};
  if (const auto drift_max = static_cast<std::uint64_t>(env_.settings.clock_drift_ppm_max); drift_max != 0) {
    proc.drift_ppm =
        static_cast<std::int64_t>(proc.random.below(2 * drift_max + 1)) - static_cast<std::int64_t>(drift_max);
  }
  if (!reuses_incarnation || incarnation_ms_ == 0) incarnation_ms_ = wall_clock_ms();

  cluster::options settings = env_.settings.node_options;
  settings.name = name_;
  settings.cluster = "site";
  for (node_index seed = 0; seed < env_.settings.seeds; ++seed) settings.seeds.push_back(address_of(seed));
  auto new_core =
      cluster::node_core::make(std::move(settings), address_of(host_), incarnation_ms_, proc.random, local_now());
  if (!new_core) {
    env_.checks.on_violation(index_, fmt::format("it cannot start: {}", new_core.error().message));
    return;
  }
  proc.core = *std::move(new_core);
  proc.links = std::make_unique<member_links>(*proc.core, [this] { return local_now(); });
  env_.log.line(env_.clock.now(), name_, "starts as {} at {}", proc.core->self().incarnation, host_name_of(host_));
  env_.net.process_started(host_);
  env_.checks.on_started(index_, *proc.core);
  proc.driver = std::make_unique<receptionist_driver>(env_.settings, gossip::node_id{name_}, env_.defect, proc.random,
                                                      env_.checks.listings(index_));
  feed_core([](process&) {});  // Schedules the first turn.
}

void node::kill(bool host_goes_down) {
  if (!process_) return;
  env_.log.line(env_.clock.now(), name_, "{}", host_goes_down ? "loses power" : "is killed");
  end_process(!host_goes_down);
}

// `host_answers` is true if the machine stays up, so that peers see broken and refused connections instead of silence.
void node::end_process(bool host_answers) {
  env_.checks.on_ended(index_);
  process_.reset();
  env_.net.process_ended(host_, host_answers);
  env_.on_ended(index_);
}

void node::leave() {
  if (!process_) return;
  env_.log.line(env_.clock.now(), name_, "is asked to leave");
  feed_core([this](process& proc) {
    if (sabotaged(sabotage::leaves_at_once)) return proc.core->handle_leave(local_now());
    proc.links->tick();
    proc.core->handle_drain(local_now());
    withdraw_all(proc);
  });
}

void node::withdraw_all(process& proc) {
  std::vector<gossip::registration> registrations;
  const gossip::origin_id self = proc.core->registrations().self();
  proc.core->registrations().for_each_registration(
      self.node,
      [&](const gossip::shared_text& key, const gossip::entry& entry) { registrations.push_back({key, entry}); });
  for (const auto& registration : registrations) {
    if (proc.core->remove(registration.key, registration.entry)) {
      env_.checks.on_operation(index_, *proc.core, registration, /*removes=*/true);
    }
  }
}

void node::pause(bool stops_clock) {
  if (!process_ || is_paused_) return;
  env_.log.line(env_.clock.now(), name_, "{}", stops_clock ? "is suspended" : "is paused");
  env_.checks.messages().on_paused(index_);
  paused_since_ = env_.clock.now();
  is_paused_ = true;
  is_clock_stopped_ = stops_clock;
}

void node::resume() {
  if (!process_ || !is_paused_) return;
  env_.log.line(env_.clock.now(), name_, "resumes");
  env_.checks.messages().on_resumed(index_);
  if (is_clock_stopped_) process_->frozen_for += env_.clock.now() - paused_since_;
  is_paused_ = false;
  is_clock_stopped_ = false;
  const std::uint64_t process_id = process_->id;
  for (const auto& action : std::exchange(process_->deferred, {})) {
    if (!process_ || process_->id != process_id) return;
    action(*process_);
  }
  schedule_tick();
}

// --- inputs ---

void node::deliver(const cluster::shared_frame& frame) {
  if (!process_) return;
  env_.log.line(env_.clock.now(), name_, "<- {}", describe_frame(*frame));
  feed_core([this, frame](process& proc) {
    for (const auto& arrived : proc.links->handle_frame(*frame)) deliver_to_actor(arrived);
  });
}

void node::deliver_to_actor(const member_links::delivery& arrived) {
  if (sabotaged(sabotage::ignores_newcomers) && is_newcomer(arrived.from)) return;
  env_.checks.on_delivered(index_, arrived.from, arrived.content);
  if (sabotaged(sabotage::repeats_messages) && env_.random.chance(1, 10)) {
    env_.checks.on_delivered(index_, arrived.from, arrived.content);
  }
}

bool node::is_newcomer(const actor_node& sender) const {
  const auto found = process_->joined_at.find(sender);
  return found == process_->joined_at.end() || env_.clock.now() - found->second < milliseconds{50};
}

void node::connection_lost(node_index to_host) {
  env_.log.line(env_.clock.now(), name_, "loses its connection to {}", host_name_of(to_host));
  feed_core([this, to_host](process& proc) {
    proc.links->handle_connection_lost(address_of(to_host));
    proc.core->handle_connection_lost(address_of(to_host), local_now());
  });
}

void node::connection_refused(node_index to_host) {
  env_.log.line(env_.clock.now(), name_, "is refused a connection to {}", host_name_of(to_host));
  feed_core([this, to_host](process& proc) {
    proc.links->handle_connection_lost(address_of(to_host));
    proc.core->handle_connection_refused(address_of(to_host), local_now());
  });
}

void node::feed_core(std::function<void(process&)> callback) {
  if (!process_) return;
  if (is_paused_) {
    process_->deferred.push_back([this, callback = std::move(callback)](process&) { feed_core(callback); });
    return;
  }
  callback(*process_);
  schedule_turn();
}

void node::post(instant& last_due, std::function<void(process&)> callback) {
  last_due = std::max(last_due, env_.clock.now() + random_delay(env_.settings.hop_time_max));
  env_.clock.at(last_due, [this, process_id = process_->id, callback = std::move(callback)]() mutable {
    if (!process_ || process_->id != process_id) return;
    if (is_paused_) {
      process_->deferred.push_back(std::move(callback));
    } else {
      callback(*process_);
    }
  });
}

void node::post_to_node(std::function<void(process&)> callback) {
  post(process_->last_due_at_node, [this, callback = std::move(callback)](process&) { feed_core(callback); });
}

void node::post_to_receptionist(std::function<void(process&)> callback) {
  post(process_->last_due_at_receptionist, [this, callback = std::move(callback)](process& proc) {
    callback(proc);
    end_receptionist_turn();
  });
}

// --- turns ---

void node::schedule_turn() {
  if (env_.settings.turn_time_max == duration{}) {
    turn();
    return;
  }
  if (std::exchange(process_->is_turn_scheduled, true)) return;
  env_.clock.after(random_delay(env_.settings.turn_time_max), [this, process_id = process_->id] {
    if (!process_ || process_->id != process_id) return;
    process_->is_turn_scheduled = false;
    if (is_paused_) {
      process_->deferred.push_back([this](process&) { schedule_turn(); });
    } else {
      turn();
    }
  });
}

void node::turn() {
  process& proc = *process_;
  // Poll the links before the core, because they may ask it to offer a link.
  send(proc.links->poll_frames());
  leave_if_sent(proc);
  ready effects = proc.core->poll_ready(local_now());
  tamper(effects);
  env_.checks.on_turn(index_, *proc.core, effects);
  for (const auto& event : effects.events) {
    env_.log.line(env_.clock.now(), name_, "!! {}#{} is {}", event.node.name, event.node.incarnation,
                  to_string(event.kind));
  }
  for (const auto& event : effects.log) env_.log.line(env_.clock.now(), name_, "!! {}", text_of(event));
  for (const auto& change : effects.registrations.changes) {
    env_.log.line(env_.clock.now(), name_, "{} {} {} {}", change.vanished ? "hides" : "shows", change.origin,
                  change.key, change.entry.incarnation);
  }
  const std::uint64_t process_id = proc.id;
  const bool is_ended = proc.core->phase() == phase::ended;
  if (effects.is_drain_over && !is_ended) {
    post_to_node([this](process& process) {
      process.leave_by = local_now() + process.core->settings().drain_timeout;
      process.links->tick();
    });
  }
  apply_effects(effects);
  if (!process_ || process_->id != process_id) return;
  if (is_ended) {
    // The application notices that the node has ended, and exits soon afterwards.
    env_.clock.after(random_delay(std::chrono::seconds{2}), [this, process_id] {
      if (process_ && process_->id == process_id && !is_paused_) end_process(/*host_answers=*/true);
    });
  }
  schedule_tick();
}

void node::leave_if_sent(process& proc) {
  if (proc.leave_by == instant_never || (proc.links->is_sending() && local_now() < proc.leave_by)) return;
  proc.leave_by = instant_never;
  proc.core->handle_leave(local_now());
}

void node::send(const std::vector<cluster::outgoing>& frames) {
  for (const auto& frame : frames) {
    const node_index to = index_of_address(frame.address);
    env_.log.line(env_.clock.now(), name_, "-> {} {}", host_name_of(to), describe_frame(*frame.content));
    env_.log.add_to_hash(*frame.content);
    if (should_drop(frame)) continue;
    env_.net.send(host_, to, frame.channel, frame.content);
  }
}

void node::apply_effects(const ready& effects) {
  process_->links->handle_effects(effects);
  send(effects.frames);
  send(process_->links->poll_frames());
  apply_watch_effects(effects);
  if (effects.registrations.empty()) return;
  if (!sabotaged(sabotage::reverses_news)) {
    post_to_receptionist(
        [update = to_store_update(effects.registrations)](process& proc) { proc.driver->handle(update); });
    return;
  }
  post_to_receptionist([this, update = to_store_update(effects.registrations)](process& proc) {
    if (proc.held_back.registrations.changes.empty() && env_.random.chance(1, 10)) {
      proc.held_back = update;
      return;
    }
    proc.driver->handle(update);
    if (!proc.held_back.registrations.changes.empty()) proc.driver->handle(std::exchange(proc.held_back, {}));
  });
}

void node::tamper(ready& effects) {
  auto& changes = effects.registrations.changes;
  if (sabotaged(sabotage::loses_changes)) {
    std::erase_if(changes, [&](const auto&) { return env_.random.chance(1, 50); });
  }
  if (sabotaged(sabotage::skips_versions)) {
    // Unlike `loses_changes`, this defect drops only the changes in which a registration vanishes.
    std::erase_if(changes, [&](const auto& change) { return change.vanished && env_.random.chance(1, 10); });
  }
  if (sabotaged(sabotage::invents_registrations) && !changes.empty() && env_.random.chance(1, 20)) {
    gossip::change invented = changes.front();
    invented.entry.incarnation += 1'000'000;
    invented.vanished = false;
    changes.push_back(std::move(invented));
  }
  if (sabotaged(sabotage::raises_the_dead)) {
    const bool is_removal = std::ranges::any_of(effects.registrations.nodes, [](const auto& node_entry) {
      return node_entry.state == cluster::registration_update::reach::gone;
    });
    if (is_removal && !changes.empty() && changes.back().vanished) {
      gossip::change revived = changes.back();
      revived.vanished = false;
      changes.push_back(std::move(revived));
    }
  }
  if (sabotaged(sabotage::ignores_newcomers)) {
    for (const auto& event : effects.events) process_->joined_at.try_emplace(event.node, env_.clock.now());
  }
  if (sabotaged(sabotage::confuses_addresses) && env_.random.chance(1, 20)) {
    for (auto& event : effects.events) event.address = address_of(host_);
  }
  tamper_with_watches(effects);
}

void node::tamper_with_watches(ready& effects) {
  auto& terminations = effects.terminated;
  if (sabotaged(sabotage::loses_ends)) {
    std::erase_if(terminations, [&](const auto&) { return env_.random.chance(1, 10); });
  }
  if (sabotaged(sabotage::repeats_ends) && !terminations.empty() && env_.random.chance(1, 10)) {
    terminations.push_back(terminations.back());
  }
  if (sabotaged(sabotage::swallows_confirmations)) {
    // `ended_heard` confirms the report that a watched actor has ended.
    std::erase_if(effects.link_controls, [](const cluster::link_control& control) {
      return std::holds_alternative<cluster::ended_heard>(cluster::decode_actor_envelope(control.envelope)->message);
    });
  }
  if (sabotaged(sabotage::ends_the_unreachable)) {
    for (const auto& event : effects.events) {
      if (event.kind != cluster::member_event_kind::unreachable) continue;
      for (const auto& [number, watch] : process_->local_actors.watches()) {
        if (watch.target().node == event.node) terminations.push_back(watch);
      }
    }
  }
}

bool node::should_drop(const cluster::outgoing& frame) const {
  return sabotaged(sabotage::swallows_gossip) && frame.channel == cluster::channel::gossip &&
         index_of_address(frame.address) == 0;
}

void node::schedule_tick() {
  if (!process_ || is_paused_) return;
  process& proc = *process_;
  const instant due = proc.next_deadline();
  if (due == instant_never) return;
  // If the process's clock runs slow, wait longer, so that the tick is never early on that clock.
  const duration remaining = std::max(due - local_now(), duration{0});
  const instant tick_time = env_.clock.now() + remaining +
                            remaining / 1'000'000 * std::max<std::int64_t>(-proc.drift_ppm, 0) * 2 +
                            std::chrono::microseconds{1};
  if (tick_time >= proc.next_tick) return;
  proc.next_tick = tick_time;
  env_.clock.at(tick_time, [this, process_id = proc.id, tick_time] {
    if (!process_ || process_->id != process_id || process_->next_tick != tick_time) return;
    process_->next_tick = instant_never;
    if (is_paused_) return;
    if (process_->next_deadline() <= local_now()) {
      feed_core([this](process& process) { process.core->handle_tick(local_now()); });
    } else {
      schedule_tick();
    }
  });
}

// --- the receptionist ---

void node::call(std::function<void(receptionist_driver&)> callback) {
  if (!process_) return;
  post_to_receptionist([callback = std::move(callback)](process& proc) { callback(*proc.driver); });
}

void node::end_receptionist_turn() {
  process& proc = *process_;
  auto changes = proc.driver->end_turn();
  // Send a message to one actor of each node that has just appeared in the listings.
  for (const actor_address& address : proc.driver->take_actors_of_new_nodes()) {
    if (env_.settings.greets_newcomers) tell_listed(address);
  }
  if (changes.empty()) return;
  post_to_node([this, changes = std::move(changes)](process&) {
    for (const auto& change : changes) apply_change(change);
  });
}

void node::apply_change(const receptionist_driver::registration_change& change) {
  process& proc = *process_;
  const auto& [key, entry] = change.registration;
  if (change.removes) {
    if (proc.core->remove(key.view(), entry)) {
      env_.checks.on_operation(index_, *proc.core, change.registration, /*removes=*/true);
    }
    return;
  }
  const auto added = proc.core->add(key.view(), entry);
  if (added && *added) env_.checks.on_operation(index_, *proc.core, change.registration, /*removes=*/false);
  if (!added) post_to_receptionist([change](process& process) { process.driver->handle_refusal(change); });
}

// --- actors ---

void node::tell(const actor_node& node) {
  if (!process_ || is_paused_) return;
  feed_core([this, node](process& proc) {
    tell(proc, {node, "/user/actor", actor_incarnation{1}}, env_.checks.on_tell(*proc.core, node));
  });
}

void node::tell(process& sender, const actor_address& target, std::uint64_t number) {
  bytes content(8);
  for (auto octet = content.rbegin(); octet != content.rend(); ++octet, number >>= 8U) {
    *octet = static_cast<std::uint8_t>(number);
  }
  sender.links->tell(target, content);
}

void node::tell_by_listing(const any_key& key, const std::string& name) {
  if (!process_) return;
  post_to_receptionist([this, key, name](process& proc) {
    if (const auto target = proc.driver->pick_reachable(key, name)) tell_listed(*target);
  });
}

void node::tell_listed(const actor_address& target) {
  post_to_node([this, target](process& proc) {
    const std::uint64_t number = env_.checks.on_tell(*proc.core, target.node);
    env_.log.line(env_.clock.now(), name_, "sends the listed actor {} its message {}", target, number);
    if (has_lossless_link(index_of_address(env_.checks.address_of(target.node)))) {
      env_.checks.on_tell_by_listing(index_, number, target);
    }
    tell(proc, target, number);
  });
}

bool node::has_lossless_link(node_index other_host) const {
  const links& net_links = env_.net.all_links();
  return !net_links.is_cut(host_, other_host) && !net_links.is_cut(other_host, host_) &&
         net_links.quality().lost_per_thousand == 0 && net_links.quality().delay_max < milliseconds{200};
}

void node::watch(const actor_address& target) {
  if (!process_ || is_paused_) return;
  feed_core([this, target](process& proc) {
    if (target.node == proc.core->self()) return;  // A local watch bypasses the cluster node.
    const watch_number number = env_.checks.watches().on_watch(index_, target);
    env_.log.line(env_.clock.now(), name_, "watches {} ({})", target, number);
    const death_watch new_watch = proc.local_actors.begin_watch(number, target);
    const std::size_t count_before = proc.core->actors().watch_count();
    proc.core->handle_watch(new_watch, local_now());
    // Requesting the same watch again must have no effect.
    if (proc.core->actors().watch_count() > count_before && env_.random.chance(1, 8)) {
      proc.core->handle_watch(new_watch, local_now());
    }
  });
}

void node::unwatch() {
  if (!process_ || is_paused_ || process_->local_actors.watches().empty()) return;
  feed_core([this](process& proc) {
    const auto& watches = proc.local_actors.watches();
    if (watches.empty()) return;
    const auto [number, chosen_watch] =
        *std::next(watches.begin(), static_cast<std::ptrdiff_t>(env_.random.below(watches.size())));
    env_.log.line(env_.clock.now(), name_, "stops watching {} ({})", chosen_watch.target(), number);
    env_.checks.watches().on_unwatch(index_, number);
    proc.local_actors.forget(number);
    if (!sabotaged(sabotage::forgets_unwatches)) proc.core->actors().unwatch(chosen_watch, local_now());
  });
}

actor_address node::watchable(std::size_t index) const {
  const auto key = process_->local_actors.current(index);
  return {process_->core->self(), key.path, actor_incarnation{key.incarnation}};
}

void node::stop_watchable(std::size_t index) {
  if (!process_ || is_paused_) return;
  const cluster::actor_key stopped = process_->local_actors.stop(index);
  env_.log.line(env_.clock.now(), name_, "stops its actor {}#{}", stopped.path, stopped.incarnation);
  env_.checks.watches().on_actor_stopped(index_, stopped);
  if (process_->local_actors.is_watched(stopped)) report_actor_end(stopped);
}

void node::report_actor_end(const cluster::actor_key& key) {
  post_to_node([this, key](process& proc) {
    // The cluster node learns of the end only if it still watches the actor.
    if (proc.local_actors.take_watch(key)) proc.core->actors().handle_local_ended(key, local_now());
  });
}

void node::apply_watch_effects(const ready& effects) {
  process& proc = *process_;
  for (const auto& watch : effects.watches) {
    const bool has_already_stopped = proc.local_actors.set_watch(watch);
    if (has_already_stopped) report_actor_end(watch.target);
  }
  for (const auto& ended_watch : effects.terminated) {
    env_.log.line(env_.clock.now(), name_, "learns of the end of {}", ended_watch.target());
    ended_watch.notify_terminated();
  }
  for (const watch_number number : proc.local_actors.take_terminated()) {
    env_.checks.on_terminated(index_, *proc.core, number);
    proc.local_actors.forget(number);
  }
  env_.checks.watches().on_turn(index_, proc.core->phase() != phase::ended);
}

}  // namespace muster::sim::peers
