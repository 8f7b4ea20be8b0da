#include "muster/grid/replication/recovery/rejoin_orders.hpp"

#include <chrono>

namespace muster::grid::replication {
namespace {

constexpr duration order_interval = std::chrono::seconds{1};
/// How long the master waits for the replica's first answer. It must exceed the interval at which a replica without a
/// master searches for one.
constexpr duration order_timeout = std::chrono::seconds{12};
/// How long the master waits for each further answer. It is long because a replica does not answer while it backs up
/// its data.
constexpr duration order_progress_timeout = std::chrono::seconds{60};

}  // namespace

result<void> rejoin_orders::begin(ticket id, const std::string& name, instant now) {
  if (!by_name_.try_emplace(name, order{id, uuid::random(shared_.random), now + order_timeout}).second) {
    return fail(errc::conflict, "replica '{}' is rejoining already; wait for that rejoin to finish", name);
  }
  next_round_ = now;
  return {};
}

void rejoin_orders::observe(peer_id from, const self_description& other) {
  const auto found = by_name_.find(other.name);
  if (found == by_name_.end()) return;
  if (const auto recent = shared_.check_release(other.name, other.report); !recent) return finish(found, recent);
  order& open_order = found->second;
  const bool is_first = open_order.process.is_none();
  if (is_first) open_order.process = other.incarnation;
  if (open_order.process == other.incarnation) open_order.peer = from;
  if (is_first) send(open_order);
}

void rejoin_orders::handle_answer(const rejoin& answer, instant now) {
  const auto found = by_name_.find(answer.from.name);
  if (found == by_name_.end() || found->second.id != answer.id) return;
  found->second.deadline = now + order_progress_timeout;
  if (answer.reached == rejoin::step::done) return finish(found, {});
  if (answer.reached == rejoin::step::failed) finish(found, fail(errc::conflict, "{}", answer.text));
}

bool rejoin_orders::advance(instant now) {
  if (now < next_deadline()) return false;
  next_round_ = now + order_interval;
  for (auto next = by_name_.begin(); next != by_name_.end();) {
    const auto entry = next++;
    const bool is_sent = !entry->second.process.is_none();
    if (now >= entry->second.deadline) {
      finish(entry, fail(is_sent ? errc::outcome_unknown : errc::unavailable,
                         "no replica named '{}' answers the master; check the name, and that the replica is running "
                         "and can reach the master",
                         entry->first));
    } else if (is_sent) {
      send(entry->second);
    }
  }
  return true;
}

void rejoin_orders::interrupt() {
  while (!by_name_.empty())
    finish(by_name_.begin(),
           fail(errc::outcome_unknown,
                "'{}' is no longer the master, so the outcome of the rejoin is unknown; see `muster replicas list`",
                shared_.options.name));
}

void rejoin_orders::send(const order& open_order) const {
  shared_.send(open_order.peer, rejoin{open_order.id, rejoin::step::order, /*text=*/{}, shared_.describe_self()},
               shared_.options.versions.min);
}

void rejoin_orders::finish(order_map::iterator done, const result<void>& outcome) {
  shared_.complete_command(done->second.caller, outcome);
  by_name_.erase(done);
}

}  // namespace muster::grid::replication
