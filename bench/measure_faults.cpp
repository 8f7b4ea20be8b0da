#include <atomic>
#include <condition_variable>
#include <future>
#include <mutex>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "bench/measurement.hpp"

namespace muster::bench {

namespace {

using namespace std::chrono_literals;

double to_milliseconds(clock::duration time) { return std::chrono::duration<double, std::milli>{time}.count(); }

// Asks a locator for the same object again and again, on a separate thread. Records the number of failed requests and
// the longest time between two successful ones.
class resolver {
 public:
  resolver(std::shared_ptr<Ice::LocatorPrx> locator, std::chrono::microseconds pause)
      : locator_{std::move(locator)}, pause_{pause}, thread_{[this] { run(); }} {}
  ~resolver() { stop(); }
  resolver(const resolver&) = delete;
  resolver& operator=(const resolver&) = delete;

  /// Resets the counters.
  void reset() {
    const std::lock_guard lock{mutex_};
    last_answer_time_ = clock::now();
    longest_gap_ = {};
    failures_ = 0;
  }

  /// The longest time without an answer, including the current wait.
  [[nodiscard]] clock::duration longest_gap() {
    const std::lock_guard lock{mutex_};
    return std::max(longest_gap_, clock::now() - last_answer_time_);
  }

  [[nodiscard]] int failures() {
    const std::lock_guard lock{mutex_};
    return failures_;
  }

  void stop() {
    is_stopped_ = true;
    if (thread_.joinable()) thread_.join();
  }

 private:
  void run() {
    const Ice::Identity id{object_name(0), ""};
    while (!is_stopped_) {
      bool is_found = true;
      try {
        is_found = locator_->findObjectById(id) != nullptr;
      } catch (const std::exception&) {
        is_found = false;
      }
      {
        const std::lock_guard lock{mutex_};
        const auto now = clock::now();
        if (is_found) {
          longest_gap_ = std::max(longest_gap_, now - last_answer_time_);
          last_answer_time_ = now;
        } else {
          ++failures_;
        }
      }
      // tidy: allow, because this sleep limits the rate of requests
      if (pause_.count() > 0) std::this_thread::sleep_for(pause_);
    }
  }

  const std::shared_ptr<Ice::LocatorPrx> locator_;
  const std::chrono::microseconds pause_;
  std::mutex mutex_;
  clock::time_point last_answer_time_ = clock::now();
  clock::duration longest_gap_{};
  int failures_ = 0;
  std::atomic<bool> is_stopped_{false};
  std::thread thread_;  // declared last, because the thread uses all other members
};

// Sends `count` concurrent changes to a registry, and measures how long the answers take. Each change adds an object.
class pending_changes {
 public:
  pending_changes(const std::shared_ptr<IceGrid::AdminPrx>& admin, std::uint64_t first_object, std::size_t count)
      : state_{std::make_shared<shared_state>()}, start_time_{clock::now()}, count_{count} {
    const auto calls = add_object_calls({admin});
    for (std::size_t n = 0; n < count; ++n) {
      // The state is shared, because an answer may arrive after this object is gone.
      const auto record_answer = [state = state_] {
        const std::lock_guard lock{state->mutex};
        state->answer_times.push_back(clock::now());
        state->changed.notify_all();
      };
      calls(n, first_object + n, record_answer, [record_answer](const std::exception_ptr&) { record_answer(); });
    }
  }

  /// The time until `answer_count` changes were answered, but at most `timeout`.
  [[nodiscard]] double wait_ms(std::size_t answer_count, std::chrono::seconds timeout) {
    std::unique_lock lock{state_->mutex};
    const auto is_answered = state_->changed.wait_until(lock, start_time_ + timeout,
                                                        [&] { return state_->answer_times.size() >= answer_count; });
    return is_answered ? to_milliseconds(state_->answer_times[answer_count - 1] - start_time_)
                       : to_milliseconds(timeout);
  }
  [[nodiscard]] double wait_all_ms(std::chrono::seconds timeout) { return wait_ms(count_, timeout); }

 private:
  struct shared_state {
    std::mutex mutex;
    std::condition_variable changed;
    std::vector<clock::time_point> answer_times;
  };
  std::shared_ptr<shared_state> state_;
  clock::time_point start_time_;
  std::size_t count_;
};

std::shared_ptr<Ice::LocatorPrx> connect_locator(const Ice::CommunicatorPtr& client, const std::string& proxy_text) {
  auto locator = Ice::uncheckedCast<Ice::LocatorPrx>(
      client->stringToProxy(proxy_text)->ice_endpointSelection(Ice::EndpointSelectionType::Ordered));
  locator->ice_ping();
  return locator;
}

// The rows of the result table for one kind of fault: a killed slave or a paused slave.
struct stall_rows {
  std::string_view fault;
  row first_change, next_change, all_changes, locate_master, locate_slave;

  explicit stall_rows(std::string_view fault_name, double change_max_ms) : fault{fault_name} {
    first_change = make_row("the first of 12 changes");
    all_changes = make_row("all of the 12 changes");
    next_change = make_row("the next change");
    locate_master = make_row("longest wait for a locate at the master meanwhile");
    locate_slave = make_row("longest wait for a locate at another slave meanwhile");
    first_change.targets = all_changes.targets = {at_most(change_max_ms, absolute)};
    // The slave's failure should not delay the next change or the locate requests at all. The target is still 50 ms,
    // because other programs may compete for the processors.
    next_change.targets = locate_master.targets = locate_slave.targets = {at_most(50, absolute)};
  }

