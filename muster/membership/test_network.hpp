#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/membership/participant.hpp"

namespace muster::membership::testing {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

/// Runs the membership protocol of several processes (one `participant` each) in virtual time, on a network with
/// injectable faults. Checks their outputs for consistency. The same seed and calls give the same results.
class network {
 public:
  struct process {
    std::string name;  ///< the name in its options, or the alias passed to `start`
    options settings;
    // The current run of the process:
    std::unique_ptr<prng> random;
    std::unique_ptr<membership::participant> participant;
    std::uint64_t run_number{0};  ///< rises at each start and stop; inputs for an earlier run are dropped
    bool paused{false};
    std::vector<std::function<void()>> queued_inputs;
    instant wakes_at{instant_never};
    struct last_event {
      event_kind kind{};
      instant when;
    };
    std::map<std::pair<std::string, incarnation>, last_event> history;  ///< the last event of each incarnation
    std::vector<event> events;
    bool joined{false};
    std::vector<join_refusal> refusals;
    // Across runs:
    incarnation last_incarnation;
    std::size_t rejoins{0};
    std::optional<std::string> must_leave;  ///< the reason, if it has been on the losing side of a split
    std::optional<std::string> replaced;    ///< the error text, if it has ended because another process had its name
    bool left{false};                       ///< until the next `start`
    // With keep_majority:
    bool serves{true};                                       ///< may do work that only the majority may do
    bool just_resumed{false};                                ///< resumed, but its participant has not been polled yet
    std::set<std::pair<std::string, incarnation>> silenced;  ///< the members that it reported as no longer serving
  };

  struct faults {
    std::uint64_t lost_percent{0};
    std::uint64_t duplicated_percent{0};
    duration delay_min{std::chrono::microseconds{100}};
    duration delay_max{milliseconds{1}};
  };

  faults link_faults;
  /// Whether to record and check all events and member lists. The checks are too slow for hundreds of members.
  bool checks_enabled{true};
  /// Whether a process is restarted when its participant reports `ready::must_leave` or `ready::rejoin`.
  bool auto_rejoin{true};
  std::function<void(const process& from, const outgoing& message)> on_send = [](const auto&, const auto&) {};

  explicit network(std::uint64_t seed = 1) : random_{seed} {}

  [[nodiscard]] instant now() const noexcept { return now_; }
  [[nodiscard]] prng& random() noexcept { return random_; }
  [[nodiscard]] process& at(const std::string& name) { return processes_.at(name); }
  [[nodiscard]] std::map<std::string, process>& processes() noexcept { return processes_; }

  [[nodiscard]] static std::string address_of(const std::string& name) { return "at-" + name; }

  [[nodiscard]] static options defaults(const std::string& name, std::vector<std::string> seeds = {}) {
    options out;
    out.name = name;
    out.address = address_of(name);
    out.cluster = "shop";
    for (auto& seed : seeds) {
      out.seeds.push_back(address_of(seed));
    }
    return out;
  }

  /// Starts a new incarnation, after killing any process with this name. If `alias` is set, this network knows the
  /// process by the alias, so that two processes can have the same `options::name`. Unless `settings` specifies the
  /// incarnation, the new one is higher than both `above` and the process's last incarnation.
  void start(options settings, incarnation above = incarnation{0}, std::string alias = {}) {
    process& process = processes_[alias.empty() ? settings.name : alias];
    process.name = alias.empty() ? settings.name : alias;
    if (process.participant) crash(process.name);
    ++process.run_number;
    process.settings = settings;
    process.random = std::make_unique<prng>(random_());
    if (settings.incarnation.value() == 0) {
      const auto wall_clock_ms = std::chrono::duration_cast<milliseconds>(now_.time_since_epoch()).count() + 1'000'000;
      settings.incarnation =
          make_incarnation(static_cast<std::uint64_t>(wall_clock_ms), *process.random,
                           incarnation{std::max(above.value(), process.last_incarnation.value()) + 1});
    }
    process.last_incarnation = settings.incarnation;
    process.paused = false;
    process.queued_inputs.clear();
    process.history.clear();
    process.events.clear();
    process.refusals.clear();
    process.joined = false;
    process.left = false;
    process.serves = true;
    process.just_resumed = false;
    process.silenced.clear();
    by_address_[settings.address] = process.name;
    auto created = participant::make(std::move(settings), *process.random, now_);
    ASSERT_TRUE(created) << created.error().message;
    process.participant = *std::move(created);
    pump(process);
  }

