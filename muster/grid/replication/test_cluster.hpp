#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/protocol/framing.hpp"
#include "muster/grid/replication/protocol/message_codec.hpp"
#include "muster/grid/replication/replica.hpp"
#include "muster/grid/replication/test_machine.hpp"

namespace muster::grid::replication::testing {

/// Several replicas, under virtual time, on a simulated network with configurable faults. Messages are encoded, framed
/// and decoded as in production. The same seed and the same calls give the same run.
class cluster {
 public:
  struct node {
    std::string name;
    memory_store disk;
    // The state of the running process:
    std::string replica_name;
    std::optional<peer_id> process;
    std::unique_ptr<prng> random;
    std::unique_ptr<key_value_machine> machine;
    std::unique_ptr<replication::replica> replica;
    bool paused{false};
    std::vector<std::function<void()>> deferred_inputs;  // inputs that arrived while the process was paused
    std::optional<commit> storing;                       // the commit in progress
    instant commit_ends_at{};
    replica_set replicas;
    // Collected from all processes that have run on this node:
    std::vector<event> events;
    std::map<std::uint64_t, result<serial>> answers;
    std::vector<save_tail> tails;  // requests to save changes that the master lacks
  };

  struct fault_options {
    std::uint64_t lost_percent{0};
    std::uint64_t duplicated_percent{0};
    duration delay_max{std::chrono::milliseconds{1}};  ///< delays are random up to this, so messages may be reordered
    duration commit_time_max{0};                       ///< 0: commits to disk take no time
  };

  fault_options faults;

  explicit cluster(std::uint64_t seed = 1) : random_{seed} {}

  [[nodiscard]] instant now() const noexcept { return now_; }
  [[nodiscard]] node& at(const std::string& name) { return nodes_.at(name); }
  [[nodiscard]] std::map<std::string, node>& nodes() noexcept { return nodes_; }

  [[nodiscard]] static options defaults(std::string name, role own_role) {
    options out;
    out.name = std::move(name);
    out.role = own_role;
    out.report = text("at-" + out.name);
    return out;
  }

  /// Starts a replica on the node `options.name`, which is created if necessary. An existing node keeps its disk, but
  /// its running replica is killed. Returns false if the replica cannot be created.
  bool start(options options) {
    const auto name = options.name;
    return start_on(name, std::move(options));
  }

  /// Likewise on any node, so that two replicas can have one name.
  bool start_on(const std::string& node_name, options options) {
    node& target = nodes_[node_name];
    target.name = node_name;
    target.replica_name = options.name;
    crash(target.name);
    target.machine = std::make_unique<key_value_machine>();
    stored_state stored;
    struct visitor final : load_visitor {
      stored_state& state;
      key_value_machine& machine;
      visitor(stored_state& destination, key_value_machine& row_loader) : state{destination}, machine{row_loader} {}
      result<void> meta(byte_view content) override {
        state.meta = bytes{content.begin(), content.end()};
        return {};
      }
      result<void> row(std::uint8_t, std::uint64_t key, byte_view value) override {
        return machine.load_row(key, value);
      }
      result<void> log(serial number, byte_view change) override {
        state.log.push_back({number, shared_bytes{change}});
        return {};
      }
    } loader{stored, *target.machine};
    if (!target.disk.load(loader)) return false;
    stored.digest = target.disk.digest();
    target.random = std::make_unique<prng>(random_());
    auto created = replica::make(std::move(options), std::move(stored), *target.machine, *target.random, now_);
    if (!created) return false;
    target.replica = *std::move(created);
    target.process = peer_id{++last_process_};
    names_by_process_[*target.process] = target.name;
    perform_effects(target);
    return true;
  }

  /// Like kill -9. A commit that was in progress may or may not have reached the disk. With `connections_break`, the
  /// other replicas notice the crash immediately.
  void crash(const std::string& name, bool connections_break = true) {
    node& target = nodes_.at(name);
    if (!target.replica) return;
    if (target.storing && random_.chance(1, 2)) (void)target.disk.commit(*std::move(target.storing));
    target.storing.reset();
    target.replica.reset();
    const peer_id dead_process = *std::exchange(target.process, std::nullopt);
    names_by_process_.erase(dead_process);
    target.paused = false;
    target.deferred_inputs.clear();
    if (connections_break) {
      for (auto& [other, peer] : nodes_) {
        deliver(peer, [this, dead_process, &peer = peer] { peer.replica->handle_peer_gone(dead_process, now_); });
      }
    }
  }

