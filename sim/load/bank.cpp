#include "sim/load/bank.hpp"

#include <stdexcept>
#include <utility>

#include "muster/actor/coroutine.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/routing/path_router.hpp"

namespace muster::sim::load {
namespace {

using namespace std::chrono_literals;
using programs::process;

constexpr std::size_t blocking_threads = 4;
constexpr duration write_time = 20ms;
constexpr duration job_time = 20ms;

constexpr std::size_t shared_slot_count = 12;
constexpr std::size_t keys_per_role = 30;

struct job {
  static constexpr std::string_view message_name = "sim.load.job";
  using reply = void;
  std::uint64_t number{0};
  std::string user{};
  duration length{job_time};
  bool is_bad{false};
};

/// Writes to the journal. With `from` and `to` it is a transfer.
struct booking {
  static constexpr std::string_view message_name = "sim.load.booking";
  using reply = void;
  std::uint64_t number{0};
  std::string from{};
  std::string to{};
};

/// A step of a transfer.
struct posting {
  static constexpr std::string_view message_name = "sim.load.posting";
  using reply = void;
  std::uint64_t number{0};
  bool informs_ledger{false};
};

using account_message = std::variant<booking, posting>;

/// Takes the time that a job asks for.
struct clerk {
  checker* checks;
  const process* host;

  template <typename Context>
  awaitable<void> operator()(Context& self, job wanted) const {
    checker::handling handling{*checks, wanted.number, *host};
    if (wanted.is_bad) {
      handling.finish();
      throw std::runtime_error{"a bad request"};
    }
    auto work = self.sleep(wanted.length);
    co_await work;
    handling.finish();
  }
};

struct ledger_keeper : actor_of<job> {
  explicit ledger_keeper(clerk work) noexcept : work_{work} {}
  awaitable<void> receive(context& self, job wanted) const { return work_(self, std::move(wanted)); }

 private:
  clerk work_;
};

std::string_view name_of(target to) {
  switch (to) {
    case target::ledger: return "job for the singleton";
    case target::deposit: return "deposit";
    case target::transfer: return "transfer";
    case target::quote:
    case target::bad_quote: return "quote";
    default: return "job for a worker";
  }
}

}  // namespace

struct bank::branch {
  service_host host;
  path_router<job> random_path;
  group_router<job> hashed_group;
  path_router<job> hashed_path;
  cluster::singleton<job> ledger;
  entities<account_message> accounts;
};

class bank::account : public actor_of<account_message> {
 public:
  account(const std::string& /*key*/, bank* owner, const process* host) : bank_{*owner}, host_{*host} {}

  awaitable<void> receive(context& self, booking wanted) {
    checker::handling handling{bank_.checker_, wanted.number, host_};
    auto write = self.run_blocking([] {});
    co_await write;
    if (wanted.from.empty()) co_return handling.finish();
    auto audit = self.sleep(100ms);
    co_await audit;
    for (const bool is_payee : {false, true}) {
      const posting step{bank_.checker_.handle_step(host_, "posting"), /*informs_ledger=*/is_payee};
      auto posted = ask_in_own_trace(self, own_branch().accounts.ref(is_payee ? wanted.to : wanted.from), step);
      co_await posted;
      bank_.checker_.handle_outcome(step.number, posted.outcome());
      if (!posted) co_return handling.finish(posted.error().message);
    }
    handling.finish();
  }

  awaitable<void> receive(context& self, posting wanted) {
    checker::handling handling{bank_.checker_, wanted.number, host_};
    if (!wanted.informs_ledger) co_return handling.finish();
    const job entry{.number = bank_.checker_.handle_step(host_, "ledger entry"), .length = 2ms};
    auto entered = ask_in_own_trace(self, own_branch().ledger.ref(), entry);
    co_await entered;
    bank_.checker_.handle_outcome(entry.number, entered.outcome());
    handling.finish(entered ? "" : entered.error().message);
  }

 private:
  template <typename Ref, typename Step>
  static awaitable<void> ask_in_own_trace(context& self, const Ref& to, const Step& step) {
    const trace_scope traced{checker::trace_of(step.number)};
    return self.ask(to, step, step_timeout);
  }
  [[nodiscard]] const branch& own_branch() const { return *bank_.branches_.at(&host_); }

