#include "sim/agents/run.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include "muster/grid/catalog/service_codec.hpp"
#include "muster/grid/services/agents/agent.hpp"
#include "muster/grid/services/agents/agent_sessions.hpp"
#include "muster/grid/services/view_builder.hpp"
#include "sim/agents/checker.hpp"
#include "sim/agents/sessions.hpp"
#include "sim/faults.hpp"
#include "sim/trace.hpp"

namespace muster::sim::agents {
namespace {

namespace core = grid::services::agents;
using std::chrono::milliseconds;
using std::chrono::seconds;

/// All agents use the same ids. The programs with an even number have a TTL, and the others are probed.
constexpr std::size_t programs_per_agent = 4;

std::string id_of(std::size_t program) { return "i" + std::to_string(program); }

grid::catalog::registration record_of(const std::string& name, const std::string& id, std::uint16_t version,
                                      bool has_ttl) {
  grid::catalog::registration out{{.name = name, .port = version, .id = id}};
  grid::catalog::check_definition check{.id = id, .interval_ms = 3000};
  if (!has_ttl) {
    check = {.id = id, .kind = grid::catalog::check_kind::tcp, .interval_ms = 1000, .target = "localhost:80"};
  }
  out.checks.push_back({std::move(check)});
  return out;
}

class simulation {
 public:
  simulation(std::uint64_t seed, const seed_options& options)
      : defect_{static_cast<sabotage>(options.defect)},
        faults_end_{seconds{options.is_long ? 900 : 150}},
        random_{seed},
        log_{options.trace},
        is_gentle_{seed % 3 == 0},
        has_bad_disks_{!is_gentle_ && random_.chance(2, 3)},
        fault_kinds_{1 + random_.below(31)},
        settings_{
            .accepts_agents = true, .agent_remove_after = seconds{5 + random_.below(30)}, .pauses_removal = false},
        session_timeout_{seconds{10 + random_.below(21)}},
        agents_(2 + random_.below(4)),
        replicas_(1 + random_.below(3)),
        has_servers_{is_gentle_ && seed % 2 == 0 && agents_.size() >= 3},
        network_{
            clock_,
            random_,
            {agents_.size(), replicas_.size()},
            session_timeout_,
            [this](side where, std::size_t index, const session_event& happened) { receive(where, index, happened); }},
        checker_{{agents_.size(), replicas_.size(), settings_.agent_remove_after, is_gentle_}, clock_, network_} {
    if (has_servers_) network_.make_servers();
    outcome_.seed = seed;
    outcome_.scenario = fmt::format("{} agents, {} {}{}", agents_.size(), replicas_.size(),
                                    has_servers_ ? "servers" : "replicas", is_gentle_ ? ", gentle" : "");
  }

  run_outcome run() {
    for (std::size_t i = 0; i < replicas_.size(); ++i) start_replica(i);
    for (std::size_t i = 0; i < agents_.size(); ++i) {
      auto record = record_of(std::string{steady}, std::string{steady}, /*version=*/1, /*has_ttl=*/true);
      record.checks.front().last.status = grid::catalog::health::passing;
      record.caller = "caller";
      agents_[i].disk.emplace(steady, std::move(record));
      start_agent(i);
      act(i);
      renew(i);
    }
    clock_.after(seconds{10}, [this] { inject_fault(); });
    // The longest fault ends, and then the agents that stay down are removed.
    const auto end = faults_end_ + seconds{60} + session_timeout_ + settings_.agent_remove_after;
    std::size_t judged = 0;
    while (checker_.violation().empty() && clock_.now() < end) {
      const auto next_check = clock_.now() + milliseconds{700};
      while (checker_.violation().empty() && clock_.run_one_until(next_check)) {
      }
      judged = checker_.check_progress();
    }
    const auto living = std::ranges::count_if(agents_, [](const machine& one) { return one.core != nullptr; });
    checker_.require(judged == static_cast<std::size_t>(living) * agents_.size(), 0, "the grid has not come to rest");
    finish_outcome(outcome_, checker_.violation(), clock_, log_);
    return outcome_;
  }