  void start(const std::string& name, std::vector<std::string> seeds = {}) { start(defaults(name, std::move(seeds))); }

  /// Starts a process for each name, with the first as the seed.
  void start_all(const std::vector<std::string>& names) {
    for (const auto& name : names) {
      start(name, {names.front()});
    }
  }

  /// Like kill -9. The host still answers, so new connections are refused. Open connections break, unless `quietly`.
  void crash(const std::string& name, bool quietly = false) {
    process& victim = processes_.at(name);
    if (!victim.participant) return;
    stop(victim);
    if (!quietly) {
      const std::string address = victim.settings.address;
      for (auto& [other_name, other] : processes_) {
        if (other.participant && other.participant->find_at(address) && !is_cut(name, other_name)) {
          schedule_for(random_delay(), other,
                       [this, address](process& to) { to.participant->handle_connection_lost(address, now_); });
        }
      }
    }
  }

  /// Like `crash`, but the listening socket stays open a little longer. It accepts one more connection from each peer,
  /// and that connection then breaks.
  void crash_slowly(const std::string& name) {
    for (const auto& [other, process] : processes_) {
      last_connections_.insert({other, processes_.at(name).settings.address});
    }
    crash(name);
  }

  /// Like SIGSTOP and SIGCONT. Inputs are queued during the pause.
  void pause(const std::string& name) { processes_.at(name).paused = true; }
  void resume(const std::string& name) {
    process& process = processes_.at(name);
    if (!process.paused) return;
    process.paused = false;
    process.just_resumed = true;
    for (auto& input : std::exchange(process.queued_inputs, {})) {
      input();
    }
    schedule_tick(process);
  }

  /// Silently drops all messages between the two processes.
  void cut(const std::string& left, const std::string& right) {
    cuts_.insert({left, right});
    cuts_.insert({right, left});
  }
  /// Drops only the messages from `from` to `to`.
  void cut_one_way(const std::string& from, const std::string& to) { cuts_.insert({from, to}); }
  void isolate(const std::string& name) {
    for (const auto& [other, process] : processes_) {
      if (other != name) cut(name, other);
    }
  }
  /// Cuts the processes in `side` off from all others.
  void split(const std::vector<std::string>& side) {
    for (const auto& [name, process] : processes_) {
      for (const auto& other : side) {
        if (std::ranges::find(side, name) == side.end()) cut(name, other);
      }
    }
  }
  void heal() { cuts_.clear(); }
  /// From now on, a message to this address returns to its sender. That happens with 172.17.0.1, which every host with
  /// containers has as its own address.
  void loop_back(const std::string& address) { looped_back_.insert(address); }
  /// Several machines have the address of `to`. From now on, it leads the process `from` to the process `instead`. If
  /// that is empty, it leads to a machine that refuses connections.
  void reroute(const std::string& from, const std::string& to, const std::string& instead = {}) {
    routes_[{from, address_of(to)}] = instead;
  }
  [[nodiscard]] bool is_cut(const std::string& from, const std::string& to) const { return cuts_.contains({from, to}); }

  void leave(const std::string& name) {
    process& process = processes_.at(name);
    process.participant->handle_leave(now_);
    pump(process);
  }

  void run(duration time) {
    const instant end = now_ + time;
    while (!queue_.empty() && queue_.top().due_at <= end) {
      step();
    }
    now_ = end;
  }

  /// Returns false on timeout.
  bool run_until(const std::function<bool()>& done, duration timeout) {
    const instant end = now_ + timeout;
    while (!done()) {
      if (queue_.empty() || queue_.top().due_at > end) {
        now_ = end;
        return done();
      }
      step();
    }
    return true;
  }

  /// Delivers raw bytes to a process.
  void inject(const std::string& to, const bytes& content, const std::string& authenticated_name = {}) {
    process& process = processes_.at(to);
    process.participant->handle_message(content, authenticated_name, now_);
    pump(process);
  }

