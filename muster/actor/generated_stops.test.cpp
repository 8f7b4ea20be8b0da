// The rules of the life cycle, tested on generated programs: random trees of actors do random work in a random order of
// turns, fail, and are stopped at random moments. All timeouts are far longer than the work, so a run that waits for
// one of them has found a stop or restart that blocks itself.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <future>
#include <iterator>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/room.hpp"
#include "muster/actor/test_system.hpp"
#include "muster/base/prng.hpp"

namespace muster::generated_stops {
namespace {

using namespace std::chrono_literals;

constexpr duration long_timeout = 1h;
constexpr duration work_time_max = 20s;

struct job {
  static constexpr std::string_view message_name = "job";
  int id{0};
};
struct question {
  using reply = int;
  int hops_left{0};
};
struct flush {};
using member_base = actor_of<job, question, flush>;
using member_ref = actor_ref<member_base::message_type>;

/// The generator of one run, and its record of everything that the actors begin and finish.
struct ledger {
  explicit ledger(std::uint64_t seed) : random{seed} {}

  template <typename T>
  const T& pick(const std::vector<T>& items) {
    return items[random.below(items.size())];
  }
  duration short_time() { return std::chrono::milliseconds{random.below(30)}; }
  template <typename T>
  void check_outcome(const result<T>& outcome) {
    if (!outcome && outcome.error().code == errc::timed_out) violations.push_back(outcome.error().message);
  }

  prng random;
  /// If true, the run also has immediate stops, which may cancel any work.
  const bool is_abrupt{random.chance(1, 4)};
  std::vector<member_ref> actors;
  /// The actors that interleave requests. Only they get nested asks, so that no program deadlocks without a stop.
  std::vector<member_ref> interleaving;
  int jobs_sent{0};
  std::set<int> handled_jobs;
  int open_work{0};
  int blocking_calls_left{0};
  std::size_t unawaited_exceptions{0};
  std::vector<std::string> violations;
};

/// One coroutine, callback or batch. It must finish, unless its instance fails or the run is abrupt.
class accepted_work {
 public:
  accepted_work(ledger& book, std::shared_ptr<const bool> has_failed, std::string_view kind)
      : book_{book}, has_failed_{std::move(has_failed)}, kind_{kind} {
    ++book_.open_work;
  }
  accepted_work(const accepted_work&) = delete;
  accepted_work& operator=(const accepted_work&) = delete;
  ~accepted_work() {
    --book_.open_work;
    if (finish_count_ == 1 || (finish_count_ == 0 && (*has_failed_ || book_.is_abrupt))) return;
    book_.violations.push_back(fmt::format("{} has finished {} times", kind_, finish_count_));
  }
  void finish() { ++finish_count_; }

 private:
  ledger& book_;
  const std::shared_ptr<const bool> has_failed_;
  const std::string_view kind_;
  int finish_count_{0};
};

spawn_options random_options(prng& random) {
  spawn_options options{.batch_max = 1 + random.below(4), .coroutines_max = random.chance(1, 4) ? 1U : 1000U};
  if (random.chance(1, 3)) options.mailbox.capacity = 1 + random.below(3);
  if (random.chance(2, 3)) options.on_failure = {.on_failure = supervision::action::restart, .restarts_max = 1000};
  if (random.chance(1, 5)) options.on_failure = {.backoff = 10ms};
  return options;
}

class member : public member_base {
 public:
  member(ledger* book, bool interleaves, int depth) : book_{*book}, interleaves_{interleaves}, depth_{depth} {}

  static member_ref spawn(auto& parent, ledger& book, const spawn_options& options, int depth) {
    const bool interleaves = options.coroutines_max > 1;
    const member_ref made = parent.template spawn<member>(options, &book, interleaves, depth);
    if (interleaves) book.interleaving.push_back(made);
    return book.actors.emplace_back(made);
  }

  void on_start(context& self) override {
    for (auto count = depth_ == 0 ? 0 : book_.random.below(3); count > 0; --count) {
      spawn(self, book_, random_options(book_.random), depth_ - 1);
    }
  }