 private:
  struct process {
    std::uint64_t life{0};  ///< changes when the process ends, which cancels what it has scheduled
    instant wake_at{instant_never};
  };
  struct machine : process {
    std::unique_ptr<core::agent> core;
    std::size_t inputs{0};  ///< in this turn
    std::map<std::string, grid::catalog::registration> disk;
    std::vector<core::stored_change> being_written;
    std::optional<core::stored_snapshot> agent_snapshot;
    bool has_rebooted{false};  ///< since the last write
    std::array<bool, programs_per_agent> has_failed{};
  };
  struct replica : process {
    std::optional<core::agent_sessions> agent_sessions;
    std::optional<grid::services::view_builder> view;
    bool knows_services{false};
    instant old_sessions_end{};
  };

  [[nodiscard]] bool has_faults() const { return clock_.now() < faults_end_; }
  [[nodiscard]] std::int64_t wall_clock_ms() const {
    return 1 + std::chrono::duration_cast<milliseconds>(clock_.now().time_since_epoch()).count();
  }

  template <typename Action>
  void while_alive(process& owner, duration delay, Action action) {
    clock_.after(delay, [&owner, life = owner.life, action = std::move(action)] {
      if (owner.life == life) action();
    });
  }

  void wake(side where, std::size_t index, instant due) {
    auto& owner = where == at_agent ? static_cast<process&>(agents_[index]) : replicas_[index];
    if (due >= owner.wake_at) return;
    owner.wake_at = due;
    while_alive(owner, due - clock_.now(), [this, &owner, where, index, due] {
      if (owner.wake_at != due) return;
      owner.wake_at = instant_never;
      where == at_agent ? turn_agent(index) : turn_replica(index);
    });
  }

  /// The turn ends a little later, so it may have several inputs.
  core::agent& input_for(std::size_t index) {
    ++agents_[index].inputs;
    wake(at_agent, index, clock_.now() + milliseconds{random_.below(3)});
    return *agents_[index].core;
  }

  [[nodiscard]] session_event sabotaged(session_event happened) const {
    if (defect_ < sabotage::drops_versions || happened.what != session_event::kind::data) return happened;
    auto message = core::decode_to_agent(happened.content).value();
    auto* given = std::get_if<core::machine_status>(&message);
    auto* update = std::get_if<core::stamped_update>(&message);
    auto* present = std::get_if<core::live_agents_digest>(&message);
    if (defect_ == sabotage::hides_cut && present != nullptr) present->is_partitioned = false;
    if (defect_ == sabotage::drops_versions && given != nullptr) given->stamp.version = {};
    if (defect_ == sabotage::drops_versions && update != nullptr) {
      for (auto& stamp : update->stamps) stamp.version = {};
    }
    happened.content = encode(message);
    return happened;
  }

  void receive(side where, std::size_t index, const session_event& happened) {
    constexpr std::array kinds{"opened", "data", "silent", "responsive", "outdated", "believed", "closed"};
    log_.line(clock_.now(), name_of(where, index), "<- {} {} {}", happened.peer,
              kinds.at(static_cast<std::size_t>(happened.what)), happened.content.size());
    if (where == at_agent) return input_for(index).handle_session(sabotaged(happened), clock_.now());
    if (defect_ == sabotage::hides_silence && happened.what == session_event::kind::silent) return;
    replicas_[index].agent_sessions->handle_session(happened, clock_.now());
    wake(at_replica, index, clock_.now() + milliseconds{random_.below(3)});
  }

  // --- Agents ---

  void start_agent(std::size_t index) {
    auto& self = agents_[index];
    const auto name = name_of(at_agent, index);
    log_.line(clock_.now(), name, "** starts");
    core::stored_services found{.is_from_earlier_boot = self.has_rebooted};
    for (const auto& [id, record] : self.disk) found.records.push_back(record);
    const grid::catalog::host host{
        .name = name, .address = fmt::format("10.0.0.{}", index + 1), .role = grid::catalog::host_role::agent};
    self.core = std::make_unique<core::agent>(core::agent::options{host, settings_, random_(), random_.chance(1, 2)},
                                              found, wall_clock_ms(), clock_.now());
    const bool remembers = self.agent_snapshot.has_value();
    if (remembers) self.core->restore(*std::exchange(self.agent_snapshot, std::nullopt), wall_clock_ms(), clock_.now());
    network_.start(at_agent, index);
    auto effects = self.core->poll_ready(wall_clock_ms(), clock_.now());
    checker_.on_started(index, effects.agent_snapshot, remembers);
    perform(index, std::move(effects));
    want(index, std::string{steady});
  }