  /// Carries out the participant's pending effects.
  void pump(process& process) {
    while (process.participant) {
      ready effects = process.participant->poll_ready(now_);
      if (effects.empty()) break;
      apply_effects(process, effects);
    }
    process.just_resumed = false;
    schedule_tick(process);
  }

  [[nodiscard]] std::vector<std::string> running() const {
    std::vector<std::string> out;
    for (const auto& [name, process] : processes_) {
      if (process.participant) out.push_back(name);
    }
    return out;
  }

  /// The member list of `name`, with incarnations. A '?' marks an unreachable member.
  [[nodiscard]] std::string view(const std::string& name) {
    std::string out;
    for (const auto& entry : processes_.at(name).participant->members()->members) {
      out += fmt::format("{}#{}{} ", entry.member->name, entry.member->incarnation,
                         entry.state == member_state::unreachable ? "?" : "");
    }
    return out;
  }

  /// What `view` should return when exactly the named processes run and reach each other.
  [[nodiscard]] std::string truth(const std::vector<std::string>& names) {
    std::map<std::string, incarnation> sorted;
    for (const auto& name : names) {
      sorted[name] = processes_.at(name).last_incarnation;
    }
    std::string out;
    for (const auto& [name, number] : sorted) {
      out += fmt::format("{}#{} ", name, number);
    }
    return out;
  }

  [[nodiscard]] bool agree(const std::vector<std::string>& names) {
    const std::string expected = truth(names);
    return std::ranges::all_of(names, [&](const auto& name) {
      return processes_.at(name).participant != nullptr && !processes_.at(name).paused && view(name) == expected;
    });
  }
  [[nodiscard]] bool agree() { return agree(running()); }

  [[nodiscard]] std::optional<member_state> state(const std::string& observer, const std::string& name) {
    const process& process = processes_.at(name);
    return processes_.at(observer).participant->state_of(name, process.last_incarnation);
  }

  [[nodiscard]] std::size_t count(const std::string& observer, event_kind kind, const std::string& name) {
    return static_cast<std::size_t>(std::ranges::count_if(processes_.at(observer).events, [&](const event& event) {
      return event.kind == kind && event.member->name == name;
    }));
  }

 private:
  struct scheduled_action {
    instant due_at;
    std::uint64_t order{0};
    std::function<void()> action;

    friend bool operator>(const scheduled_action& left, const scheduled_action& right) {
      return std::pair{left.due_at, left.order} > std::pair{right.due_at, right.order};
    }
  };

  duration random_delay() {
    const auto range = static_cast<std::uint64_t>((link_faults.delay_max - link_faults.delay_min).count());
    return link_faults.delay_min + duration{static_cast<duration::rep>(random_.below(range + 1))};
  }

  void schedule(instant time, std::function<void()> callback) { queue_.push({time, ++order_, std::move(callback)}); }

  /// Schedules an action for the current run of a process. If the process is paused, the action waits until `resume`.
  void schedule_for(duration delay, process& to, std::function<void(process&)> callback) {
    schedule(now_ + delay, [this, &to, run_number = to.run_number, callback = std::move(callback)] {
      deliver(to, run_number, callback);
    });
  }

  void deliver(process& to, std::uint64_t run_number, const std::function<void(process&)>& callback) {
    if (!to.participant || to.run_number != run_number) return;
    if (to.paused) {
      to.queued_inputs.push_back([this, &to, run_number, callback] { deliver(to, run_number, callback); });
      return;
    }
    callback(to);
    pump(to);
  }

  void stop(process& process) {
    process.participant.reset();
    ++process.run_number;
    process.wakes_at = instant_never;
    if (const auto found = by_address_.find(process.settings.address);
        found != by_address_.end() && found->second == process.name) {
      by_address_.erase(found);
    }
  }

  void schedule_tick(process& process) {
    if (!process.participant || process.paused) return;
    const instant deadline = std::max(process.participant->next_deadline(), now_);
    if (deadline >= process.wakes_at && process.wakes_at > now_) {
      return;  // an earlier tick is already scheduled, and it will call this function again
    }
    process.wakes_at = deadline;
    if (deadline != instant_never) {
      schedule(deadline, [this, &process, run_number = process.run_number, deadline] {
        if (process.participant && process.run_number == run_number && !process.paused &&
            process.wakes_at == deadline) {
          process.wakes_at = instant_never;
          process.participant->handle_tick(now_);
          pump(process);
        }
      });
    }
  }