  void receive(context& self, job next) {
    if (!book_.handled_jobs.insert(next.id).second) book_.violations.emplace_back("a job was handled twice");
    switch (book_.random.below(10)) {
      case 0: *has_failed_ = true; throw std::runtime_error{"a bad job"};
      case 1: return book_.is_abrupt ? self.stop() : void();
      case 2: return actor_ref<job>{book_.pick(book_.actors)}.tell(job{book_.jobs_sent++});
      case 3: return start_blocking_call(self);
      case 4: return self.ask(target(self), question{2}, long_timeout, callback<int>("a callback"));
      case 5: return when_room(self, book_.pick(book_.actors), long_timeout, callback<void>("a wait for room"));
      case 6: batch_.push_back(begin("a batch")); return self.call_when_drained();
      default: return work_in_steps(self);
    }
  }

  awaitable<int> receive(context& self, question asked) {
    return book_.random.chance(1, 3) ? promise_of_later_message(self) : answer_in_steps(self, asked.hops_left);
  }

  void receive(flush) {
    for (auto& waiting : std::exchange(promises_, {})) waiting.set_value(1);
  }
  void on_drained(context&) override {
    for (const auto& write : std::exchange(batch_, {})) write->finish();
  }
  void on_stop(context& self) override { start_blocking_call(self); }

 private:
  std::shared_ptr<accepted_work> begin(std::string_view kind) {
    return std::make_shared<accepted_work>(book_, has_failed_, kind);
  }
  template <typename T>
  std::function<void(result<T>)> callback(std::string_view kind) {
    return [this, work = begin(kind)](const result<T>& outcome) {
      book_.check_outcome(outcome);
      work->finish();
    };
  }
  /// Prefers the actor's ancestors, because their stops and restarts wait for it.
  member_ref target(context& self) {
    std::vector<member_ref> ancestors;
    std::ranges::copy_if(book_.interleaving, std::back_inserter(ancestors),
                         [&](const member_ref& other) { return self.path().starts_with(other.path() + "/"); });
    return book_.pick(ancestors.empty() || book_.random.chance(1, 2) ? book_.interleaving : ancestors);
  }
  void start_blocking_call(context& self) {
    ++book_.blocking_calls_left;
    const auto write = [](ledger* book) {
      --book->blocking_calls_left;
      if (!book->random.chance(1, 4)) return;
      ++book->unawaited_exceptions;
      throw std::runtime_error{"the disk is full"};
    };
    (void)self.run_blocking(write, &book_);
  }
  awaitable<int> promise_of_later_message(context& self) {
    self.after(book_.short_time(), flush{});
    return promises_.emplace_back(self).get_awaitable();
  }

  awaitable<int> answer_in_steps(context& self, int hops_left) {
    const auto work = begin("a coroutine");
    for (auto steps = book_.random.below(3); steps > 0; --steps) {
      const auto kind = book_.random.below(6);
      if (kind == 0) {
        co_await self.sleep(book_.short_time());
      } else if (kind == 1) {
        co_await self.run_blocking([] {});
      } else if (kind == 2) {
        const promise<int> never{self, book_.short_time()};
        if ((co_await never.get_awaitable()).error().code != errc::timed_out) {
          book_.violations.emplace_back("a promise did not time out");
        }
      } else if (kind == 3 && interleaves_) {
        book_.check_outcome<int>(co_await promise_of_later_message(self));
      } else if (hops_left > 0) {
        book_.check_outcome<int>(co_await self.ask(target(self), question{hops_left - 1}, long_timeout));
      }
    }
    work->finish();
    co_return 1;
  }
  void work_in_steps(context& self) { co_await answer_in_steps(self, /*hops_left=*/3); }