  void turn_agent(std::size_t index) { perform(index, agents_[index].core->poll_ready(wall_clock_ms(), clock_.now())); }

  void perform(std::size_t index, core::agent::ready effects) {
    auto& self = agents_[index];
    for (const auto& [links, content] : effects.messages) {
      if (defect_ == sabotage::drops_reports && !effects.to_store.empty() && random_.chance(1, 10)) continue;
      for (const auto link : links) network_.send(at_agent, link, content);
    }
    if (!effects.to_store.empty()) begin_write(index, std::move(effects.to_store));
    for (const auto& probe : effects.probes) {
      while_alive(self, milliseconds{random_.below(300)}, [this, index, probe] {
        const bool has_failed = agents_[index].has_failed.at(std::stoul(probe.check.id.substr(1)));
        input_for(index).handle_probe(
            probe, {has_failed ? grid::catalog::health::critical : grid::catalog::health::passing}, clock_.now());
      });
    }
    for (const auto& [caller, answer] : effects.answers) {
      log_.line(clock_.now(), name_of(at_agent, index), "{} #{}", answer ? "grants" : "refuses", caller.value());
      ++outcome_.work_done;
      if (defect_ == sabotage::drops_answers && answer && random_.chance(1, 100)) continue;
      checker_.on_answer(index, caller.value(), answer.has_value());
    }
    for (const auto& entry : effects.events) checker_.require(entry.name != "agent_refused", index, "it is refused");
    checker_.on_turn(index, effects.agent_snapshot, std::exchange(self.inputs, 0));
    checker_.require(self.core->next_deadline() > clock_.now(), index, "its deadline has passed, so it would spin");
    wake(at_agent, index, self.core->next_deadline());
  }

  void begin_write(std::size_t index, std::vector<core::stored_change> changes) {
    auto& self = agents_[index];
    checker_.require(self.being_written.empty(), index, "it writes twice at once");
    self.being_written = std::move(changes);
    const bool is_bad = has_bad_disks_ && has_faults();
    while_alive(self, milliseconds{random_.below(is_bad && random_.chance(1, 3) ? 3000 : 10)}, [this, index, is_bad] {
      const bool refuses = is_bad && random_.chance(1, 5);
      log_.line(clock_.now(), name_of(at_agent, index), "disk {}", refuses ? "refuses" : "stores");
      end_write(agents_[index],
                /*is_stored=*/!refuses && (defect_ != sabotage::forgets_writes || random_.chance(1, 2)));
      input_for(index).handle_stored(refuses ? fail(errc::unavailable, "the disk is full") : result<void>{},
                                     clock_.now());
    });
  }

  static void end_write(machine& self, bool is_stored) {
    for (const auto& [id, value] : std::exchange(self.being_written, {})) {
      if (!is_stored) return;
      self.has_rebooted = false;
      self.disk.erase(id);
      if (value) self.disk.emplace(id, grid::catalog::decode_registration(*value).value());
    }
  }

  // --- Programs ---

  void act(std::size_t index) {
    if (!has_faults()) return;
    clock_.after(milliseconds{random_.below(random_.chance(1, 3) ? 3 : 4000)}, [this, index] { act(index); });
    auto& self = agents_[index];
    if (!self.core) return;
    const auto program = random_.below(programs_per_agent);
    const auto id = id_of(program);
    const auto name = "s" + std::to_string(random_.below(3));
    const auto version = ++last_version_;
    const auto roll = random_.below(10);
    if (roll < 3) {
      edit(index, id, version, grid::catalog::register_instance{record_of(name, id, version, program % 2 == 0)});
    } else if (roll < 5) {
      edit(index, id, 0, grid::catalog::deregister_instance{id});
    } else if (roll < 7) {
      self.has_failed.at(program) = !self.has_failed.at(program);
      log_.line(clock_.now(), name_of(at_agent, index), "** {} {}", id,
                self.has_failed.at(program) ? "fails" : "recovers");
      checker_.on_program(index, id, !self.has_failed.at(program));
    } else if (roll < 8) {
      want(index, random_.chance(1, 10) ? std::string{core::everything} : name);
    } else if (checker::has_node_checks(index)) {
      // It passes at first, and no program renews it.
      const grid::catalog::service_check check{{.id = "node", .notes = std::to_string(version), .interval_ms = 5000},
                                               {grid::catalog::health::passing}};
      roll == 8 ? edit(index, "node", version, grid::catalog::put_check{"", check})
                : edit(index, "node", 0, grid::catalog::remove_check{"node"});
    }
  }