  void step() {
    const scheduled_action next = queue_.top();
    queue_.pop();
    now_ = std::max(now_, next.due_at);
    next.action();
  }

  void apply_effects(process& process, ready& effects) {
    for (auto& message : effects.messages) {
      on_send(process, message);
      const std::size_t bound =
          message.kind == traffic::bulk ? process.settings.chunk_bytes_max : process.settings.message_bytes_max;
      EXPECT_LE(message.content.size(), bound);
      transmit(process, message);
    }
    for (auto& event : effects.events) {
      if (checks_enabled) {
        check_event(process, event);
        process.events.push_back(event);
      }
    }
    process.joined = process.joined || effects.joined;
    for (auto& refusal : effects.refusals) {
      process.refusals.push_back(refusal);
    }
    if (effects.members_changed && checks_enabled) check_members(process);
    track_serving(process, effects);
    if (effects.ended()) handle_end(process, effects);
  }

  void track_serving(process& process, const ready& effects) {
    const auto incarnation_of = [](const member& member) { return std::pair{member.name, member.incarnation}; };
    for (const auto& event : effects.events) {
      if (event.kind == event_kind::reachable) process.silenced.erase(incarnation_of(*event.member));
    }
    for (const auto& peer : effects.silenced) {
      process.silenced.insert(incarnation_of(*peer));
    }
    process.serves = effects.serves.value_or(process.serves);
    if (process.settings.keep_majority && checks_enabled && (effects.serves || !effects.silenced.empty()) &&
        !effects.ended()) {
      check_serving();
    }
  }

  /// If two members both serve (see `process::serves`), neither may have reported the other in `ready::silenced`.
  void check_serving() {
    const auto is_serving = [](const process& process) {
      return process.participant && !process.paused && !process.just_resumed && process.serves;
    };
    for (const auto& [name, observer] : processes_) {
      for (const auto& [other_name, other] : processes_) {
        if (is_serving(observer) && is_serving(other)) {
          EXPECT_FALSE(observer.silenced.contains({other.settings.name, other.last_incarnation}))
              << other_name << " serves, and " << name << " has silenced it, at "
              << std::chrono::duration_cast<milliseconds>(now_.time_since_epoch()).count() << " ms";
        }
      }
    }
  }

  void handle_end(process& process, const ready& effects) {
    options settings = process.settings;
    settings.incarnation = incarnation{0};
    settings.former_size = process.participant->status().size_to_remember;
    stop(process);
    process.left = effects.left;
    if (effects.must_leave) process.must_leave = effects.must_leave;
    if (effects.replaced) process.replaced = effects.replaced;
    if (effects.rejoin) {
      ++process.rejoins;
      if (auto_rejoin) {
        settings.seeds = effects.rejoin->seeds;
        settings.invited_by = effects.rejoin->invited_by;
        settings.has_just_started = false;
        start(settings, effects.rejoin->above, process.name);
      }
    }
    if (effects.must_leave && auto_rejoin) {
      settings.has_just_started = false;
      start(settings, incarnation{0}, process.name);
    }
  }

