// A program written against release 0.8.0. It uses what this release added to the library, the options of the pool and
// an executor of its own, and includes no standard header. It links muster::actors. Never edit it: if it fails, the
// library has broken its promise.

#include "muster/actor/executor_figures.hpp"
#include "muster/muster.hpp"

using namespace std::chrono_literals;

struct seal {
  enum class fault : std::uint8_t { none, in_write, in_read };
  fault flaw{fault::none};
};

template <>
struct muster::codec<seal> {
  static void write(const seal& value, message::writer& into) {
    if (value.flaw == seal::fault::in_write) into.set_failed("the seal is missing");
    message::write(into, value.flaw == seal::fault::in_read);
  }
  static seal read(message::reader& from) {
    if (message::read<bool>(from)) from.set_failed("the seal is broken");
    return {};
  }
};

struct download {
  static constexpr std::string_view message_name = "shop.download";
  using reply = std::string;
  std::uint32_t reply_bytes{0};
  seal mark{};
};

struct job {
  static constexpr std::string_view message_name = "shop.job";
  int number{0};
};

struct twice {
  using reply = int;
  int number{0};
};

namespace {

constexpr auto patience = 60s;
constexpr auto forever = std::chrono::seconds::max();
const muster::cluster_key<job> printers{"printers"};
const muster::cluster_key<download> downloads{"downloads"};

void expect(bool holds, int line = __builtin_LINE()) {
  if (holds) return;
  fmt::print(stderr, "line {} does not hold\n", line);
  std::abort();
}

void wait_until(const std::function<bool()>& holds, int line = __builtin_LINE()) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  while (!holds()) {
    expect(std::chrono::steady_clock::now() < deadline, line);
    std::this_thread::sleep_for(10ms);  // tidy: allow, because it polls a condition
  }
}

bool is_refused(const std::function<void()>& call) {
  try {
    call();
  } catch (const muster::refused&) {
    return true;
  }
  return false;
}

class printer : public muster::actor_of<job> {
 public:
  void on_start(context& self) override {
    self.receptionist().tell(muster::receptionist::register_{printers, self.self()}.while_alive());
  }
  void receive(context& self, job work) {
    self.write(muster::event{muster::severity::debug, "job_printed"}.with("number", work.number));
    self.system().begin_shutdown();
  }
};

class clerk : public muster::actor_of<muster::listing<job>, muster::subscribe_rejected<job>> {
 public:
  void on_start(context& self) override {
    self.receptionist().tell(muster::receptionist::subscribe{printers, self.self()});
  }
  void receive(const muster::listing<job>& listing) {
    if (listing.refs.empty()) return;
    expect(listing.refs.front() == listing.refs.back());
    listing.refs.front().tell(job{1});
  }
  void receive(const muster::subscribe_rejected<job>& rejection) {
    std::ostringstream out;
    out << "cannot subscribe to " << rejection.key << ": " << rejection.reason;
    throw std::runtime_error{out.str()};
  }
};

void use_context() {
  muster::node node;
  expect(is_refused([&] { static_cast<void>(node.receptionist().lookup(printers).refs.front()); }));
  expect(is_refused([&] { static_cast<void>(node.receptionist().lookup(printers).refs[0]); }));
  node.spawn<printer>({.name = "laser", .batch_max = 1});
  node.spawn<clerk>("clerk");
  expect(node.run() == 0);
}

void use_durations() {
  using work = std::variant<int, std::unique_ptr<int>>;
  std::atomic<int> ticks{0};
  const muster::node node;
  const auto timer = node.spawn<work>("timer", [&](auto& self, const work& next) {
    if (next.index() == 0) {
      expect(std::get<int>(next) == 1);
      ++ticks;
      return;
    }
    expect(is_refused([&] { self.every(0s, 0); }));
    self.every(0.005s, 1);
    self.every(std::chrono::hours::max(), 2);
    self.after(forever, 3);
  });
  timer.tell(std::make_unique<int>());
  wait_until([&] { return ticks >= 2; });
  const auto doubler = node.spawn<twice>("doubler", [](twice wanted) { return 2 * wanted.number; });
  expect(node.system().ask(doubler, twice{1}, 59.5s).get().value() == 2);
  expect(node.system().ask(doubler, twice{2}, forever).get().value() == 4);
  expect(muster::wait_for_room(node.system(), doubler, 1.5min).has_value());
  expect(node.system().shutdown(forever).has_value());
}

void use_printing() {
  const muster::node node;
  std::ostringstream out;
  out << muster::error{muster::errc::conflict, "no"} << ' ' << muster::errc::conflict << ' '
      << node.spawn<int>("a", [](int) {}) << ' ' << printers << ' '
      << muster::receptionist::rejection::max_subscribers_total << ' ' << muster::dead_letter_reason::stopped;
  expect(out.str() == "no conflict /user/a printers max_subscribers_total stopped");
  expect(fmt::format("{} {:>8}", muster::errc::conflict, muster::dead_letter_reason::stopped) == "conflict  stopped");
}

void use_causes_of_rejections() {
  static_assert(muster::sendable<download>);
  const muster::node shop{{.properties = {{"cluster.frame-bytes-max", "8388608"}}}, {.log = nullptr}};
  const muster::node till{{.seeds = {shop.address()}}, {.log = nullptr}};
  shop.offer(downloads, [](const download& request) { return std::string(request.reply_bytes, 'x'); });
  const auto ask = [&](download request) { return till.service(downloads).ask(request, patience).get(); };
  expect(ask({.reply_bytes = 1'000'000}).value() == std::string(1'000'000, 'x'));

  const auto too_large = ask({.reply_bytes = 5'000'000});
  expect(!too_large && too_large.error().code == muster::errc::limit_exceeded);
  const auto unread = ask({.mark = {seal::fault::in_read}});
  expect(!unread && unread.error().code == muster::errc::incompatible);
  expect(unread.error().message.find("the seal is broken") != std::string::npos);
  const auto unwritten = ask({.mark = {seal::fault::in_write}});
  expect(!unwritten && unwritten.error().message.find("the seal is missing") != std::string::npos);
}