  [[nodiscard]] row make_row(std::string_view text) const {
    return {.measurement = "stalled-slave", .label = fmt::format("a slave {}: {}", fault, text), .unit = "ms"};
  }

  void add_rows(context& env) {
    for (auto* line : {&first_change, &all_changes, &next_change, &locate_master, &locate_slave}) {
      line->remark = "the stock registry is measured only once";
      env.rows.push_back(std::move(*line));
    }
  }
};

// Measures how a dead or paused slave delays changes and locate requests.
void measure_stall(context& env, running_grid& deployment, stall_rows& rows, std::uint64_t& next_object,
                   const std::function<void()>& inject_fault) {
  constexpr std::size_t change_count = 12;  // enough to block all threads of icegridregistry
  const auto contender = deployment.master->contender();
  const auto timeout = env.settings.stalled_call_timeout;
  const Ice::CommunicatorHolder client{make_client()};
  const auto admin = admins(client.communicator(), *deployment.master, /*connections=*/1).front();
  resolver master_resolver{connect_locator(client.communicator(), deployment.master->locator_text()), /*pause=*/500us};
  resolver slave_resolver{connect_locator(client.communicator(), deployment.slaves.back()->locator_text()),
                          /*pause=*/500us};

  master_resolver.reset();
  slave_resolver.reset();
  inject_fault();
  pending_changes first_batch{admin, next_object, change_count};
  column(rows.first_change, contender).push_back(first_batch.wait_ms(/*answer_count=*/1, timeout));
  column(rows.all_changes, contender).push_back(first_batch.wait_all_ms(timeout));
  next_object += change_count;
  pending_changes second_batch{admin, next_object++, /*count=*/1};
  column(rows.next_change, contender).push_back(second_batch.wait_all_ms(timeout));
  column(rows.locate_master, contender).push_back(to_milliseconds(master_resolver.longest_gap()));
  column(rows.locate_slave, contender).push_back(to_milliseconds(slave_resolver.longest_gap()));

  // A resolver's thread may still be blocked in a call. Killing the replicas ends the call, so `join` can return.
  for (const auto& slave : deployment.slaves) slave->child().kill();
  deployment.master->child().kill();
}

}  // namespace

void measure_failover(context& env) {
  row failures{.measurement = "failover",
               .label = "master killed: failed locate requests of a client that also knows a slave",
               .unit = "",
               .targets = {at_most(0, absolute)}};
  row gap{.measurement = "failover",
          .label = "master killed: longest time between two answers",
          .unit = "ms",
          .targets = {at_most(20, absolute)}};
  interleaved(env.settings.rounds, env.settings.products.size(), [&](std::size_t index) {
    const auto contender = env.settings.products[index];
    auto grid = start_grid(env.settings.programs, contender, env.folder, /*slaves=*/1);
    fill_objects(*grid.master, /*count=*/100);
    grid.slaves.front()->wait_for_object(object_name(99));
    // This client keeps Ice's default retry settings. So when the master dies, Ice retries at the slave's endpoint.
    const Ice::CommunicatorHolder client{Ice::initialize()};
    const auto proxy_text = fmt::format("{}:{}", grid.master->locator_text(), grid.slaves.front()->client_endpoint());
    constexpr std::size_t threads = 4;
    std::vector<std::unique_ptr<resolver>> resolvers;
    resolvers.reserve(threads);
    for (std::size_t n = 0; n < threads; ++n) {
      resolvers.push_back(
          std::make_unique<resolver>(connect_locator(client.communicator(), proxy_text), /*pause=*/0us));
    }
    std::this_thread::sleep_for(200ms);  // tidy: allow, because this is the warm-up, which the measurement leaves out
    for (const auto& worker : resolvers) worker->reset();
    grid.master->child().kill();
    std::this_thread::sleep_for(1s);  // tidy: allow, because this is the period that is measured
    double failure_count = 0;
    clock::duration longest{};
    for (const auto& worker : resolvers) {
      failure_count += worker->failures();
      longest = std::max(longest, worker->longest_gap());
    }
    column(failures, contender).push_back(failure_count);
    column(gap, contender).push_back(to_milliseconds(longest));
  });
  env.rows.push_back(std::move(failures));
  env.rows.push_back(std::move(gap));
}

void measure_stalled_slave(context& env) {
  stall_rows killed{"killed", /*change_max_ms=*/1000};
  stall_rows paused{"paused with SIGSTOP", /*change_max_ms=*/2500};
  for (const auto contender : env.settings.products) {
    // icegridregistry (`product::stock`) stalls for a minute in each run, so it is measured only once.
    const int runs = contender == product::stock ? 1 : env.settings.rounds;
    for (int n = 0; n < runs; ++n) {
      for (auto* rows : {&killed, &paused}) {
        print_progress(fmt::format("  {}: a slave is {}", to_text(contender), rows->fault));
        auto grid = start_grid(env.settings.programs, contender, env.folder, /*slaves=*/2);
        fill_objects(*grid.master, /*count=*/10);
        std::uint64_t next_object = 10;
        grid.slaves.back()->wait_for_object(object_name(9));
        auto& victim = grid.slaves.front()->child();
        measure_stall(env, grid, *rows, next_object, [&] { rows == &killed ? victim.kill() : victim.suspend(); });
      }
    }
  }
  killed.add_rows(env);
  paused.add_rows(env);
}

}  // namespace muster::bench