  void transmit(process& from, const outgoing& message) {
    const std::string to_address = message.destination();
    const auto route = routes_.find({from.name, to_address});
    if (route != routes_.end() && route->second.empty()) {
      return schedule_for(random_delay(), from, [this, to_address](process& to) {
        to.participant->handle_connection_refused(to_address, now_);
      });
    }
    const auto found = by_address_.find(looped_back_.contains(to_address) ? from.settings.address : to_address);
    if (found == by_address_.end()) {
      // No process listens at the address. If a process has died there, its host refuses the connection. Otherwise the
      // message is silently lost.
      const auto owner = std::ranges::find_if(
          processes_, [&](const auto& entry) { return entry.second.settings.address == to_address; });
      if (owner != processes_.end() && !is_cut(from.name, owner->first) && !is_cut(owner->first, from.name)) {
        if (last_connections_.contains({from.name, to_address})) {
          schedule_for(random_delay(), from, [this, to_address](process& to) {
            if (last_connections_.erase({to.name, to_address}) != 0) {
              to.participant->handle_connection_lost(to_address, now_);  // the message is lost with the connection
            }
          });
          return;
        }
        schedule_for(random_delay(), from,
                     [this, to_address](process& to) { to.participant->handle_connection_refused(to_address, now_); });
      }
      return;
    }
    process& to = processes_.at(route != routes_.end() ? route->second : found->second);
    const int copies = random_.below(100) < link_faults.duplicated_percent ? 2 : 1;
    for (int i = 0; i < copies; ++i) {
      if (is_cut(from.name, to.name) || random_.below(100) < link_faults.lost_percent) continue;
      schedule_for(random_delay(), to,
                   [this, content = message.content, sender = from.settings.name](process& receiver) {
                     receiver.participant->handle_message(content, sender, now_);
                   });
    }
  }

  void check_event(process& process, const event& event) {
    const auto key = std::pair{event.member->name, event.member->incarnation};
    const auto previous = process.history.find(key);
    // After a split longer than `removed_horizon`, a removed member may reappear.
    const bool is_new =
        previous == process.history.end() ||
        (is_terminal(previous->second.kind) && now_ - previous->second.when >= process.settings.removed_horizon);
    const auto follows = [&](std::initializer_list<event_kind> allowed) {
      return !is_new && std::ranges::find(allowed, previous->second.kind) != allowed.end();
    };
    bool is_allowed = false;
    switch (event.kind) {
      case event_kind::up: is_allowed = is_new; break;
      case event_kind::unreachable: is_allowed = follows({event_kind::up, event_kind::reachable}); break;
      case event_kind::reachable: is_allowed = follows({event_kind::unreachable}); break;
      case event_kind::left:
      case event_kind::removed:
        is_allowed = follows({event_kind::up, event_kind::reachable, event_kind::unreachable});
        break;
    }
    EXPECT_TRUE(is_allowed) << process.name << " sees " << event.member->name << " " << to_string(event.kind)
                            << (is_new ? "" : fmt::format(" after {}", to_string(previous->second.kind)));
    process.history[key] = {event.kind, now_};
  }

  static bool is_terminal(event_kind kind) { return kind == event_kind::left || kind == event_kind::removed; }

  /// The process's member list must match the events that it has reported, and names and addresses must be unique.
  void check_members(process& process) {
    std::set<std::string> addresses;
    std::map<std::pair<std::string, incarnation>, bool> listed;  // true if reachable
    const auto list = process.participant->members();
    for (const auto& entry : list->members) {
      EXPECT_TRUE(addresses.insert(entry.member->address).second) << process.name << ": " << entry.member->address;
      if (!(*entry.member == *process.participant->self())) {
        listed[{entry.member->name, entry.member->incarnation}] = entry.state == member_state::up;
      }
    }
    std::map<std::pair<std::string, incarnation>, bool> reported;
    for (const auto& [key, latest] : process.history) {
      if (!is_terminal(latest.kind)) reported[key] = latest.kind != event_kind::unreachable;
    }
    EXPECT_EQ(listed, reported) << process.name;
  }

  prng random_;
  instant now_{seconds{1000}};
  std::map<std::string, process> processes_;
  std::map<std::string, std::string> by_address_;
  std::set<std::pair<std::string, std::string>> cuts_;
  std::set<std::string> looped_back_;
  std::map<std::pair<std::string, std::string>, std::string> routes_;  ///< by sender and address; see `reroute`
  /// After `crash_slowly`: the pairs (peer's name, address of the dead process) for which one more connect succeeds.
  std::set<std::pair<std::string, std::string>> last_connections_;
  std::priority_queue<scheduled_action, std::vector<scheduled_action>, std::greater<>> queue_;
  std::uint64_t order_{0};
};

/// "n00", "n01", …
inline std::vector<std::string> names(std::size_t count) {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < count; ++i) {
    out.push_back(fmt::format("n{:02}", i));
  }
  return out;
}

}  // namespace muster::membership::testing