/// Runs an actor on each kind of thread, and a timer.
void run_actors_on(std::shared_ptr<muster::actor_executor> executor) {
  std::atomic<bool> has_rung{false};
  muster::actor_system system{"shop", {.runs_on = std::move(executor)}};
  using threads = muster::actor_threads;
  for (const auto kind : {threads::shared, threads::blocking, threads::own}) {
    const auto doubler = system.spawn<twice>({.threads = kind}, [](twice wanted) { return 2 * wanted.number; });
    for (int number = 0; number < 100; ++number) {
      expect(system.ask(doubler, twice{number}, patience).get().value() == 2 * number);
    }
  }
  const auto alarm = system.spawn<bool>("alarm", [&](auto& self, bool is_due) {
    has_rung = is_due;
    if (!is_due) self.after(1ms, true);
  });
  alarm.tell(false);
  wait_until([&] { return has_rung.load(); });
  expect(system.shutdown(patience).has_value());
}

void use_pool_options() {
  const muster::os::actor_pool::options options{
      .threads = 3, .name = "shop", .tellers_help = false, .blocking_threads = 2, .spin = 20us, .slow_turn = 30s};
  const auto pool = muster::os::actor_pool::make(options).value();
  expect(pool->threads() == 3);
  pool->set_slow_turn(0.75min);
  run_actors_on(pool);
  const auto invalid = muster::os::actor_pool::make({.blocking_threads = 0});
  expect(!invalid && invalid.error().code == muster::errc::invalid_argument);
}

/// Runs all turns on one thread, in the order of their arrival. It overrides every virtual function.
class single_thread final : public muster::actor_executor {
 public:
  ~single_thread() override {
    change([&] { is_stopping_ = true; });
    thread_.join();
  }

  muster::result<void> admit(muster::runnable& work) override {
    expect(work.turns() == muster::turn_kind::own_thread);
    ++admitted;
    return {};
  }
  void dismiss(muster::runnable& /*work*/) override { ++dismissed; }
  void execute(muster::runnable& work) override {
    change([&] {
      work.queued_next = nullptr;
      (first_ == nullptr ? first_ : last_->queued_next) = &work;
      last_ = &work;
    });
  }
  void execute_first(muster::runnable& work) override { execute(work); }
  void execute_here(muster::runnable& work) override {
    expect(work.can_run_inline() && work.suits_tellers() && work.is_brief() && !is_running_inline());
    execute(work);
  }
  bool is_at_teller() const noexcept override { return false; }
  void hand_over() override {}

  muster::instant now() const override { return read_clock(); }
  std::function<muster::instant()> clock_for_senders() const override { return &read_clock; }
  muster::actor_kernel::executor_figures thread_figures() const override { return {}; }
  muster::duration blocking_delay() const override { return muster::duration{0}; }

  void wake_at(muster::instant wake_time, std::shared_ptr<muster::runnable> work) override {
    change([&] {
      if (wake_time == muster::instant_never) {
        alarms_.erase(work);
      } else {
        alarms_[work] = wake_time;
      }
    });
  }
  bool wait(const std::atomic<bool>& flag, muster::instant deadline) override {
    std::unique_lock lock{mutex_};
    while (!flag && now() < deadline) wait_for_change(lock, deadline);
    return flag;
  }
  void notify() override {
    change([] {});
  }

  std::atomic<int> admitted{0};
  std::atomic<int> dismissed{0};

 private:
  static muster::instant read_clock() { return muster::instant{std::chrono::steady_clock::now().time_since_epoch()}; }

  void change(const std::function<void()>& action) {
    const std::scoped_lock lock{mutex_};
    action();
    changed_.notify_all();
  }
  void wait_for_change(std::unique_lock<std::mutex>& lock, muster::instant deadline) {
    changed_.wait_for(lock, std::min<muster::duration>(deadline - now(), 1h));
  }

  void run() {
    std::unique_lock lock{mutex_};
    while (first_ != nullptr || !is_stopping_) {
      const auto alarm = std::ranges::min_element(alarms_, {}, [](const auto& entry) { return entry.second; });
      const auto wake_time = alarm == alarms_.end() ? muster::instant_never : alarm->second;
      if (wake_time <= now()) {
        auto work = std::move(alarms_.extract(alarm).key());
        lock.unlock();
        std::exchange(work, nullptr)->run();
        lock.lock();
      } else if (first_ != nullptr) {
        auto* work = std::exchange(first_, first_->queued_next);
        lock.unlock();
        work->run();
        lock.lock();
      } else {
        wait_for_change(lock, wake_time);
      }
    }
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  muster::runnable* first_{nullptr};
  muster::runnable* last_{nullptr};
  std::map<std::shared_ptr<muster::runnable>, muster::instant> alarms_;
  bool is_stopping_{false};
  std::thread thread_{[this] { run(); }};
};

void use_own_executor() {
  const auto executor = std::make_shared<single_thread>();
  run_actors_on(executor);
  expect(executor->admitted == 1);
  wait_until([&] { return executor->dismissed == 1; });
}

}  // namespace

int main() {
  use_context();
  use_durations();
  use_printing();
  use_causes_of_rejections();
  use_pool_options();
  use_own_executor();
  fmt::print("done\n");
}
