#include "sim/peers/node.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>
#include <variant>

#include "muster/cluster/frame.hpp"
#include "muster/cluster/identity.hpp"

namespace muster::sim::peers {

using cluster::phase;
using cluster::ready;
using std::chrono::duration_cast;
using std::chrono::milliseconds;

namespace {

// The start of 2026. The value is arbitrary.
constexpr std::uint64_t wall_clock_begins_ms = 1'767'225'600'000;

std::string text_of(const event& event) {
  std::string out{event.name};
  for (const auto& [key, value] : event.fields) out += fmt::format(" {}={}", key, value);
  return out;
}

receptionist::directory_update to_directory(const cluster::registration_news& news) {
  using reach = cluster::registration_news::reach;
  using state = receptionist::reachability::state;
  receptionist::directory_update out;
  out.changes = news.changes;
  for (const auto& node_entry : news.nodes) {
    const state now = node_entry.state == reach::reachable     ? state::reachable
                      : node_entry.state == reach::unreachable ? state::unreachable
                                                               : state::gone;
    out.reachability_changes.push_back({cluster::to_origin(node_entry.node), now});
  }
  return out;
}

}  // namespace

struct node::process {
  process(std::uint64_t number, std::uint64_t seed, std::size_t watchable)
      : life{number}, random{seed}, local_actors{watchable} {}

  std::uint64_t life;
  prng random;
  std::unique_ptr<cluster::node_core> core;
  std::unique_ptr<receptionist_driver> driver;
  actors local_actors;

  // The process's clock shows `origin` at the instant `started`, and runs too fast by `drift_ppm`. It has been frozen
  // for `stood_still` in total.
  instant started{};
  instant origin{};
  std::int64_t drift_ppm{0};
  duration stood_still{0};