  ledger& book_;
  const bool interleaves_;
  const int depth_;  // how many levels of children this actor spawns
  const std::shared_ptr<bool> has_failed_{std::make_shared<bool>(false)};
  std::vector<promise<int>> promises_;
  std::vector<std::shared_ptr<accepted_work>> batch_;
};

class generated_program {
 public:
  explicit generated_program(std::uint64_t seed)
      : book_{seed}, env_{"test", seed, {.shutdown_timeout = long_timeout, .dead_letter_lines_max = SIZE_MAX}} {
    const supervision always{.on_failure = supervision::action::restart, .restarts_max = SIZE_MAX};
    first_ = member::spawn(env_.system, book_, {.on_failure = always, .coroutines_max = 1000}, /*depth=*/2);
    for (int i = 0; i < 2; ++i) member::spawn(env_.system, book_, random_options(book_.random), /*depth=*/2);
  }

  /// Runs the program to its end, and returns the broken rules.
  std::vector<std::string> run() {
    for (auto count = book_.random.below(120); count > 0; --count) act();
    if (book_.random.chance(1, 2)) {
      env_.advance(work_time_max);
      expect(book_.open_work == 0 && all_answered(), "work is still waiting before the shutdown");
    }
    const instant start = env_.system.now();
    expect(env_.system.shutdown(long_timeout).has_value(), "the shutdown has failed");
    expect(env_.system.now() - start < work_time_max, "the shutdown has waited for a timeout");
    check_accounts();
    return book_.violations;
  }

 private:
  void expect(bool holds, std::string_view otherwise) {
    if (!holds) book_.violations.emplace_back(otherwise);
  }
  [[nodiscard]] bool all_answered() const {
    return std::ranges::all_of(answers_, [](auto& answer) { return answer.wait_for(0s) == std::future_status::ready; });
  }

  void act() {
    const member_ref target = book_.random.chance(1, 6) ? first_ : book_.pick(book_.actors);
    const auto kind = book_.random.below(40);
    if (kind == 0) {
      stop(target);
    } else if (kind < 3) {
      env_.advance(book_.short_time());
    } else if (kind < 7) {
      answers_.push_back(env_.system.ask(target, question{2}, long_timeout));
    } else if (kind < 15) {
      for (auto turns = book_.random.below(10); turns > 0; --turns) (void)env_.executor->step();
    } else {
      if (target == first_ && !first_.is_stopped() && !book_.is_abrupt) owed_jobs_.insert(book_.jobs_sent);
      actor_ref<job>{target}.tell(job{book_.jobs_sent++});
    }
  }

  void stop(const member_ref& target) {
    env_.system.stop(target, book_.is_abrupt && book_.random.chance(1, 2) ? stop_when::now : stop_when::drained);
    if (target != first_ && book_.random.chance(1, 2)) return;
    expect(env_.run_until([&] { return target.is_stopped(); }, work_time_max), "a stop has waited for a timeout");
  }

  void check_accounts() {
    expect(env_.system.actor_count() == 0 && book_.open_work == 0, "an actor or its work is left");
    expect(all_answered(), "an ask has no outcome");
    if (all_answered()) {
      for (auto& answer : answers_) book_.check_outcome(answer.get());
    }
    const auto dead_jobs = std::ranges::count(env_.log.values("dead_letter", "type"), "job");
    expect(std::ssize(book_.handled_jobs) + dead_jobs == book_.jobs_sent, "a job is neither handled nor a dead letter");
    expect(std::ranges::includes(book_.handled_jobs, owed_jobs_), "a graceful stop has dropped an accepted job");
    expect(book_.is_abrupt || book_.blocking_calls_left == 0, "a blocking call never ran");
    expect(env_.log.values("function_of_user_failed", "cause").size() == book_.unawaited_exceptions,
           "an exception was not logged exactly once");
    for (const auto& cause : env_.log.values("actor_failed", "cause")) expect(cause == "a bad job", cause);
  }

  ledger book_;
  testing::test_system env_;
  member_ref first_;         // always restarts, and has an unbounded mailbox
  std::set<int> owed_jobs_;  // the jobs that `first_` has accepted before its stop
  std::vector<std::future<result<int>>> answers_;
};

TEST(generated_programs, end_without_a_timeout_and_account_for_every_message_and_call) {
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    ASSERT_EQ(generated_program{seed}.run(), std::vector<std::string>{}) << "seed " << seed;
  }
}

}  // namespace
}  // namespace muster::generated_stops