  void stop(const std::string& name) {
    node& target = nodes_.at(name);
    target.replica->handle_stop(now_);
    perform_effects(target);
    crash(name);
  }

  /// Like SIGSTOP and SIGCONT.
  void pause(const std::string& name) { nodes_.at(name).paused = true; }
  void resume(const std::string& name) {
    node& target = nodes_.at(name);
    target.paused = false;
    for (auto& input : std::exchange(target.deferred_inputs, {})) {
      input();
      perform_effects(target);
    }
  }

  /// Drops all messages between `a` and `b`, in both directions.
  void cut(const std::string& a, const std::string& b) { cuts_.insert(std::minmax(a, b)); }
  void heal(const std::string& a, const std::string& b) { cuts_.erase(std::minmax(a, b)); }
  void heal_all() { cuts_.clear(); }

  /// Returns the ticket number to pass to `answer`.
  std::uint64_t propose(const std::string& name, const std::string& change) {
    const std::uint64_t number = ++last_ticket_;
    node& target = nodes_.at(name);
    deliver(target,
            [this, &target, number, change] { target.replica->handle_proposal(ticket{number}, text(change), now_); });
    return number;
  }
  /// Passes several proposals to the replica before its effects are polled, so that it can commit them in one batch.
  std::vector<std::uint64_t> propose_together(const std::string& name, const std::vector<std::string>& changes) {
    std::vector<std::uint64_t> numbers;
    node& target = nodes_.at(name);
    for (const auto& change : changes) {
      numbers.push_back(++last_ticket_);
      target.replica->handle_proposal(ticket{numbers.back()}, text(change), now_);
    }
    perform_effects(target);
    return numbers;
  }
  std::uint64_t promote(const std::string& name, const std::string& successor) {
    const std::uint64_t number = ++last_ticket_;
    node& target = nodes_.at(name);
    deliver(target, [=, this, &target] {
      target.replica->handle_command(ticket{number}, operator_commands::promote{successor}, now_);
    });
    return number;
  }
  std::uint64_t bootstrap(const std::string& name, bool force = false) {
    const std::uint64_t number = ++last_ticket_;
    node& target = nodes_.at(name);
    deliver(target, [=, this, &target] {
      target.replica->handle_command(ticket{number}, operator_commands::bootstrap{force}, now_);
    });
    return number;
  }
  /// Like `propose`, but changes nothing. The answer comes once every earlier proposal is refused or has reached all
  /// active slaves.
  std::uint64_t barrier(const std::string& name) {
    const std::uint64_t number = ++last_ticket_;
    node& target = nodes_.at(name);
    deliver(target, [this, &target, number] { target.replica->handle_barrier(ticket{number}, now_); });
    return number;
  }
  [[nodiscard]] const result<serial>* answer(const std::string& name, std::uint64_t number) {
    const auto& answers = nodes_.at(name).answers;
    const auto found = answers.find(number);
    return found == answers.end() ? nullptr : &found->second;
  }

  /// Passes a message to a replica as if it came from `from`.
  void inject(const std::string& to, peer_id from, const replication::message& message) {
    node& target = nodes_.at(to);
    deliver(target, [this, &target, from, message] { target.replica->handle_message(from, message, now_); });
  }
  /// The messages to peer ids that belong to no running replica, such as an id that a test has passed to `inject`.
  std::vector<outgoing> sent_to_unknown_peers;

  void run(duration length) {
    run_until([] { return false; }, length);
  }

  /// Returns true as soon as `condition` holds, or false after `timeout` of virtual time.
  bool run_until(const std::function<bool()>& condition, duration timeout) {
    const instant end = now_ + timeout;
    while (!condition()) {
      const instant due = next_due();
      if (due > end) {
        now_ = end;
        return condition();
      }
      now_ = std::max(now_, due);
      run_due();
    }
    return true;
  }

