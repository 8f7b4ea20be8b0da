#include "sim/allocations/run.hpp"

#include <algorithm>
#include <chrono>

#include "sim/allocations/checker.hpp"

namespace muster::sim::allocations {
namespace {

class simulation {
 public:
  simulation(std::uint64_t seed, const seed_options& options)
      : defect_{static_cast<sabotage>(options.defect)},
        clients_vanish_at_{std::chrono::seconds{options.is_long ? 60 : 10}},
        random_{seed},
        log_{options.trace},
        table_{seed} {
    outcome_.seed = seed;
  }

  [[nodiscard]] run_outcome run() && {
    const auto clients = 2 + random_.below(10);
    const auto servers = 1 + random_.below(4);
    object_count_ = 1 + random_.below(10);
    outcome_.scenario = fmt::format("{} clients, {} objects, {} servers", clients, object_count_, servers);
    while (offer_.size() < servers) offer_.push_back({fmt::format("s{}", offer_.size()), random_.chance(1, 2)});
    for (std::uint64_t i = 0; i < 2 * object_count_; ++i) add_move_or_remove_object();
    update_offer();
    for (std::uint64_t i = 0; i < clients; ++i) client_step(/*id=*/{});
    while (violation_.empty() && clock_.run_one()) schedule_next_deadline();
    if (sessions_.size() + table_.held_count() + table_.waiting_count() != 0) {
      report_violation("sessions, allocations or requests remain after all clients have vanished");
    }
    finish_outcome(outcome_, violation_, clock_, log_);
    return std::move(outcome_);
  }

 private:
  duration random_ms(std::uint64_t bound) { return std::chrono::milliseconds{random_.below(bound)}; }
  Ice::Identity random_identity() { return {fmt::format("o{}", random_.below(object_count_)), ""}; }
  std::string random_type() { return fmt::format("::T{}", random_.below(2)); }
  grid::registry::session::offered_server& random_server() { return offer_[random_.below(offer_.size())]; }

  void add_move_or_remove_object() {
    const auto id = random_identity();
    for (auto& server : offer_) std::erase_if(server.objects, [&](const auto& object) { return object.id == id; });
    auto& host = random_server();
    if (random_.chance(3, 4)) host.objects.push_back({id, random_type()});
  }

  void update_offer() {
    if (random_.chance(1, 2)) add_move_or_remove_object();
    auto& changed = random_server();
    changed.is_exclusive = random_.chance(1, 2);
    changed.state = static_cast<grid::registry::session::availability>(random_.chance(1, 2) ? 0 : random_.below(4));
    for (const auto& server : offer_) {
      for (const auto& object : server.objects) {
        log_.line(clock_.now(), server.id, "offers {} of {}, exclusive {}, state {}", object.id.name, object.type,
                  server.is_exclusive, static_cast<int>(server.state));
      }
    }
    checker_.handle_offer(offer_);
    if (defect_ != sabotage::misses_updates || random_.chance(1, 2)) table_.handle_offer(offer_);
    poll_and_check();
    if (clock_.now() < clients_vanish_at_) clock_.after(random_ms(1000), [this] { update_offer(); });
  }

  // One step of a client. A client without a live session, for example after a long pause, creates a session.
  void client_step(grid::registry::session::session_id id) {
    if (!sessions_.keep_alive(id, clock_.now())) {
      id =
          sessions_.create(grid::registry::session::session_kind::client, "user", std::chrono::seconds{1}, clock_.now())
              .value();
    } else if (random_.chance(1, 20)) {
      end_session(sessions_.destroy(id).value().id);
    } else if (random_.chance(1, 2)) {
      allocate(id);
    } else {
      release(id);
    }
    const auto pause = random_ms(random_.chance(1, 30) ? 3000 : 300);
    if (clock_.now() < clients_vanish_at_) clock_.after(pause, [this, id] { client_step(id); });
  }

  void allocate(grid::registry::session::session_id requester) {
    checker::request request{requester, random_type(), instant_never};
    if (random_.chance(1, 2)) request.target = random_identity();
    if (random_.chance(1, 2)) request.deadline = clock_.now() + random_ms(4) * 200;
    const auto ticket = table_.handle_request(requester, request.target, request.deadline);
    const auto* id = std::get_if<Ice::Identity>(&request.target);
    log_.line(clock_.now(), "m", "request {} of session {} for {}", ticket, requester,
              id != nullptr ? id->name : std::get<std::string>(request.target));
    checker_.handle_request(ticket, request);
    poll_and_check();
  }

  void release(grid::registry::session::session_id holder) {
    const auto& held_objects = table_.objects_of(holder);
    const auto id = held_objects.empty() || random_.chance(1, 4) ? random_identity() : *held_objects.begin();
    log_.line(clock_.now(), "m", "session {} releases {}", holder, id.name);
    const bool must_succeed = checker_.handle_release(holder, id);
    if (table_.handle_release(holder, id).has_value() != must_succeed) {
      report_violation("a release has the wrong outcome");
    }
    poll_and_check();
  }

  void end_session(grid::registry::session::session_id id) {
    log_.line(clock_.now(), "m", "session {} ends", id);
    checker_.handle_ended(id);
    if (defect_ != sabotage::keeps_ended_sessions) table_.handle_ended(id);
    poll_and_check();
  }

  void schedule_next_deadline() {
    const auto next = std::min(sessions_.next_deadline(), table_.next_deadline());
    if (next == instant_never || !scheduled_deadlines_.insert(next).second) return;
    clock_.at(next, [this] {
      for (const auto& expired : sessions_.expire(clock_.now())) end_session(expired.id);
      poll_and_check();
    });
  }

  void poll_and_check() {
    auto effects = table_.poll_effects(clock_.now());
    if (defect_ == sabotage::reverses_answers) std::ranges::reverse(effects.answers);
    if (defect_ == sabotage::loses_owners) effects.owner_changes.clear();
    for (const auto& [ticket, requester, outcome] : effects.answers) {
      log_.line(clock_.now(), "m", "request {}: {}", ticket, outcome ? outcome->name : outcome.error().message);
      if (outcome) ++outcome_.work_done;
    }
    if (const auto checked = checker_.check(effects, clock_.now()); !checked) report_violation(checked.error().message);
  }

  void report_violation(const std::string& message) {
    if (violation_.empty()) violation_ = message;
  }

  const sabotage defect_;
  const instant clients_vanish_at_;
  prng random_;
  scheduler clock_;
  trace log_;
  std::uint64_t object_count_{0};
  grid::registry::session::offer offer_;  ///< the servers and objects that sessions can allocate
  grid::registry::session::session_table sessions_;
  grid::registry::session::allocation_table table_;
  checker checker_;
  std::set<instant> scheduled_deadlines_;
  std::string violation_;
  run_outcome outcome_;
};

}  // namespace

std::vector<std::string_view> sabotage_names() {
  return {"none", "keeps_ended_sessions", "misses_updates", "reverses_answers", "loses_owners"};
}

run_outcome run_seed(std::uint64_t seed, const seed_options& options) { return simulation{seed, options}.run(); }

}  // namespace muster::sim::allocations