  void renew(std::size_t index) {
    clock_.after(seconds{1}, [this, index] { renew(index); });
    if (!agents_[index].core) return;
    report(index, std::string{steady}, grid::catalog::health::passing);
    for (std::size_t program = 0; program < programs_per_agent; program += 2) {
      // The first program reports its failure, and the other falls silent.
      const bool has_failed = agents_[index].has_failed.at(program);
      if (!has_failed || program == 0) {
        report(index, id_of(program), has_failed ? grid::catalog::health::critical : grid::catalog::health::passing);
      }
    }
  }

  void edit(std::size_t index, const std::string& key, std::uint16_t version, grid::catalog::service_edit wanted) {
    checker_.on_edit(index, ++last_ticket_, key, version);
    log_.line(clock_.now(), name_of(at_agent, index), "#{} sets {} to version {}", last_ticket_, key, version);
    input_for(index).handle_edit(core::ticket{last_ticket_}, std::move(wanted), wall_clock_ms(), clock_.now());
  }

  void report(std::size_t index, const std::string& id, grid::catalog::health status) {
    checker_.on_report(index, ++last_ticket_, id, status);
    log_.line(clock_.now(), name_of(at_agent, index), "#{} reports {} as {}", last_ticket_, id, to_string(status));
    input_for(index).handle_edit(core::ticket{last_ticket_}, grid::catalog::report_check{id, status}, wall_clock_ms(),
                                 clock_.now());
  }

  void want(std::size_t index, const std::string& topic) {
    log_.line(clock_.now(), name_of(at_agent, index), "wants '{}'", topic);
    checker_.on_want(index, topic);
    input_for(index).handle_want(topic, clock_.now());
  }

  // --- Replicas ---

  void start_replica(std::size_t index) {
    auto& self = replicas_[index];
    log_.line(clock_.now(), name_of(at_replica, index), "** starts");
    self.agent_sessions.emplace(settings_, has_servers_ ? name_of(at_agent, index) : "")
        .handle_serving(/*is_new_grid=*/false, clock_.now(), self.old_sessions_end, /*expected=*/{});
    self.view.emplace(wall_clock_ms(), settings_);
    network_.start(at_replica, index);
    turn_replica(index);
  }

  void turn_replica(std::size_t index) {
    auto& self = replicas_[index];
    self.agent_sessions->handle_tick(clock_.now());
    self.view->update({.agents = self.agent_sessions->reports().current()}, wall_clock_ms());
    if (!self.agent_sessions->reports().awaits_agents() && !std::exchange(self.knows_services, true)) {
      checker_.on_serving(index, true);
    }
    const auto effects =
        self.agent_sessions->poll_ready(self.view->current(), self.knows_services,
                                        {.knows_master = index == 0 || replicas_[0].agent_sessions}, clock_.now());
    for (const auto& [links, content] : effects.messages) {
      for (const auto link : links) network_.send(at_replica, link, content);
    }
    for (const auto& entry : effects.events) {
      log_.line(clock_.now(), name_of(at_replica, index), "!! {} {}", entry.name, entry.fields.front().value);
    }
    wake(at_replica, index, self.agent_sessions->next_deadline());
  }

  // --- Faults ---

  void inject_fault() {
    if (!has_faults()) return;
    const auto agent = random_.below(agents_.size());
    const auto target = random_.below(replicas_.size());
    const auto length = fault_length(random_, seconds{random_.chance(1, 2) ? 4 : 45});
    const auto kind = random_.below(is_gentle_ ? (has_servers_ ? 4 : 3) : 5);
    // A machine that loses its power sends no end of its sessions, and voids the results of its checks.
    const bool has_machine = random_.chance(2, 3);
    // After a reboot, a replica waits until the agents' old sessions have timed out.
    const auto recovery = seconds{has_servers_ ? 16 : 8} + (kind == 1 && !has_machine ? session_timeout_ : duration{});
    const auto pause =
        is_gentle_ ? (kind == 0 ? seconds{4} : length) + recovery : until_next_fault(random_, seconds{6});
    clock_.after(pause, [this] { inject_fault(); });
    if (!is_gentle_ && (fault_kinds_ >> kind & 1U) == 0) return;
    const bool keeps_grace = is_gentle_ && defect_ != sabotage::outlasts_grace;
    switch (kind) {
      case 0:
        // The agent needs up to a second of its grace to reconnect.
        return stop_agent(agent, keeps_grace ? length % milliseconds{3900} : length, is_gentle_ || has_machine);
      case 1: return stop_replica(target, length, has_machine);
      case 2:
        for (std::size_t i = 0; i < agents_.size(); ++i) cut(i, target, {true, true}, length);
        return;
      case 3:
        if (has_servers_) return isolate_server(target, length);
        for (std::size_t i = 0; i < replicas_.size(); ++i) cut(agent, i, {true, true}, length);
        return;
      default: return cut(agent, target, {random_.chance(2, 3), random_.chance(2, 3)}, length);
    }
  }