  [[nodiscard]] bool is(const std::string& name, phase expected) {
    return nodes_.at(name).replica && nodes_.at(name).replica->basic_status().phase == expected;
  }
  [[nodiscard]] bool reported(const std::string& name, event_kind kind) {
    return std::ranges::any_of(nodes_.at(name).events, [&](const event& event) { return event.kind == kind; });
  }
  [[nodiscard]] std::string last_event_message(const std::string& name, event_kind kind) {
    std::string out;
    for (const auto& event : nodes_.at(name).events) {
      out = event.kind == kind ? event.message : out;
    }
    return out;
  }

  /// Called for each message that a replica sends to another.
  std::function<void(const std::string& from, const std::string& to, const message&)> on_send;
  /// Called each time that a batch of a replica's effects has been performed.
  std::function<void(node&)> after_effects;
  std::function<void(node&, const completion&)> on_answer;
  /// Executes a node's call to the arbiter, a millisecond after it began. If it is not set, calls get no answer.
  std::function<result<arbiter::record>(const std::string& caller, const arbiter::request&)> serve_arbiter;

 private:
  struct packet {
    instant due;
    std::uint64_t sequence;
    peer_id from;
    peer_id to;
    bytes frame;
  };

  void deliver(node& target, std::function<void()> input) {
    if (!target.replica) return;
    if (target.paused) {
      target.deferred_inputs.push_back(std::move(input));
      return;
    }
    input();
    perform_effects(target);
  }

  void perform_effects(node& target) {
    if (target.paused || !target.replica) return;
    for (ready effects = target.replica->poll_ready(now_); !effects.empty();
         effects = target.replica->poll_ready(now_)) {
      for (auto& message : effects.messages) {
        send(target, message);
      }
      for (auto& reply : effects.completions) {
        if (on_answer) on_answer(target, reply);
        target.answers.insert_or_assign(reply.id.value(), std::move(reply.outcome));
      }
      for (auto& event : effects.events) {
        target.events.push_back(std::move(event));
      }
      if (effects.replicas) target.replicas = *effects.replicas;
      if (effects.search) ask_all(target, *effects.search);
      if (effects.arbiter_call && serve_arbiter) call_arbiter(target, *effects.arbiter_call);
      if (effects.tail) {
        target.tails.push_back(*effects.tail);
        target.replica->handle_tail_saved("/tmp/" + effects.tail->suggested_name, now_);
      }
      if (effects.persist) {
        if (faults.commit_time_max == duration{0}) {
          store(target, *std::move(effects.persist));
        } else {
          target.storing = std::move(effects.persist);
          target.commit_ends_at = now_ + duration{static_cast<duration::rep>(random_.below(
                                             static_cast<std::uint64_t>(faults.commit_time_max.count())))};
        }
      }
      if (after_effects) after_effects(target);
    }
  }

  void call_arbiter(node& target, const arbiter::request& request) {
    timers_.emplace_back(now_ + std::chrono::milliseconds{1}, [this, &target, request, process = target.process] {
      const auto reply = serve_arbiter(target.name, request);
      if (target.process != process) return;
      deliver(target, [this, &target, reply] { target.replica->handle_arbiter_answer(reply, now_); });
    });
  }

  void store(node& target, commit step) {
    const auto outcome = target.disk.commit(std::move(step));
    target.replica->handle_committed(outcome, target.disk.digest(), now_);
  }

  void ask_all(node& target, const search_request& ask) {
    bool all_reachable = true;
    for (auto& [name, other] : nodes_) {
      if (other.process && name != target.name) {
        send(target, {*other.process, handshake_version, ask.question});
        all_reachable = all_reachable && !other.paused;
      }
    }
    if (faults.lost_percent == 0 && cuts_.empty() && all_reachable) {
      // In production, the transport tells the replica when all other replicas have answered. Imitate that with a
      // timer: all answers arrive within twice the maximum delay.
      timers_.emplace_back(
          now_ + 2 * faults.delay_max + std::chrono::microseconds{1}, [this, &target, round = ask.question.round] {
            deliver(target,
                    [this, &target, round] { target.replica->handle_search(round, search_events::complete{}, now_); });
          });
    }
  }