  std::vector<std::function<void(process&)>> missed;  ///< the actions that were delayed by a pause
  bool turn_planned{false};
  instant tick_planned{instant_never};
  instant last_to_node{};
  instant last_to_receptionist{};
  receptionist::directory_update held_back;  ///< only for `sabotage::reverses_news`
  std::map<actor_node, instant> met;         ///< only for `sabotage::ignores_newcomers`: when each member was added
};

node::node(node_index index, environment& env) : index_{index}, host_{index}, name_{name_of(index)}, env_{env} {}
node::~node() = default;

const cluster::node_core* node::core() const noexcept { return process_ ? process_->core.get() : nullptr; }
const receptionist_driver* node::driver() const noexcept { return process_ ? process_->driver.get() : nullptr; }
bool node::is_leaving() const { return process_ && process_->core->phase() == phase::leaving; }
bool node::has_ended() const { return process_ && process_->core->phase() == phase::ended; }

duration node::up_to(duration most) {
  return duration{static_cast<duration::rep>(env_.random.below(static_cast<std::uint64_t>(most.count()) + 1))};
}

instant node::local_now() const {
  const process& p = *process_;
  const instant now = clock_stands_ ? paused_since_ : env_.clock.now();
  const duration elapsed = now - p.started - p.stood_still;
  return p.origin + elapsed + elapsed / 1'000'000 * p.drift_ppm;
}

std::uint64_t node::wall_clock_ms() const {
  const auto since = duration_cast<milliseconds>(env_.clock.now().time_since_epoch()).count();
  return wall_clock_begins_ms + static_cast<std::uint64_t>(since + wall_offset_ms_);
}

// --- starting and stopping ---

void node::start() {
  MUSTER_INVARIANT(!process_, "a machine runs one process");
  paused_ = false;
  clock_stands_ = false;
  const bool repeats = sabotaged(sabotage::reuses_incarnations);
  process_ = std::make_unique<process>(++lives_, repeats ? index_ : env_.random(), env_.settings.watchable);
  process& p = *process_;
  p.started = env_.clock.now();
  p.origin = instant{} + std::chrono::seconds{static_cast<std::int64_t>(p.random.below(1'000'000))};
  if (const auto most = static_cast<std::uint64_t>(env_.settings.clock_drift_ppm_max); most != 0) {
    p.drift_ppm = static_cast<std::int64_t>(p.random.below(2 * most + 1)) - static_cast<std::int64_t>(most);
  }
  if (!repeats || first_wall_clock_ms_ == 0) first_wall_clock_ms_ = wall_clock_ms();

  cluster::options settings = env_.settings.node_options;
  settings.name = name_;
  settings.cluster = "site";
  for (node_index seed = 0; seed < env_.settings.seeds; ++seed) settings.seeds.push_back(address_of(seed));
  auto made =
      cluster::node_core::make(std::move(settings), address_of(host_), first_wall_clock_ms_, p.random, local_now());
  if (!made) {
    env_.checks.on_violation(index_, fmt::format("it cannot start: {}", made.error().message));
    return;
  }
  p.core = *std::move(made);
  env_.log.line(env_.clock.now(), name_, "starts as {} at {}", p.core->self().incarnation, host_name_of(host_));
  env_.net.process_started(host_);
  env_.checks.on_started(index_, *p.core);
  p.driver = std::make_unique<receptionist_driver>(env_.settings, gossip::node_id{name_}, env_.defect, p.random,
                                                   env_.checks.listings(index_));
  run_node([](process&) {});
}

void node::kill(bool host_goes_down) {
  if (!process_) return;
  env_.log.line(env_.clock.now(), name_, "{}", host_goes_down ? "loses power" : "is killed");
  end_process(!host_goes_down);
}

void node::end_process(bool host_answers) {
  env_.checks.on_ended(index_);
  process_.reset();
  env_.net.process_ended(host_, host_answers);
  env_.on_ended(index_);
}

void node::leave() {
  if (!process_) return;
  env_.log.line(env_.clock.now(), name_, "is asked to leave");
  run_node([this](process& p) {
    if (sabotaged(sabotage::leaves_at_once)) return p.core->handle_leave(local_now());
    p.core->handle_drain(local_now());
    withdraw_all(p);
  });
}

void node::withdraw_all(process& p) {
  std::vector<gossip::registration> own;
  const gossip::origin_id self = p.core->registrations().self();
  p.core->registrations().for_each_registration(self.node,
                                                [&](const gossip::shared_text& key, const gossip::entry& entry) {
                                                  own.push_back({key, entry});
                                                });
  for (const auto& registration : own) {
    if (p.core->remove(registration.key, registration.entry)) {
      env_.checks.on_operation(index_, *p.core, registration, true);
    }
  }
}

void node::pause(bool clock_stands) {
  if (!process_ || paused_) return;
  env_.log.line(env_.clock.now(), name_, "{}", clock_stands ? "is suspended" : "is paused");
  env_.checks.messages().on_paused(index_);
  paused_since_ = env_.clock.now();
  paused_ = true;
  clock_stands_ = clock_stands;
}

void node::resume() {
  if (!process_ || !paused_) return;
  env_.log.line(env_.clock.now(), name_, "resumes");
  env_.checks.messages().on_resumed(index_);
  if (clock_stands_) process_->stood_still += env_.clock.now() - paused_since_;
  paused_ = false;
  clock_stands_ = false;
  const std::uint64_t life = process_->life;
  for (const auto& action : std::exchange(process_->missed, {})) {
    if (!process_ || process_->life != life) return;
    action(*process_);
  }
  plan_tick();
}

// --- inputs ---

void node::deliver(const cluster::shared_frame& frame) {
  if (!process_) return;
  env_.log.line(env_.clock.now(), name_, "<- {}", brief(*frame));
  if (sabotaged(sabotage::ignores_newcomers) && is_of_newcomer(*frame)) return;
  run_node([this, frame](process& p) { p.core->handle_frame(*frame, {}, local_now()); });
}

bool node::is_of_newcomer(const bytes& frame) const {
  const auto read = cluster::decode_frame(frame);
  if (!read || read->header.layer != cluster::channel::actors) return false;
  const auto met = process_->met.find({std::string{read->header.name}, node_incarnation{read->header.incarnation}});
  return met == process_->met.end() || env_.clock.now() - met->second < milliseconds{50};
}

void node::connection_lost(node_index to_host) {
  env_.log.line(env_.clock.now(), name_, "loses its connection to {}", host_name_of(to_host));
  run_node([this, to_host](process& p) { p.core->handle_connection_lost(address_of(to_host), local_now()); });
}

void node::connection_refused(node_index to_host) {
  env_.log.line(env_.clock.now(), name_, "is refused a connection to {}", host_name_of(to_host));
  run_node([this, to_host](process& p) { p.core->handle_connection_refused(address_of(to_host), local_now()); });
}

void node::run_node(std::function<void(process&)> callback) {
  if (!process_) return;
  if (paused_) {
    process_->missed.push_back([this, callback = std::move(callback)](process&) { run_node(callback); });
    return;
  }
  callback(*process_);
  plan_turn();
}

void node::post(instant& last, std::function<void(process&)> callback) {
  last = std::max(last, env_.clock.now() + up_to(env_.settings.hop_time_max));
  env_.clock.at(last, [this, life = process_->life, callback = std::move(callback)]() mutable {
    if (!process_ || process_->life != life) return;
    if (paused_) {
      process_->missed.push_back(std::move(callback));
    } else {
      callback(*process_);
    }
  });
}

void node::post_to_node(std::function<void(process&)> callback) {
  post(process_->last_to_node, [this, callback = std::move(callback)](process&) { run_node(callback); });
}

void node::post_to_receptionist(std::function<void(process&)> callback) {
  post(process_->last_to_receptionist, [this, callback = std::move(callback)](process& p) {
    callback(p);
    end_receptionist_turn();
  });
}

// --- turns ---

void node::plan_turn() {
  if (env_.settings.turn_time_max == duration{}) {
    turn();
    return;
  }
  if (std::exchange(process_->turn_planned, true)) return;
  env_.clock.after(up_to(env_.settings.turn_time_max), [this, life = process_->life] {
    if (!process_ || process_->life != life) return;
    process_->turn_planned = false;
    if (paused_) {
      process_->missed.push_back([this](process&) { plan_turn(); });
    } else {
      turn();
    }
  });
}

void node::turn() {
  process& p = *process_;
  ready effects = p.core->poll_ready(local_now());
  tamper(effects);
  env_.checks.on_turn(index_, *p.core, effects);
  for (const auto& event : effects.events) {
    env_.log.line(env_.clock.now(), name_, "!! {}#{} is {}", event.node.name, event.node.incarnation,
                  to_string(event.kind));
  }
  for (const auto& event : effects.log) env_.log.line(env_.clock.now(), name_, "!! {}", text_of(event));
  for (const auto& change : effects.news.changes) {
    env_.log.line(env_.clock.now(), name_, "{} {} {} {}", change.vanished ? "hides" : "shows", change.origin,
                  change.key, change.entry.incarnation);
  }
  const std::uint64_t life = p.life;
  const bool is_over = p.core->phase() == phase::ended;
  if (effects.is_quiet && !is_over) post_to_node([this](process& process) { process.core->handle_leave(local_now()); });
  apply_effects(effects);
  if (!process_ || process_->life != life) return;
  if (is_over) {
    // The application notices that the node has ended, and exits soon afterwards.
    env_.clock.after(up_to(std::chrono::seconds{2}), [this, life] {
      if (process_ && process_->life == life && !paused_) end_process(true);
    });
  }
  plan_tick();
}

void node::apply_effects(const ready& effects) {
  for (const auto& frame : effects.frames) {
    const node_index to = index_of_address(frame.address);
    env_.log.line(env_.clock.now(), name_, "-> {} {}", host_name_of(to), brief(*frame.content));
    if (swallows(frame)) continue;
    env_.net.send(host_, to, frame.channel, frame.content);
  }
  apply_watch_effects(effects);
  if (effects.news.empty()) return;
  if (!sabotaged(sabotage::reverses_news)) {
    post_to_receptionist([news = to_directory(effects.news)](process& p) { p.driver->handle(news); });
    return;
  }
  post_to_receptionist([this, news = to_directory(effects.news)](process& p) {
    if (p.held_back.changes.empty() && env_.random.chance(1, 10)) {
      p.held_back = news;
      return;
    }
    p.driver->handle(news);
    if (!p.held_back.changes.empty()) p.driver->handle(std::exchange(p.held_back, {}));
  });
}

void node::tamper(ready& effects) {
  auto& changes = effects.news.changes;
  if (sabotaged(sabotage::loses_changes)) {
    std::erase_if(changes, [&](const auto&) { return env_.random.chance(1, 50); });
  }
  if (sabotaged(sabotage::skips_versions)) {
    std::erase_if(changes, [&](const auto& change) { return change.vanished && env_.random.chance(1, 10); });
  }
  if (sabotaged(sabotage::invents_registrations) && !changes.empty() && env_.random.chance(1, 20)) {
    gossip::change made = changes.front();
    made.entry.incarnation += 1'000'000;
    made.vanished = false;
    changes.push_back(std::move(made));
  }
  if (sabotaged(sabotage::raises_the_dead)) {
    const bool is_removal = std::ranges::any_of(effects.news.nodes, [](const auto& node_entry) {
      return node_entry.state == cluster::registration_news::reach::gone;
    });
    if (is_removal && !changes.empty() && changes.back().vanished) {
      gossip::change again = changes.back();
      again.vanished = false;
      changes.push_back(std::move(again));
    }
  }
  if (sabotaged(sabotage::repeats_messages) && !effects.deliveries.empty() && env_.random.chance(1, 10)) {
    effects.deliveries.push_back(effects.deliveries.back());
  }
  if (sabotaged(sabotage::ignores_newcomers)) {
    for (const auto& event : effects.events) process_->met.try_emplace(event.node, env_.clock.now());
  }
  if (sabotaged(sabotage::confuses_addresses) && env_.random.chance(1, 20)) {
    for (auto& event : effects.events) event.address = address_of(host_);
  }
  tamper_with_watches(effects);
}

void node::tamper_with_watches(ready& effects) {
  auto& ends = effects.terminated;
  if (sabotaged(sabotage::loses_ends)) std::erase_if(ends, [&](const auto&) { return env_.random.chance(1, 10); });
  if (sabotaged(sabotage::repeats_ends) && !ends.empty() && env_.random.chance(1, 10)) ends.push_back(ends.back());
  if (sabotaged(sabotage::ends_the_unreachable)) {
    for (const auto& event : effects.events) {
      if (event.kind != cluster::member_event_kind::unreachable) continue;
      for (const auto& [number, watch] : process_->local_actors.watches()) {
        if (watch.target().node == event.node) ends.push_back(watch);
      }
    }
  }
}

bool node::swallows(const cluster::outgoing& frame) const {
  if (sabotaged(sabotage::swallows_gossip)) {
    return frame.channel == cluster::channel::gossip && index_of_address(frame.address) == 0;
  }
  if (!sabotaged(sabotage::swallows_confirmations) || frame.channel != cluster::channel::actors) return false;
  const auto envelope = cluster::decode_actor_envelope(cluster::decode_frame(*frame.content)->payload);
  return envelope && std::holds_alternative<cluster::ended_heard>(envelope->message);
}

void node::plan_tick() {
  if (!process_ || paused_) return;
  process& p = *process_;
  const instant due = p.core->next_deadline();
  if (due == instant_never) return;
  // Allow for drift, so that the tick is never early on the process's own clock.
  const duration left = std::max(due - local_now(), duration{0});
  const instant when = env_.clock.now() + left + left / 1'000'000 * std::max<std::int64_t>(-p.drift_ppm, 0) * 2 +
                       std::chrono::microseconds{1};
  if (when >= p.tick_planned) return;
  p.tick_planned = when;
  env_.clock.at(when, [this, life = p.life, when] {
    if (!process_ || process_->life != life || process_->tick_planned != when) return;
    process_->tick_planned = instant_never;
    if (paused_) return;
    if (process_->core->next_deadline() <= local_now()) {
      run_node([this](process& process) { process.core->handle_tick(local_now()); });
    } else {
      plan_tick();
    }
  });
}

// --- the receptionist ---

void node::call(std::function<void(receptionist_driver&)> callback) {
  if (!process_) return;
  post_to_receptionist([callback = std::move(callback)](process& p) { callback(*p.driver); });
}

void node::end_receptionist_turn() {
  process& p = *process_;
  auto steps = p.driver->end_turn();
  for (const actor_address& address : p.driver->take_newcomers()) {
    if (env_.settings.greets_newcomers) tell_listed(address);
  }
  if (steps.empty()) return;
  post_to_node([this, steps = std::move(steps)](process&) {
    for (const auto& step : steps) take_step(step);
  });
}

void node::take_step(const receptionist_driver::step& step) {
  process& p = *process_;
  const auto& [key, entry] = step.registration;
  if (step.removes) {
    if (p.core->remove(key.view(), entry)) env_.checks.on_operation(index_, *p.core, step.registration, true);
    return;
  }
  const auto added = p.core->add(key.view(), entry);
  if (added && *added) env_.checks.on_operation(index_, *p.core, step.registration, false);
  if (!added) post_to_receptionist([step](process& process) { process.driver->refuse(step); });
}

// --- actors ---

void node::tell(const actor_node& node) {
  if (!process_ || paused_) return;
  run_node([this, node](process& p) {
    tell(p, {node, "/user/actor", actor_incarnation{1}}, env_.checks.on_tell(*p.core, node));
  });
}

void node::tell(process& by, const actor_address& target, std::uint64_t number) {
  bytes content(8);
  for (auto octet = content.rbegin(); octet != content.rend(); ++octet, number >>= 8U) {
    *octet = static_cast<std::uint8_t>(number);
  }
  by.core->handle_tell(target, "sim.numbered", std::move(content));
}

void node::tell_by_listing(const any_key& key, const std::string& name) {
  if (!process_) return;
  post_to_receptionist([this, key, name](process& p) {
    if (const auto target = p.driver->pick_reachable(key, name)) tell_listed(*target);
  });
}

void node::tell_listed(const actor_address& target) {
  post_to_node([this, target](process& p) {
    const std::uint64_t number = env_.checks.on_tell(*p.core, target.node);
    env_.log.line(env_.clock.now(), name_, "sends the listed actor {} its message {}", target, number);
    if (has_lossless_link(index_of_address(env_.checks.address_of(target.node)))) {
      env_.checks.on_tell_by_listing(index_, number, target);
    }
    tell(p, target, number);
  });
}

bool node::has_lossless_link(node_index other_host) const {
  const links& way = env_.net.all_links();
  return !way.is_cut(host_, other_host) && !way.is_cut(other_host, host_) && way.quality().lost_per_thousand == 0 &&
         way.quality().delay_max < env_.settings.node_options.gap_timeout;
}

void node::watch(const actor_address& target) {
  if (!process_ || paused_) return;
  run_node([this, target](process& p) {
    if (target.node == p.core->self()) return;  // A local watch does not involve the node.
    const watch_number number = env_.checks.watches().on_watch(index_, target);
    env_.log.line(env_.clock.now(), name_, "watches {} ({})", target, number);
    const death_watch made = p.local_actors.begin_watch(number, target);
    const std::size_t watches = p.core->actors().watch_count();
    p.core->handle_watch(made, local_now());
    // Repeating an open watch must have no effect.
    if (p.core->actors().watch_count() > watches && env_.random.chance(1, 8)) p.core->handle_watch(made, local_now());
  });
}

void node::unwatch() {
  if (!process_ || paused_ || process_->local_actors.watches().empty()) return;
  run_node([this](process& p) {
    const auto& all = p.local_actors.watches();
    if (all.empty()) return;
    const auto [number, ends] = *std::next(all.begin(), static_cast<std::ptrdiff_t>(env_.random.below(all.size())));
    env_.log.line(env_.clock.now(), name_, "stops watching {} ({})", ends.target(), number);
    env_.checks.watches().on_unwatch(index_, number);
    p.local_actors.forget(number);
    if (!sabotaged(sabotage::forgets_unwatches)) p.core->handle_unwatch(ends, local_now());
  });
}

actor_address node::watchable(std::size_t index) const {
  const auto present = process_->local_actors.current(index);
  return {process_->core->self(), present.path, actor_incarnation{present.incarnation}};
}

void node::stop_watchable(std::size_t index) {
  if (!process_ || paused_) return;
  const cluster::actor_key stopped = process_->local_actors.stop(index);
  env_.log.line(env_.clock.now(), name_, "stops its actor {}#{}", stopped.path, stopped.incarnation);
  env_.checks.watches().on_actor_stopped(index_, stopped);
  if (process_->local_actors.is_watched(stopped)) report_end(stopped);
}

void node::report_end(const cluster::actor_key& key) {
  post_to_node([this, key](process& p) {
    if (p.local_actors.take_watch(key)) p.core->handle_local_ended(key, local_now());
  });
}

void node::apply_watch_effects(const ready& effects) {
  process& p = *process_;
  for (const auto& watch : effects.watches) {
    if (p.local_actors.set_watch(watch)) report_end(watch.target);
  }
  for (const auto& watcher : effects.terminated) {
    env_.log.line(env_.clock.now(), name_, "learns of the end of {}", watcher.target());
    watcher.terminated();
  }
  for (const watch_number number : p.local_actors.take_terminated()) {
    env_.checks.on_terminated(index_, *p.core, number);
    p.local_actors.forget(number);
  }
  env_.checks.watches().on_turn(index_, p.core->phase() != phase::ended);
}

}  // namespace muster::sim::peers
