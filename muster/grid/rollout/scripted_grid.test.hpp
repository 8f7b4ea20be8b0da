#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "muster/grid/rollout/state_machine.hpp"

namespace muster::grid::rollout {

/// One service, its database and its master. Each server runs on a node of the same name. An update goes from version 1
/// to version 2, and version 0 means that a server is not deployed. Effects are carried out at once.
class scripted_grid final : public grid_view {
 public:
  using names = std::vector<std::string>;
  struct process {
    int version{0};
    int starts{0};  ///< since the rollout began
    bool is_withdrawn{false};
    bool is_disabled{false};
    int crashes{0};
    bool is_outdated{false};  ///< until its next start
  };

  /// The servers before and after the rollout.
  scripted_grid(const names& before, const names& after) : changes_{.target = after} {
    for (const auto& id : before) {
      servers[id].version = 1;
      if (std::ranges::count(after, id) == 0) changes_.removed.push_back(id);
    }
    for (const auto& id : after) {
      if (servers[id].version == 0) changes_.added.insert(id);
    }
  }

  void begin(record options = {}) {
    options.id = "id";
    master.emplace(plan(std::move(options), changes_.target, *this).value(), changes_, *this).begin();
  }
  /// What would make the master reject the rollout; empty if nothing would.
  [[nodiscard]] std::string predict(record options = {}) const {
    const auto found = predict_blocker(plan(std::move(options), changes_.target, *this).value(), changes_, *this);
    return found ? to_string(*found) : "";
  }
  /// The successor knows only what is stored.
  void replace_master() {
    pending.reset();
    master.reset();
    stored.value().was_taken_over = true;
    if (stored.value().stage == catalog::rollout_stage::running) master.emplace(*stored, changes_, *this).resume();
  }

  /// Returns the pending effect as a line of a script; empty if the master waits or has ended.
  std::string peek() {
    if (auto next = master ? master->poll_effect(now) : std::nullopt) pending = std::move(next);
    if (!pending) return "";
    constexpr std::array verbs{"store",          "review",   "record",    "commit",  "drop",  "ping",    "check",
                               "check previous", "withdraw", "reinstate", "restart", "prove", "observe", "read"};
    std::string line = verbs.at(static_cast<std::size_t>(pending->what));
    for (const auto& name : pending->subjects) line += ' ' + name;
    return pending->what <= action::store_record ? fmt::format("{} {}", line, pending->progress->switched) : line;
  }
  /// Ends the pending effect, without carrying it out.
  void answer(const result<void>& outcome) { master->handle_outcome(std::exchange(pending, {})->ticket, outcome); }
  void step() { answer(perform(*pending)); }
  /// Returns the effects that it has carried out. It stops before the effect `last`.
  std::string run(const std::string& last = "") {
    names lines;
    for (auto line = peek(); !line.empty() && line != last; line = peek()) {
      lines.push_back(line);
      step();
    }
    return fmt::to_string(fmt::join(lines, ", "));
  }

  /// The stage of the stored record, and the servers that clients find, with their versions.
  [[nodiscard]] std::string summary() const {
    std::string out{to_string(stored.value().stage)};
    for (const auto& [id, one] : servers) {
      if (server(id).serves && !one.is_withdrawn) out += fmt::format(" {}{}", id, one.version);
    }
    return out;
  }

  [[nodiscard]] server_view server(const std::string& id) const override {
    const auto& one = servers.at(id);
    server_view out{"app", one.version != 0 ? id : "", id, changes_.added.contains(id) ? "" : id};
    if (one.version == 0 || node(id) == node_state::down) return out;
    out.is_reported = out.runs_or_fails = true;
    out.is_disabled = one.is_disabled || node(id) == node_state::drained;
    out.is_faulty = one.starts != 0 && broken.contains(id + std::to_string(one.version));
    out.serves = !out.is_faulty;
    out.is_outdated = one.is_outdated && one.starts == 0;
    out.pid = 100 + one.starts;
    out.last_failure = one.crashes != 0 ? "it crashed" : "";
    out.last_failure_id = std::to_string(one.crashes);
    return out;
  }
  [[nodiscard]] node_state node(const std::string& name) const override {
    return nodes.contains(name) ? nodes.at(name) : node_state::up;
  }
  [[nodiscard]] std::vector<outage> outages(const disruption& wanted, direction) const override {
    protected_service service{"web"};
    for (const auto& [id, one] : servers) {
      auto state = one.is_withdrawn ? availability::withdrawn : availability::available;
      if (!server(id).serves || server(id).is_disabled) state = availability::unavailable;
      if (one.version != 0) service.instances.push_back({id, state, "is away"});
    }
    return find_outages({&service, 1}, wanted, other_stops);
  }
  [[nodiscard]] bool should_run(const record::step& one) const override { return servers.at(one.server).version != 0; }
  [[nodiscard]] bool is_busy(const std::string&) const override { return has_other_rollout; }
  [[nodiscard]] bool may_lack_steps(const record&) const override { return is_forced; }

  std::map<std::string, process> servers;
  std::map<std::string, node_state> nodes;
  std::set<std::string> broken;     ///< such as "b2": server `b` cannot start in version 2
  std::set<std::string> unchanged;  ///< the servers whose descriptor is the same in both versions
  pending_stops other_stops;
  bool has_other_rollout{false};
  bool is_forced{false};
  instant now{};
  std::optional<record> stored;
  std::optional<state_machine> master;
  std::optional<effect> pending;

 private:
  void replace_process(const std::string& id, int version) {
    auto& one = servers.at(id);
    EXPECT_TRUE(one.is_withdrawn || !server(id).serves) << id << " stops while clients find it";
    one.version = version;
    one.is_withdrawn = true;  // until it is ready
    if (version != 0) ++one.starts;
  }

  void store(const effect& wanted) {
    if (wanted.what == action::commit_target) {
      EXPECT_EQ(stored->switched, stored->steps.size());
      for (const auto& id : changes_.removed) replace_process(id, 0);
      stored->stage = catalog::rollout_stage::complete;
    } else if (wanted.what == action::drop_target) {
      stored->stage = catalog::rollout_stage::failed;
    } else {
      stored = *wanted.progress;
    }
    for (std::size_t index = 0; index < stored->steps.size() && !stored->is_restart(); ++index) {
      const auto& id = stored->steps[index].server;
      const int previous = changes_.added.contains(id) ? 0 : 1;
      const int version = index < stored->switched ? 2 : previous;
      if (unchanged.contains(id)) continue;
      if (servers.at(id).version != version) replace_process(id, version);
    }
  }

  result<void> perform(const effect& wanted) {
    if (wanted.progress) store(wanted);
    for (const auto& id : wanted.subjects) {
      switch (wanted.what) {
        case action::withdraw: servers.at(id).is_withdrawn = true; break;
        case action::reinstate: servers.at(id).is_withdrawn = false; break;
        case action::restart: replace_process(id, servers.at(id).version); break;
        case action::await_ready:
          if (!server(id).serves) return fail(errc::conflict, "{} fails", id);
          servers.at(id).is_withdrawn = false;
          break;
        case action::read_output: return fail(errc::conflict, "{}", wanted.message);
        default: break;
      }
    }
    return {};
  }

  scope changes_;
};

}  // namespace muster::grid::rollout