  void send(node& from, const outgoing& message) {
    const auto to = names_by_process_.find(message.to);
    if (to == names_by_process_.end()) {
      sent_to_unknown_peers.push_back(message);
      return;
    }
    if (on_send) on_send(from.name, to->second, message.content);
    if (cuts_.contains(std::minmax(from.name, to->second))) return;
    for (bytes& frame : to_frames(encode(message.content, message.version), ++last_sequence_,
                                  /*payload_bytes_max=*/4096)) {
      const std::uint64_t copies = random_.chance(faults.lost_percent, 100)         ? 0
                                   : random_.chance(faults.duplicated_percent, 100) ? 2
                                                                                    : 1;
      for (std::uint64_t i = 0; i < copies; ++i) {
        const auto delay = duration{
            static_cast<duration::rep>(1 + random_.below(static_cast<std::uint64_t>(faults.delay_max.count())))};
        in_flight_.push_back({now_ + delay, ++last_sequence_, *from.process, message.to, frame});
      }
    }
  }

  [[nodiscard]] instant next_due() {
    instant out = instant_never;
    for (const auto& message : in_flight_) {
      out = std::min(out, message.due);
    }
    for (const auto& [due, call] : timers_) {
      out = std::min(out, due);
    }
    for (auto& [name, target] : nodes_) {
      if (target.replica && !target.paused) {
        out = std::min({out, target.replica->next_deadline(), target.storing ? target.commit_ends_at : instant_never});
      }
    }
    return out;
  }

  /// Handles the packets, timers, commits and ticks that are due, in a fixed order.
  void run_due() {
    std::vector<packet> due;
    std::ranges::copy_if(in_flight_, std::back_inserter(due), [&](const packet& entry) { return entry.due <= now_; });
    std::erase_if(in_flight_, [&](const packet& entry) { return entry.due <= now_; });
    std::ranges::sort(due, {}, [](const packet& entry) { return std::pair{entry.due, entry.sequence}; });
    for (auto& message : due) {
      receive(message);
    }
    auto timers = std::exchange(timers_, {});
    for (auto& [due_time, call] : timers) {
      if (due_time <= now_) {
        call();
      } else {
        timers_.emplace_back(due_time, std::move(call));
      }
    }
    for (auto& [name, target] : nodes_) {
      if (!target.replica || target.paused) continue;
      if (target.storing && target.commit_ends_at <= now_) {
        store(target, *std::exchange(target.storing, std::nullopt));
        perform_effects(target);
      }
      if (target.replica && target.replica->next_deadline() <= now_) {
        target.replica->handle_tick(now_);
        perform_effects(target);
      }
    }
  }

  void receive(const packet& incoming) {
    const auto to = names_by_process_.find(incoming.to);
    if (to == names_by_process_.end()) return;
    node& target = nodes_.at(to->second);
    auto encoded = assemblies_[{incoming.from, incoming.to}].add(incoming.frame);
    if (!encoded || !*encoded) return;
    auto decoded = decode(**encoded);
    if (!decoded) return;
    deliver(target, [this, &target, from = incoming.from, message = *std::move(decoded)] {
      target.replica->handle_message(from, message, now_);
      // In `options::locators`, a replica's name stands for its address.
      if (const auto* answer = std::get_if<description>(&message)) {
        target.replica->handle_search(answer->round, contact{.peer = answer->from.name}, now_);
      }
    });
  }

  prng random_;
  instant now_{std::chrono::seconds{1}};
  std::map<std::string, node> nodes_;
  std::map<peer_id, std::string> names_by_process_;
  std::map<std::pair<peer_id, peer_id>, frame_assembly> assemblies_;
  std::set<std::pair<std::string, std::string>> cuts_;
  std::vector<packet> in_flight_;
  std::vector<std::pair<instant, std::function<void()>>> timers_;
  std::uint64_t last_process_{0};
  std::uint64_t last_sequence_{0};  // gives `to_frames` unique message numbers, and orders packets due together
  std::uint64_t last_ticket_{0};
};

}  // namespace muster::grid::replication::testing
