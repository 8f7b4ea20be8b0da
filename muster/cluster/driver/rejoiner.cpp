#include "muster/cluster/driver/rejoiner.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/cluster/driver/route.hpp"

namespace muster::cluster {

rejoiner::rejoiner(std::reference_wrapper<actor_system> system, std::shared_ptr<node_state> state, options settings,
                   attachment dependencies, duration delay)
    : system_{system.get()},
      state_{std::move(state)},
      options_{std::move(settings)},
      dependencies_{std::move(dependencies)},
      delay_{delay},
      started_at_{system_.now()},
      random_{~dependencies_.seed} {
  dependencies_.over = nullptr;
}

void rejoiner::on_start(context& self) {
  if (const auto node_actor = state_->inbox.actor()) {
    self.watch(node_actor, false);
  } else {
    self.self().tell(false);
  }
}

void rejoiner::receive(context& self, bool is_due) {
  if (!is_wanted()) return self.stop();
  if (!is_due) {
    if (self.now() - started_at_ > 2 * delay_max) delay_ = delay_min;
    self.write(
        event{severity::warning, "rejoining"}
            .with("node", options_.name)
            .with("after", to_duration_text(delay_))
            .with("message", "this node was forced out of its cluster, and will try to join again after a delay"));
    self.after(delay_, true);
    return;
  }
  delay_ = std::min(2 * delay_, delay_max);
  const auto outcome = attempt();
  if (outcome || !is_wanted()) return self.stop();
  self.write(event{severity::warning, "rejoin_failed"}
                 .with("node", options_.name)
                 .with("why", outcome.error().message)
                 .with("message",
                       "this node could not join its cluster again, and will retry; if this repeats, fix the cause "
                       "(see the field 'why')"));
  self.after(delay_, true);
}

bool rejoiner::is_wanted() const {
  const auto last = state_->members.with([](const auto& snapshot) { return snapshot; });
  const auto current = std::dynamic_pointer_cast<route>(system_.kernel()->route());
  return last->will_rejoin && !state_->was_asked_to_leave && !state_->is_shutting_down && current != nullptr &&
         current->state() == state_;
}

result<void> rejoiner::attempt() {
  auto transport = dependencies_.make_transport();
  if (!transport) return fail(std::move(transport).error());
  attachment next = dependencies_;
  next.over = *std::move(transport);
  next.seed = random_();
  // If two processes have the same name, the higher incarnation wins. Choose one just above the old incarnation, so
  // that a process that has taken the name in the meantime keeps it.
  next.wall_clock_ms = membership::wall_clock_ms_of(membership::incarnation{system_.node().incarnation.value()}) + 1;
  const auto joined = start_node(system_, options_, std::move(next), delay_, /*is_rejoin=*/true);
  if (!joined) return fail(joined.error());
  if (state_->was_asked_to_leave) (*joined)->leave();
  return {};
}

}  // namespace muster::cluster
