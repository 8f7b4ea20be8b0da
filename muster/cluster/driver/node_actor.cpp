#include "muster/cluster/driver/node_actor.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "muster/actor/conflated_ref.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/work_drain.hpp"
#include "muster/cluster/guests/gateway.hpp"
#include "muster/cluster/identity.hpp"
#include "muster/cluster/join_guard.hpp"
#include "muster/cluster/messaging/backoffs.hpp"
#include "muster/cluster/messaging/lost_messages.hpp"
#include "muster/cluster/wire/path_messages.hpp"

namespace muster::cluster {
namespace {

/// After this many bytes of input, the node polls its core even if more inputs are queued. This keeps each poll short.
constexpr std::size_t unpolled_bytes_max = std::size_t{64} * 1024;
constexpr std::size_t bytes_per_change = 64;  // how much a registration change counts towards `unpolled_bytes_max`
// How much a message counts towards `unpolled_bytes_max`, besides its content.
constexpr std::size_t bytes_per_message = 512;

}  // namespace

node_actor::node_actor(std::reference_wrapper<actor_system> system, std::shared_ptr<node_state> state,
                       std::shared_ptr<const arrivals> incoming, node_parts parts)
    : system_{system.get()},
      state_{std::move(state)},
      random_{std::move(parts.random)},
      core_{std::move(parts.core)},
      arbiter_{std::move(parts.arbiter)},
      lease_controller_{*core_, system_.kernel()->executor(), std::move(parts.arbitration),
                        [shared_state = state_](const std::string& path) {
                          (void)shared_state->inbox.tell(node_input::lease_requested{path});
                        }},
      exchange_{
          system_,
          state_,
          std::move(incoming),
          {.settings = core_->settings(),
           .self = core_->self(),
           .actors = core_->actors(),
           .on_lost = [this](const lost_message& message) { report_lost(message); },
           .on_traffic = [this](const link_traffic& traffic) { core_->handle_link_traffic(traffic, system_.now()); },
           .on_control = [this](const actor_node& peer,
                                byte_view envelope) { core_->handle_link_control(peer, envelope, system_.now()); }}},
      inherited_{std::move(parts.listeners)} {}

template <typename Function>
bool node_actor::call_user_code(context& self, std::string_view activity, Function&& function) const noexcept {
  const auto report_failure = [&](std::string_view cause) {
    self.write(event{severity::error, "function_of_user_failed"}
                   .with("node", core_->self().name)
                   .with("doing", activity)
                   .with("cause", cause)
                   .with("message",
                         "a callback that the program gave to its cluster node threw an exception; the node keeps "
                         "running, but the callback needs a fix"));
    return false;
  };
  try {
    function();
    return true;
  } catch (const std::exception& exception) {
    return report_failure(exception.what());
  } catch (...) {
    return report_failure("an exception that is not a std::exception");
  }
}

void node_actor::on_start(context& self) {
  exchange_.links().start(self.self());
  // Forbid forming a new cluster until `receive` has asked the `join_guard` whether a certificate problem or a slow
  // lookup may be hiding a running cluster from this node.
  if (join_guard_ != nullptr) core_->set_may_form_cluster(false);
  poll_core(self);
}

void node_actor::handle(context& self, node_input::adopt_listeners&) {
  poll_core(self);
  for (auto& subscriber : std::exchange(inherited_.subscribers, {})) subscribe(self, subscriber);
  for (auto& observer : std::exchange(inherited_.observers, {})) add_observer(self, observer, /*is_inherited=*/true);
  for (auto& lease_holder : std::exchange(inherited_.lease_holders, {})) lease_controller_.add(std::move(lease_holder));
}

void node_actor::receive(context& self, node_message message) {
  if (join_guard_ != nullptr) consult_join_guard(self);
  // `handle_urgent` may call user code, so skip it while this actor runs inside `tell`, on the sender's thread. No
  // urgent input is missed: a `wake_up` message follows it, and this actor handles that message on a thread of the
  // pool.
  if (!self.is_running_inline()) handle_urgent(self);
  std::visit([&](auto& item) { handle(self, item); }, message);
  if (unpolled_bytes_ >= unpolled_bytes_max) poll_core(self);
  // Have `on_drained` poll the core, normally once the mailbox is empty. Skip this for `wake_up`, after which
  // `handle_urgent` has already polled if necessary, and for `flush_link`, which rarely touches the core.
  if (!std::holds_alternative<node_input::wake_up>(message) &&
      !std::holds_alternative<node_input::flush_link>(message)) {
    self.call_when_drained();
  }
}

void node_actor::on_stop(context& self) {
  lease_controller_.end();
  finish_drain(self);
  exchange_.links().tick();
  if (state_->is_shutting_down) {
    // Announce the leave once, without waiting. Peers that miss it find out through failure detection.
    core_->handle_leave(self.now());
  } else {
    // Only this actor is stopping, and the program keeps running. Abort the node, so that the program learns that its
    // node is gone.
    core_->handle_abort(fmt::format("the actor {} has failed or was stopped", node_path), self.now());
  }
  apply_effects(self, core_->poll_ready(self.now()));
  state_->inbox.close();
  exchange_.links().end();
  std::ranges::move(new_observers_, std::back_inserter(observers_));
  // Keep all listeners for the next join, including those in `inherited_` that this node has not adopted yet.
  std::ranges::move(observers_, std::back_inserter(inherited_.observers));
  std::ranges::move(subscribers_, std::back_inserter(inherited_.subscribers));
  inherited_.lease_holders.append_range(lease_controller_.lease_holders());
  state_->listeners.with([&](node_listeners& listeners) { listeners = std::move(inherited_); });
  stop_transport(self);
}

void node_actor::consult_join_guard(context& self) {
  if (core_->phase() != phase::joining) return std::exchange(join_guard_, nullptr)->end_joining();
  core_->set_may_form_cluster(join_guard_->may_form_cluster(self.now()));
  const auto blocker = join_guard_->blocker(self.now());
  if (std::exchange(logged_join_obstacle_, blocker) == blocker || blocker.empty()) return;
  self.write(
      event{severity::warning, "join_blocked"}
          .with("node", core_->self().name)
          .with("message", "this node keeps trying to join, and will not start a new cluster, because " + blocker));
}

// --- urgent inputs ---

void node_actor::handle_urgent(context& self) {
  const bool is_due = timer_deadline_ <= self.now();
  if (!is_due && !state_->inbox.has_urgent()) return;
  for (const node_input::urgent& input : state_->inbox.take_urgent()) {
    std::visit([&](const auto& item) { handle(self, item); }, input);
  }
  if (is_due) handle_timer(self);
  poll_core(self);
  lease_controller_.renew_lease();
}

void node_actor::handle(context& self, const node_input::membership_received& input) {
  const bool is_from_peer = !input.authenticated_name.empty();
  if (join_guard_ != nullptr && is_from_peer) join_guard_->handle_accepted();
  core_->handle_frame(input.frame, input.authenticated_name, self.now());
}

void node_actor::handle(context& self, const node_input::connection_accepted& input) {
  core_->handle_connection_accepted(input.address, self.now());
}

void node_actor::handle(context& self, const node_input::connection_failed& input) {
  exchange_.links().handle_connection_lost(input.address);
  if (input.was_refused) {
    lease_controller_.handle_connection_refused(input.address);
    core_->handle_connection_refused(input.address, self.now());
  } else {
    core_->handle_connection_lost(input.address, self.now());
  }
}

// --- inputs ---

void node_actor::handle(context&, node_input::wake_up&) {
  lease_controller_.set_holds_readiness(state_->readiness->awaits(readiness::need::program));
}

void node_actor::handle(context& self, node_input::frame_received& input) {
  unpolled_bytes_ += input.frame.size() + bytes_per_message;
  core_->handle_frame(input.frame, input.authenticated_name, self.now());
}

void node_actor::handle(context& self, node_input::gossip_received& input) {
  unpolled_bytes_ += input.frame.size();
  core_->handle_frame(input.frame, input.authenticated_name, self.now());
}

void node_actor::handle(context& self, node_input::link_message& input) {
  unpolled_bytes_ += input.message.content.size() + bytes_per_message;
  exchange_.handle(self, input);
}

void node_actor::handle(context& self, node_input::about_guests& input) {
  if (const auto* const late = std::get_if<guests::late_traffic>(&input.content)) {
    core_->handle_link_traffic(late->received, self.now());
  }
}

void node_actor::handle(context& self, node_input::finish_sending& input) {
  const duration quiet = core_->settings().drain_quiet;
  if (state_->is_shutting_down && quiet < system_.kernel()->stop_times().work_drained_by - self.now()) {
    exchange_.links().tick();  // report earlier messages to the core now, so that they do not count as late
    if (core_->try_listen_for_late_senders(self.now())) return void(self.after(quiet, std::move(input)));
  }
  exchange_.links().finish_sending(
      [gateway = state_->gateway, on_done = std::move(input.on_done)] { gateway->finish_sending(on_done); });
}

void node_actor::handle(context& self, node_input::remote_watch& input) {
  if (input.is_wanted) {
    core_->handle_watch(input.watcher, self.now());
  } else {
    core_->actors().unwatch(input.watcher, self.now());
  }
}

void node_actor::handle(context& self, node_input::run_callback& input) {
  if (is_withdrawing_) return deferred_callbacks_.push_back(std::move(input.callback));
  (void)call_user_code(self, "a posted function", [&] { input.callback(*this); });
  if (is_withdrawing_) self.self().tell(node_input::withdraw_more{});
}

void node_actor::handle(context& self, node_input::withdraw_more&) {
  withdraw_own();
  while (!is_withdrawing_ && !deferred_callbacks_.empty()) {
    const auto callback = std::move(deferred_callbacks_.front());
    deferred_callbacks_.pop_front();
    (void)call_user_code(self, "a posted function", [&] { callback(*this); });
  }
  if (is_withdrawing_) self.self().tell(node_input::withdraw_more{});
}

void node_actor::handle(context&, node_input::change_registrations& input) {
  if (is_withdrawing_) return deferred_callbacks_.push_back(std::move(input.callback));
  input.callback(*this);
}

void node_actor::handle(context& self, node_input::inspect& input) {
  exchange_.links().tick();  // update the core's traffic counters before the callback reads them
  poll_core(self);
  (void)call_user_code(self, "an inspecting function", [&] { input.callback(*core_); });
}

void node_actor::handle(context& self, node_input::subscription& input) {
  poll_core(self);
  if (input.is_wanted) return subscribe(self, input.subscriber);
  if (std::erase(subscribers_, input.subscriber) != 0) self.unwatch(input.subscriber);
}

void node_actor::subscribe(context& self, const actor_ref<member_news>& subscriber) {
  if (std::ranges::contains(subscribers_, subscriber)) return;
  subscribers_.push_back(subscriber);
  conflated_ref{subscriber}.tell({members_, {}});
  self.watch(subscriber, node_input::subscription{subscriber, /*is_wanted=*/false});
}

void node_actor::handle(context& self, node_input::gossip_interval& input) {
  core_->set_gossip_interval(input.interval, self.now());
}

void node_actor::handle(context& self, node_input::add_lease_holder& input) {
  poll_core(self);
  lease_controller_.add(std::move(input.lease_holder));
}

void node_actor::handle(context& self, const node_input::lease_requested& input) {
  poll_core(self);
  lease_controller_.handle_lease_request(input.lease_holder_path);
}

void node_actor::handle(context& self, const node_input::arbiter_answered& input) {
  poll_core(self);
  lease_controller_.handle_answer(input.answer);
  if (lease_controller_.has_read_lease_record()) state_->readiness->meet(readiness::need::arbiter);
}

void node_actor::handle(context& self, node_input::drain& input) {
  drain_callbacks_.push_back(std::move(input.on_done));
  if (lease_controller_.delays_leave()) {
    lease_controller_.hand_over([self_ref = self.self()] { self_ref.tell(node_input::handed_over{}); });
  } else {
    handle(self, node_input::handed_over{});
  }
  // Notify the gateway last, because the lease holders (the actors that run singletons and entities) must learn of the
  // leave before the guests react to it.
  state_->gateway->handle_leaving();
}

void node_actor::handle(context& self, const node_input::handed_over&) {
  lease_controller_.end();
  exchange_.links().tick();  // report the latest traffic to the core first
  core_->handle_drain(self.now(), state_->gateway->has_callers());
  exchange_.paths().handle_leaving();
  if (!is_withdrawing_) withdraw_own();
  if (is_withdrawing_) self.self().tell(node_input::withdraw_more{});
}

void node_actor::handle(context& self, node_input::leave& input) {
  if (has_ended_) {
    if (input.when_left) (void)call_user_code(self, "the leave callback", input.when_left);
    return;
  }
  if (input.when_left) leave_callbacks_.push_back(std::move(input.when_left));
  node_input::drain drain{[kernel = system_.kernel(), times = system_.kernel()->stop_times(), state = state_] {
    actor_kernel::drain_work(kernel, times, actor_kernel::placed_actors::left_out, [state] {
      state->inbox.tell_with_callback<node_input::finish_sending>(
          [state] { (void)state->inbox.tell(node_input::work_drained{}); });
    });
  }};
  handle(self, drain);
}

void node_actor::handle(context& self, node_input::work_drained&) { core_->handle_leave(self.now()); }

void node_actor::handle(context& self, node_input::core_ended&) {
  stop_transport(self);
  self.stop();  // frees this actor's path in case the actor system joins a cluster again
}

void node_actor::handle(context& self, node_input::tick&) {
  timer_deadline_ = instant_never;
  handle_timer(self);
}

void node_actor::handle_timer(context& self) {
  if (exchange_.links().next_deadline() <= self.now()) exchange_.links().tick();
  core_->handle_tick(self.now());
}

// --- effects ---

void node_actor::poll_core(context& self) {
  if (awaits_release_ && !lease_controller_.is_releasing()) finish_drain(self);
  while (true) {
    ready effects = core_->poll_ready(self.now());
    if (effects.empty()) break;
    apply_effects(self, std::move(effects));
  }
  if (arbiter_) poll_arbitration(self);
  unpolled_bytes_ = 0;
  state_->registration_count.store(core_->registrations().registration_count(), std::memory_order_relaxed);
  state_->own_registration_count.store(core_->registrations().own_registration_count(), std::memory_order_relaxed);
  add_new_observers(self);
  report_dropped_frames(self);
  arm_timer(self);
}

void node_actor::poll_arbitration(context& self) {
  auto effects = lease_controller_.poll_arbitration();
  for (const event& entry : effects.log) self.write(entry);
  if (!effects.call) return;
  arbiter_->call(*std::move(effects.call), [self_ref = self.self()](result<arbiter::record> answer) {
    self_ref.tell(node_input::arbiter_answered{std::move(answer)});
  });
}

void node_actor::apply_effects(context& self, ready effects) {
  if (effects.new_identity) system_.set_node(*effects.new_identity);
  if (effects.members_changed) {
    // Update the links before any actor learns of a new member or gets its messages, so that the actor can reply
    // immediately.
    members_ = core_->members();
    exchange_.links().handle_members(*members_);
  }
  lease_controller_.handle_effects(effects);
  for (const member_event& event : effects.events) {
    // The transport must know a new member's name before anything is sent to it.
    if (event.kind == member_event_kind::up) {
      state_->transport->expect(event.address, event.node.name);
      if (core_->links_eagerly()) state_->transport->connect(event.address, channel::actors);
    } else if (event.kind == member_event_kind::left || event.kind == member_event_kind::removed) {
      state_->transport->expect(event.address, {});
    }
    // Disconnect from an unreachable member, so that a fresh connection is used if it returns.
    if (event.kind == member_event_kind::unreachable) state_->transport->disconnect(event.address);
  }
  for (const member_link& link : effects.broken_links) {
    state_->transport->disconnect(link.address);
  }
  send(effects.frames);
  exchange_.apply(self, effects);
  for (const event& event : effects.log) {
    self.write(event);
  }
  publish(self, effects);
  state_->gateway->handle_effects(*core_, effects);
  if (!effects.is_drain_over) return;
  awaits_release_ = lease_controller_.is_releasing();
  if (!awaits_release_) finish_drain(self);
}

void node_actor::send(const std::vector<outgoing>& frames) {
  for (const outgoing& frame : frames) {
    (void)state_->transport->enqueue(frame.address, frame.channel, frame.content);  // each protocol repeats lost frames
  }
  const outgoing* flushed = nullptr;
  for (const outgoing& frame : frames) {
    if (flushed != nullptr && flushed->channel == frame.channel && flushed->address == frame.address) continue;
    state_->transport->flush(frame.address, frame.channel);
    flushed = &frame;
  }
}

void node_actor::publish(context& self, ready& effects) {
  if (effects.members_changed) {
    // If this node was forced to leave, remember how many members the cluster had. With `keep_majority`, the next node
    // of this actor system needs that number to tell whether it has found a majority of the old cluster.
    if (!members_->why_ended.empty()) state_->former_size = core_->membership_status().size_to_remember;
    state_->members.with([&](auto& snapshot) { snapshot = members_; });
  }
  if (!effects.registrations.empty()) {
    record_backoffs(*system_.kernel(), effects.registrations);
    // Iterate over a copy, because an observer may remove itself or others during the call.
    const auto observers = observers_;
    for (const auto& observer : observers) {
      (void)call_user_code(self, "telling an observer", [&] { observer->handle_update(effects.registrations); });
    }
  }
  for (const member_event& event : effects.events) {
    // Fail the pending asks to this member. `link_driver` has already marked it as unreachable or removed it, so an
    // actor that asks again gets an error at once.
    if (event.kind != member_event_kind::up && event.kind != member_event_kind::reachable) {
      system_.kernel()->handle_unreachable(event.node);
    }
  }
  for (const member_link& link : effects.broken_links) {
    system_.kernel()->handle_unreachable(link.node);
  }
  if (effects.members_changed) {
    for (const auto& subscriber : subscribers_) {
      // A new `conflated_ref` replaces no earlier message, so no event is lost, and it reaches even a full mailbox.
      conflated_ref{subscriber}.tell({members_, effects.events});
    }
  }
  if (members_ && members_->phase == phase::ended && !has_ended_) {
    has_ended_ = true;
    // This code may run on a thread of the transport, and stopping the transport waits for all its threads. So leave
    // that to the handler of `core_ended`, which runs on a thread of the pool.
    self.self().tell(node_input::core_ended{});
  }
}

void node_actor::finish_drain(context& self) {
  awaits_release_ = false;
  for (const auto& callback : std::exchange(drain_callbacks_, {})) {
    (void)call_user_code(self, "the drain callback", callback);
  }
}

void node_actor::stop_transport(context& self) {
  state_->gateway->close();
  state_->transport->stop();
  for (const auto& callback : std::exchange(leave_callbacks_, {})) {
    (void)call_user_code(self, "the leave callback", callback);
  }
}

void node_actor::add_new_observers(context& self) {
  for (auto& observer : std::exchange(new_observers_, {})) add_observer(self, observer, /*is_inherited=*/false);
}

void node_actor::add_observer(context& self, const std::shared_ptr<registration_observer>& observer,
                              bool is_inherited) {
  registration_update snapshot;
  snapshot.reopened = is_inherited;  // tells the observer that this actor system has joined a cluster again
  snapshot.changes = core_->registrations().all_registrations();
  for (const actor_node& node : core_->reported_unreachable()) {
    snapshot.nodes.push_back({node, registration_update::reach::unreachable});
  }
  // `serves` is false while a node with `keep_majority` cannot be sure of a majority. Report it only if the observer
  // may assume a wrong value. A new observer assumes true, but an observer from before a rejoin may last have heard
  // false.
  if (is_inherited || !core_->serves()) snapshot.serves = core_->serves();
  snapshot.view = core_->view();
  observers_.push_back(observer);
  (void)call_user_code(self, "telling an observer", [&] { observer->handle_update(snapshot); });
}

void node_actor::report_lost(const lost_message& message) const {
  if (!lease_controller_.handle_lost(message)) cluster::report_lost(system_, message);
}

void node_actor::report_dropped_frames(context& self) {
  constexpr std::chrono::seconds report_interval{10};
  if (state_->inbox.dropped_frames() == 0 || self.now() < next_drop_report_) return;
  next_drop_report_ = self.now() + report_interval;
  self.write(event{severity::warning, "frames_dropped"}
                 .with("node", core_->self().name)
                 .with("count", state_->inbox.take_dropped_frames())
                 .with("message",
                       "incoming frames were dropped because the receive queue was full; send less to this node, or "
                       "give it more CPUs"));
}

void node_actor::arm_timer(context& self) {
  const instant deadline =
      std::min({core_->next_deadline(), lease_controller_.next_deadline(), exchange_.links().next_deadline()});
  if (deadline == timer_deadline_) return;
  if (timer_deadline_ != instant_never) self.cancel(timer_);
  timer_deadline_ = deadline;
  if (deadline != instant_never) timer_ = self.after(deadline - self.now(), node_input::tick{});
}

// --- registrations ---

result<bool> node_actor::add(const gossip::shared_text& key, const gossip::entry& entry) {
  unpolled_bytes_ += bytes_per_change;
  return core_->add(key, entry);
}
bool node_actor::remove(const gossip::shared_text& key, const gossip::entry& entry) {
  unpolled_bytes_ += bytes_per_change;
  return core_->remove(key, entry);
}

void node_actor::withdraw_own() {
  constexpr std::size_t removals_per_call_max = 1024;
  unpolled_bytes_ += removals_per_call_max * bytes_per_change;
  is_withdrawing_ = core_->remove_oldest(removals_per_call_max) > 0;  // `remove_oldest` returns how many remain
}

void node_actor::for_each_entry(
    std::string_view key, const std::function<void(const gossip::origin_id&, const gossip::entry&)>& visit) const {
  core_->registrations().for_each_entry(key, visit);
}

void node_actor::stop_observing(const registration_observer& observer) {
  const auto matches = [&](const auto& candidate) { return candidate.get() == &observer; };
  std::erase_if(observers_, matches);
  std::erase_if(new_observers_, matches);
}

}  // namespace muster::cluster
