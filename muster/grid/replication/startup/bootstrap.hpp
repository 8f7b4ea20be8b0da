#pragma once

#include <cstdint>
#include <optional>

#include "muster/grid/replication/slave/follower.hpp"
#include "muster/grid/replication/startup/emptiness_check.hpp"
#include "muster/grid/replication/startup/starter.hpp"

namespace muster::replication {

/// Carries out `muster bootstrap`: an empty slave without an arbiter becomes the master of a new grid.
///
/// The replica first becomes a *candidate*, which others see as a starting master without a database. Only then does it
/// ask them, so of two candidates at least one sees the other. The one with the later name withdraws. The other one
/// asks again, until all have answered that they are empty slaves.
class bootstrap {
 public:
  bootstrap(shared_state& shared, starter& own_starter, std::optional<follower>& own_follower) noexcept
      : shared_{shared}, starter_{own_starter}, follower_{own_follower} {}

  /// See `replica::handle_bootstrap`.
  void handle_request(ticket id, bool force, instant now);
  /// Called with what each other replica says about itself.
  void observe(const self_description& other, instant now);
  void handle_description(peer_id from, const description& received, instant now);
  void handle_locator_answer(const std::string& locator, std::uint64_t round, instant now);
  void handle_discovery_complete(std::uint64_t round) noexcept { search_.handle_complete(round); }
  /// Call it after each input.
  void proceed(instant now);
  [[nodiscard]] instant next_deadline() const noexcept;
  /// The replica stops.
  void interrupt() {
    finish(fail(errc::outcome_unknown, "replica '{}' has stopped or changed its role meanwhile", shared_.options.name));
  }
  void update_advice(instant now);
  [[nodiscard]] bool is_running() const noexcept { return stage_ != stage::idle; }

 private:
  enum class stage : std::uint8_t { idle, asking, creating };

  /// Why not even --force would create a grid here.
  [[nodiscard]] result<void> check_allowed(instant now) const;
  /// Discards the answers so far.
  void begin_asking(instant now);
  void judge_answers(instant now);
  void withdraw(const result<void>& reason, instant now);
  void finish(const result<void>& outcome);

  shared_state& shared_;
  starter& starter_;
  std::optional<follower>& follower_;
  emptiness_check others_{shared_.options, shared_.contacts};
  stage stage_{stage::idle};
  ticket caller_;
  bool is_forced_{false};
  discovery search_;
  std::uint64_t first_round_{0};  ///< the answers to earlier searches prove nothing
  instant next_search_at_{};
  instant gives_up_at_{};  ///< on the replicas that are silent
};

}  // namespace muster::replication
