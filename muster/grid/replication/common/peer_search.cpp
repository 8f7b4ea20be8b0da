#include "muster/grid/replication/common/peer_search.hpp"

#include <algorithm>

namespace muster::grid::replication {

void peer_search::begin(shared_state& shared, instant now, duration timeout) {
  round_ = ++shared.memory.last_search_round;
  own_incarnation_ = shared.incarnation;
  is_running_ = true;
  is_complete_ = false;
  deadline_ = now + timeout;
  answers_.clear();
  shared.effects.search = search_request{.question = {.round = round_, .from = shared.describe_self()},
                                         .known_replicas = shared.journal.meta().known_replicas};
  for (const auto& known : shared.journal.meta().known_replicas) {
    shared.effects.search->question.remembered.push_back(known.name);
  }
}

void peer_search::handle_description(peer_id from, const description& received, instant now) {
  if (!is_running_ || received.round != round_ || received.from.incarnation == own_incarnation_ || now > deadline_) {
    return;
  }
  const auto found = std::ranges::find(answers_, received.from.incarnation,
                                       [](const answer& candidate) { return candidate.replica.incarnation; });
  if (found == answers_.end()) answers_.push_back({from, received.from});
}

void peer_search::handle_complete(std::uint64_t round) noexcept {
  if (is_running_ && round == round_) is_complete_ = true;
}

void peer_search::handle_peer_gone(peer_id peer) noexcept {
  std::erase_if(answers_, [&](const answer& candidate) { return candidate.from == peer; });
}

void peer_search::end_by(instant limit) noexcept { deadline_ = std::min(deadline_, limit); }

std::vector<self_description> peer_search::descriptions() const {
  std::vector<self_description> out;
  out.reserve(answers_.size());
  for (const auto& candidate : answers_) {
    out.push_back(candidate.replica);
  }
  return out;
}

}  // namespace muster::grid::replication
