#pragma once

#include <optional>

#include "muster/grid/replication/slave/follower.hpp"
#include "muster/grid/replication/states/state.hpp"

namespace muster::grid::replication {

/// The replica is a slave. It follows a master or searches for one, and with an arbiter it takes part in elections.
class following final : public role_state {
 public:
  following(const replica_parts& parts, to::following entry) : role_state{parts}, entry_{entry} {}

  void enter(instant now) override;
  void advance(instant now) override;
  void handle_tick(instant now) override { follower_.handle_tick(now); }
  void handle_message(peer_id from, message& received, instant now) override;
  void observe(const self_description& other, instant now) override { follower_.observe(other, now); }
  void handle_peer_gone(peer_id peer, instant now) override { follower_.handle_peer_gone(peer, now); }
  void handle_search_complete(std::uint64_t round) override { follower_.handle_search_complete(round); }
  void handle_arbiter_answer(record_watch::answer_kind kind, instant now) override;
  void handle_committed(write_purpose /*purpose*/, const result<void>& outcome, instant now) override {
    follower_.handle_committed(outcome, now);
  }
  void handle_file_saved(const result<std::string>& path, instant now) override {
    follower_.handle_tail_saved(path, now);
  }
  void stop(refusal reason, const error& cause) override;

  [[nodiscard]] instant next_deadline() const override;
  /// False while this slave's claim to the master role is in flight to the arbiter. If the slave began to copy a
  /// database then, the arbiter could make it the master halfway through.
  [[nodiscard]] bool is_idle() const override { return !election_ || !election_->is_claiming(); }
  [[nodiscard]] replication::role role() const override { return role::slave; }
  [[nodiscard]] replication::phase phase() const override { return follower_.current_phase(); }
  [[nodiscard]] std::optional<replication::condition> condition() const override {
    return follower_.finder().blocker();
  }
  [[nodiscard]] replication::follower& follower() noexcept { return follower_; }
  [[nodiscard]] bool is_partitioned() const noexcept { return election_ && election_->is_partitioned(); }

 private:
  void handle_closed(peer_id from, const closed& received, instant now);
  void begin_promotion(election_reason reason, instant now);

  const to::following entry_;
  replication::follower follower_{shared_};
  std::optional<election> election_;  ///< set only if there is an arbiter
};

}  // namespace muster::grid::replication
