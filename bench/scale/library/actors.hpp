#pragma once

// The messages and actors that several features use. Each actor counts what it has done in `events`.

#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/scale/library/events.hpp"
#include "muster/muster.hpp"

namespace muster::bench::scale {

/// A timeout or a delay that does not pass during a measurement.
inline constexpr std::chrono::hours distant{1};

struct job {
  static constexpr std::string_view message_name = "bench.job";
  std::string user{};
};

struct query {
  static constexpr std::string_view message_name = "bench.query";
  using reply = int;
};

inline const cluster_key<job> jobs{"jobs"};
inline const cluster_key<query> queries{"queries"};

/// Counts each job.
struct worker : actor<job> {
  void receive(context&, job) override { events.count(); }
};

/// A function that a `puppet` runs in its turn.
struct step {
  using context = actor_context<step>;
  std::function<void(context&)> run;
};

/// Runs any step, and counts the end of each actor that it watches.
struct puppet : actor<step> {
  void receive(context& self, step next) override { next.run(self); }
  void on_terminated(context&, const terminated&) override { events.count(); }
};

/// Runs `work` in a turn of `owner`. Returns once the turn has ended, and `caused` other events have been counted.
inline void in_turn(const actor_ref<step>& owner, const std::function<void(step::context&)>& work,
                    std::size_t caused = 0) {
  const step counted{[&](step::context& self) {
    work(self);
    events.count();
  }};
  events.await(caused + 1, [&] { owner.tell(counted); });
}

/// Counts each query, but answers the queries only when it gets a job.
class long_poll : public actor_of<query, job> {
 public:
  awaitable<int> receive(context& self, query) {
    events.count();
    return waiting_.emplace_back(self, distant).get_awaitable();
  }
  void receive(const job&) {
    for (auto& each : std::exchange(waiting_, {})) each.set_value(1);
  }

 private:
  std::vector<promise<int>> waiting_;
};

/// Counts each query, and then takes an hour for it.
struct sleeper : actor_of<query> {
  awaitable<int> receive(context& self, query) {
    events.count();
    co_await self.sleep(distant);
    co_return 1;
  }
};

/// The callback of an ask, which counts the answer or the error.
inline constexpr auto count_outcome = [](const result<int>&) { events.count(); };

}  // namespace muster::bench::scale