  bank& bank_;
  const process& host_;
};

namespace {

const service_key<job> worker_key{"workers"};
const service_key<job> quote_key{"quotes"};
const service_key<job> ledger_key{"ledger"};

}  // namespace

bank::bank(programs::run_state& run, checker& checks, sabotage defect)
    : run_{run}, checker_{checks}, defect_{defect}, has_mutual_transfers_{run.random.chance(1, 2)} {
  for (int candidate = 0; keys_.size() < 3 * keys_per_role; ++candidate) {
    std::string key = fmt::format("account-{}", candidate);
    if (placement::slot_of(placement::layout::entities, key) < shared_slot_count) keys_.push_back(std::move(key));
  }
}

bank::~bank() = default;

void bank::start(process& started) {
  started.executor->set_blocking_threads(blocking_threads, write_time);
  actor_system& system = *started.system;
  const service_host host{system, started.node};
  const clerk work{&checker_, &started};
  const shedding sheds = defect_ == sabotage::never_sheds ? shedding::never : shedding::early;
  host.offer(worker_key, {.name = "worker", .sheds = sheds}, work);
  host.offer(quote_key, {.coroutines_max = 100}, work);

  placement_options options{.members_min = run_.node_count / 2 + 1};
  receipts_.host(started, options);
  if (defect_ == sabotage::hands_over_at_once) options.handover_timeout = 1ms;
  placement_options account_options = options;
  if (has_mutual_transfers_) account_options.actors.coroutines_max = 1000;
  const well_known_path<job> path{"/user/worker"};
  const auto by_user = defect_ == sabotage::hashes_at_random
                           ? group_router<job>::random(run_.random())
                           : group_router<job>::by_hash([](const job& sent) { return std::string_view{sent.user}; });
  auto& added = branches_[&started] = std::make_unique<branch>(
      branch{.host = host,
             .random_path = {system, started.node, path, /*role=*/{}, path_router<job>::random(run_.random())},
             .hashed_group = {host.receptionist(), worker_key, by_user},
             .hashed_path = {system, started.node, path, /*role=*/{}, by_user},
             .ledger = {system, started.node, host.receptionist(), ledger_key, options},
             .accounts = {system, started.node, "account", account_options}});
  added->ledger.host<ledger_keeper>(work);
  added->accounts.host<account>(this, &started);
}

const std::string& bank::random_key(std::size_t first, std::size_t count) {
  return keys_[first + run_.random.below(count)];
}

void bank::ask(const process& from, target to, std::uint64_t user) {
  const branch& local = *branches_.at(&from);
  const bool is_hashed = to == target::hashed_group || to == target::hashed_path;
  job wanted{.user = fmt::format("user-{}", user), .is_bad = to == target::bad_quote};
  wanted.number = checker_.handle_send(from, name_of(to), is_hashed ? wanted.user : "");
  const trace_scope traced{checker::trace_of(wanted.number)};
  const auto on_outcome = [this, number = wanted.number, is_bad = wanted.is_bad](result<void> outcome) {
    if (!outcome && defect_ == sabotage::calls_all_safe) outcome.error().has_reached_no_handler = true;
    checker_.handle_outcome(number, is_bad ? result<void>{} : outcome);
  };
  const auto book = [&](const std::string& key, booking entry) {
    from.system->ask(local.accounts.ref(key), std::move(entry), timeout, on_outcome);
  };
  switch (to) {
    case target::service: return local.host.service(worker_key).ask(wanted, timeout, on_outcome);
    case target::local_service:
      return local.host.service(worker_key, {.prefers_local = true}).ask(wanted, timeout, on_outcome);
    case target::random_path: return local.random_path.ask(wanted, timeout, on_outcome);
    case target::hashed_group: return local.hashed_group.ask(wanted, timeout, on_outcome);
    case target::hashed_path: return local.hashed_path.ask(wanted, timeout, on_outcome);
    case target::ledger: return from.system->ask(local.ledger.ref(), wanted, timeout, on_outcome);
    case target::deposit: return book(fmt::format("saver-{}", run_.random.below(100'000)), {wanted.number});
    case target::transfer:
      if (has_mutual_transfers_) return book(random_key(0, 8), {wanted.number, random_key(0, 8), random_key(0, 8)});
      // Without interleaving, an account must not wait for one that may wait for it.
      return book(keys_[wanted.number % keys_per_role], {wanted.number, random_key(keys_per_role, keys_per_role),
                                                         random_key(2 * keys_per_role, keys_per_role)});
    case target::quote:
    case target::bad_quote:
      wanted.length = 200ms;
      return local.host.service(quote_key).ask(wanted, timeout, on_outcome);
  }
}

}  // namespace muster::sim::load