  void isolate_server(std::size_t index, duration length) {
    checker_.on_isolated(index, clock_.now() + length);
    for (std::size_t i = 0; i < agents_.size(); ++i) {
      if (i != index) cut(i, index, {true, true}, length);
      if (i != index && i < replicas_.size()) cut(index, i, {true, true}, length);
    }
  }

  void cut(std::size_t agent, std::size_t target, std::array<bool, 2> towards, duration length) {
    log_.line(clock_.now(), name_of(at_agent, agent), "** cut from r{}: in {}, out {}", target, towards[at_agent],
              towards[at_replica]);
    network_.set_cut(agent, target, towards);
    clock_.after(length, [this, agent, target] {
      log_.line(clock_.now(), name_of(at_agent, agent), "** reaches r{}", target);
      network_.set_cut(agent, target, {});
    });
  }

  void stop_agent(std::size_t index, duration length, bool has_machine) {
    auto& self = agents_[index];
    if (!self.core) return;
    const bool is_clean = random_.chance(1, 2);
    log_.line(clock_.now(), name_of(at_agent, index), "** {}{}", is_clean ? "stops" : "is killed",
              has_machine ? "" : ", and loses power");
    if (is_clean) {
      self.core->handle_stop();
      turn_agent(index);
      if (const auto& known = checker_.snapshot_of(index); known.facts) {
        self.agent_snapshot = known.to_store(wall_clock_ms(), clock_.now());
        self.agent_snapshot->is_handed_over = has_machine;
      }
    }
    checker_.on_stopped(index, is_clean && has_machine);
    end_write(self, /*is_stored=*/random_.chance(1, 2));
    self.has_rebooted |= !has_machine;
    self.core.reset();
    static_cast<process&>(self) = {self.life + 1};
    network_.stop(at_agent, index, has_machine);
    const bool stays_down = !is_gentle_ && index != 0 && random_.chance(1, 10);
    if (!stays_down) clock_.after(length, [this, index] { start_agent(index); });
  }

  void stop_replica(std::size_t index, duration length, bool has_machine) {
    auto& self = replicas_[index];
    if (!self.agent_sessions) return;
    log_.line(clock_.now(), name_of(at_replica, index), "** {}", has_machine ? "is killed" : "loses power");
    self.agent_sessions.reset();
    if (!has_machine) self.old_sessions_end = clock_.now() + length + session_timeout_;
    self.knows_services = false;
    static_cast<process&>(self) = {self.life + 1};
    checker_.on_serving(index, false);
    network_.stop(at_replica, index, has_machine);
    clock_.after(length, [this, index] { start_replica(index); });
  }

  const sabotage defect_;
  const instant faults_end_;
  prng random_;
  scheduler clock_;
  trace log_;
  const bool is_gentle_;
  const bool has_bad_disks_;
  const std::uint64_t fault_kinds_;  ///< one bit for each
  const grid::daemon::service_settings settings_;
  const duration session_timeout_;
  std::vector<machine> agents_;
  std::vector<replica> replicas_;
  const bool has_servers_;
  sessions network_;
  checker checker_;
  std::uint64_t last_ticket_{0};
  std::uint16_t last_version_{1};
  run_outcome outcome_;
};

}  // namespace

std::vector<std::string_view> sabotage_names() {
  return {"none",          "forgets_writes", "drops_reports",  "outlasts_grace",
          "drops_answers", "hides_silence",  "drops_versions", "hides_cut"};
}

run_outcome run_seed(std::uint64_t seed, const seed_options& options) { return simulation{seed, options}.run(); }

}  // namespace muster::sim::agents
