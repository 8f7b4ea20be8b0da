// bin/bench-workloads-sobjectizer runs the workloads with SObjectizer (5.8). See bench/workloads/README.md.
//
// Like Muster's, its pool has a queue for each agent and batches of 64 messages. Its idle threads spin for 1 ms, which
// is SObjectizer's default.
#include <cstddef>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include <so_5/all.hpp>

#include "bench/workloads/program.hpp"

namespace muster::bench::workloads {
namespace {

using so_5::mbox_t;
using so_5::send;

struct go final : so_5::signal_t {};

/// An agent that keeps its subscriptions in a vector, which is the cheapest storage for a few.
class small_agent : public so_5::agent_t {
 public:
  small_agent(context_t context, std::size_t subscriptions)
      : agent_t{std::move(context) + so_5::vector_based_subscription_storage_factory(subscriptions)} {}
};

/// Calls `handler(mhood_t<Message>)` for each message.
template <typename Message, typename Handler>
class function_agent final : public small_agent {
 public:
  function_agent(context_t context, Handler handler)
      : small_agent{std::move(context), /*subscriptions=*/1}, handler_{std::move(handler)} {}
  void so_define_agent() override {
    so_subscribe_self().event([this](mhood_t<Message> message) { handler_(message); });
  }

 private:
  Handler handler_;
};

/// The environment and the thread pool of one run.
class harness {
 public:
  explicit harness(run& current) : run_{current} {
    namespace pool = so_5::disp::thread_pool;
    const bool is_lazy = current.setting() == "lazy";
    pool::disp_params_t settings;
    settings.thread_count(current.threads());
    settings.tune_queue_params([is_lazy](auto& queue) { queue.next_thread_wakeup_threshold(is_lazy ? 1 : 0); });
    binder_ = pool::make_dispatcher(system_.environment(), "pool", settings)
                  .binder(pool::bind_params_t{}.fifo(pool::fifo_t::individual).max_demands_at_once(64));
  }

  [[nodiscard]] const so_5::disp_binder_shptr_t& binder() const noexcept { return binder_; }

  template <typename Agent, typename... Args>
  mbox_t spawn(const Args&... args) {
    return system_.environment().introduce_coop(
        binder_, [&](so_5::coop_t& cooperation) { return cooperation.make_agent<Agent>(args...)->so_direct_mbox(); });
  }
  template <typename Message, typename Handler>
  mbox_t spawn_function(const Handler& handler) {
    return spawn<function_agent<Message, Handler>>(handler);
  }

  /// Spawns an agent that finishes the run with the sum of `count` numbers.
  mbox_t spawn_collector(number count) {
    return spawn_function<number>([&current = run_, numbers = tally{count}](auto& value) mutable {
      if (numbers.add(*value)) current.finish(numbers.sum);
    });
  }

  /// Measures the run, and then stops all agents. They may therefore refer to the local variables of the caller.
  void measure(const std::function<void()>& start) {
    run_.measure(start);
    system_.stop_then_join();
  }

 private:
  run& run_;
  so_5::wrapped_env_t system_;
  so_5::disp_binder_shptr_t binder_;
};

// --- ping_pong ---

struct echo_request {
  number value;
  mbox_t client;
};

void run_ping_pong(run& current, harness& actors) {
  const mbox_t server =
      actors.spawn_function<echo_request>([](auto& request) { send<number>(request->client, request->value); });
  mbox_t client;
  client = actors.spawn_function<number>([&, replies = tally{current.size()}](auto& value) mutable {
    replies.add(*value) ? current.finish(replies.sum) : send<echo_request>(server, *value + 1, client);
  });
  actors.measure([&] { send<echo_request>(server, number{0}, client); });
}

// --- ring ---

struct token {
  number hops_left;
  number sum;
};

void run_ring(run& current, harness& actors) {
  std::vector<mbox_t> members(ring_members);
  for (number i = 0; i < ring_members; ++i) {
    members[i] = actors.spawn_function<token>([&current, &next = members[(i + 1) % ring_members], i](auto& held) {
      held->hops_left == 0 ? current.finish(held->sum) : send<token>(next, held->hops_left - 1, held->sum + i);
    });
  }
  actors.measure([&] { send<token>(members[0], current.size(), number{0}); });
}

// --- counting and many_to_one ---

void run_senders(run& current, harness& actors, number sender_count) {
  const number share = current.size() / sender_count;
  const mbox_t collector = actors.spawn_collector(current.size());
  std::vector<mbox_t> senders(sender_count);
  for (number i = 0; i < sender_count; ++i) {
    senders[i] = actors.spawn_function<go>([&collector, share, first = i * share](auto&) {
      for (number value = first; value < first + share; ++value) send<number>(collector, value);
    });
  }
  actors.measure([&] {
    for (const mbox_t& sender : senders) send<go>(sender);
  });
}

// --- fork_throughput ---

void run_fork_throughput(run& current, harness& actors) {
  const mbox_t collector = actors.spawn_collector(fork_workers);
  std::vector<mbox_t> workers(fork_workers);
  for (mbox_t& worker : workers) {
    worker = actors.spawn_function<number>([&, jobs = tally{current.size() / fork_workers}](auto& job) mutable {
      compute(fork_job_steps);
      if (jobs.add(*job)) send<number>(collector, jobs.sum);
    });
  }
  const mbox_t dealer = actors.spawn_function<go>([&workers, size = current.size()](auto&) {
    for (number job = 0; job < size; ++job) send<number>(workers[job % fork_workers], job);
  });
  actors.measure([&] { send<go>(dealer); });
}

// --- parallel_work ---

void run_parallel_work(run& current, harness& actors) {
  std::vector<mbox_t> workers(parallel_workers);
  const auto deal_from = [&](number job) {
    for (const mbox_t& worker : workers) send<number>(worker, job++);
  };
  const mbox_t dealer = actors.spawn_function<number>([&, replies = tally{current.size()}](auto& job) mutable {
    if (replies.add(*job)) return current.finish(replies.sum);
    if (replies.missing % parallel_workers == 0) deal_from(current.size() - replies.missing);
  });
  for (mbox_t& worker : workers) {
    worker = actors.spawn_function<number>([&](auto& job) {
      compute(parallel_job_steps);
      send<number>(dealer, *job);
    });
  }
  actors.measure([&] { deal_from(0); });
}

// --- skynet ---

/// Siblings share one cooperation, which their parent deregisters. That is cheaper than one for each agent.
class branch final : public small_agent {
 public:
  branch(context_t context, const harness* actors, mbox_t parent, leaf_range leaves)
      : small_agent{std::move(context), /*subscriptions=*/1},
        actors_{actors},
        parent_{std::move(parent)},
        leaves_{leaves} {}

  void so_evt_start() override {
    if (leaves_.count == 1) return send<number>(parent_, leaves_.first);
    so_subscribe_self().event([this](number sum) { handle_sum(sum); });
    auto cooperation = so_5::create_child_coop(*this, actors_->binder());
    children_.missing =
        split(leaves_, [&](leaf_range part) { cooperation->make_agent<branch>(actors_, so_direct_mbox(), part); });
    family_ = so_environment().register_coop(std::move(cooperation));
  }

 private:
  void handle_sum(number sum) {
    if (!children_.add(sum)) return;
    send<number>(parent_, children_.sum);
    so_environment().deregister_coop(family_, so_5::dereg_reason::normal);
  }

  const harness* actors_;
  mbox_t parent_;
  leaf_range leaves_;
  tally children_;
  so_5::coop_handle_t family_;
};

void run_skynet(run& current, harness& actors) {
  const mbox_t collector = actors.spawn_collector(/*count=*/1);
  actors.measure([&] { actors.spawn<branch>(&actors, collector, leaf_range{0, current.size()}); });
}

// --- big ---

struct ping {
  number from;
};
struct pong {
  number from;
};

struct big_group {
  run& current;
  mbox_t collector;
  std::vector<mbox_t> members{};
};

class big_member final : public small_agent {
 public:
  big_member(context_t context, const big_group* group, number position)
      : small_agent{std::move(context), /*subscriptions=*/3}, group_{*group}, position_{position}, random_{position} {}

  void so_define_agent() override {
    so_subscribe_self()
        .event([this](const ping& request) { send<pong>(group_.members[request.from], position_); })
        .event([this](const pong& reply) { handle_pong(reply.from); })
        .event([this](mhood_t<go>) { send_ping(); });
  }

 private:
  void handle_pong(number from) {
    if (from != awaited_) group_.current.fail("a pong came from the wrong actor");
    ++pongs_ == group_.current.size() / big_members ? send<number>(group_.collector, pongs_) : send_ping();
  }
  void send_ping() {
    awaited_ = random_.below(big_members);
    send<ping>(group_.members[awaited_], position_);
  }

  const big_group& group_;
  number position_;
  dice random_;
  number awaited_{0};
  number pongs_{0};
};

void run_big(run& current, harness& actors) {
  big_group group{current, actors.spawn_collector(big_members)};
  for (number i = 0; i < big_members; ++i) group.members.push_back(actors.spawn<big_member>(&group, i));
  actors.measure([&] {
    for (const mbox_t& member : group.members) send<go>(member);
  });
}

// --- bank ---

/// Moves money to the account `to`. It is a credit if that is the receiving account, and otherwise a transfer.
struct order {
  number to;
  number cents;
  mbox_t reply_to;
};
struct receipt {
  number balance;
};
struct audit final : so_5::signal_t {};

struct bank {
  run& current;
  mbox_t collector;
  std::vector<mbox_t> accounts{};
};

/// SObjectizer has no ask, so an account queues further orders itself while it waits for a receipt.
class account final : public small_agent {
 public:
  account(context_t context, const bank* owner, number position)
      : small_agent{std::move(context), /*subscriptions=*/3}, bank_{*owner}, position_{position} {}

  void so_define_agent() override {
    so_subscribe_self()
        .event([this](const order& next) { waiting_teller_ ? backlog_.push_back(next) : handle_order(next); })
        .event([this](const receipt&) { handle_receipt(); })
        .event([this](mhood_t<audit>) { send<number>(bank_.collector, position_ * balance_); });
  }

 private:
  void handle_order(const order& next) {
    if (next.to == position_) return send<receipt>(next.reply_to, balance_ += next.cents);
    balance_ -= next.cents;
    waiting_teller_ = next.reply_to;
    send<order>(bank_.accounts[next.to], next.to, next.cents, so_direct_mbox());
  }
  void handle_receipt() {
    send<receipt>(std::exchange(waiting_teller_, {}), balance_);
    for (; !waiting_teller_ && !backlog_.empty(); backlog_.pop_front()) handle_order(backlog_.front());
  }

  const bank& bank_;
  number position_;
  number balance_{0};
  mbox_t waiting_teller_;
  std::deque<order> backlog_;
};

class teller final : public small_agent {
 public:
  teller(context_t context, const bank* owner, number position, mbox_t auditor)
      : small_agent{std::move(context), /*subscriptions=*/2},
        bank_{*owner},
        random_{position},
        auditor_{std::move(auditor)} {}

  void so_define_agent() override {
    so_subscribe_self().event([this](const receipt&) { pay(); }).event([this](mhood_t<go>) { pay(); });
  }

 private:
  void pay() {
    if (payments_++ == bank_.current.size() / bank_tellers) return send<go>(auditor_);
    const payment next = next_payment(random_);
    send<order>(bank_.accounts[next.from], next.to, next.cents, so_direct_mbox());
  }

  const bank& bank_;
  dice random_;
  mbox_t auditor_;
  number payments_{0};
};

void run_bank(run& current, harness& actors) {
  bank shared{current, actors.spawn_collector(bank_accounts)};
  for (number i = 0; i < bank_accounts; ++i) shared.accounts.push_back(actors.spawn<account>(&shared, i));
  const mbox_t auditor = actors.spawn_function<go>([&shared, busy_tellers = bank_tellers](auto&) mutable {
    if (--busy_tellers != 0) return;
    for (const mbox_t& each : shared.accounts) send<audit>(each);
  });
  std::vector<mbox_t> tellers(bank_tellers);
  for (number i = 0; i < bank_tellers; ++i) tellers[i] = actors.spawn<teller>(&shared, i, auditor);
  actors.measure([&] {
    for (const mbox_t& each : tellers) send<go>(each);
  });
}

// --- pipeline ---

/// A stage changes the block in place and passes the same message on, which is SObjectizer's idiom for pipelines.
void run_pipeline(run& current, harness& actors) {
  using mutable_block = so_5::mutable_msg<block>;
  mbox_t head;
  const mbox_t source = actors.spawn_function<go>([&, sent = number{0}](auto&) mutable {
    for (number i = 0; i < pipeline_burst && sent < current.size(); ++i) send<mutable_block>(head, make_block(sent++));
  });
  head = actors.spawn_function<mutable_block>([&, seen = number{0}](auto& arrived) mutable {
    if (!is_finished_block(*arrived, seen)) current.fail("a block is wrong or out of order");
    if (++seen == current.size()) return current.finish(seen);
    if (seen % pipeline_burst == 0) send<go>(source);
  });
  for (number i = 0; i < pipeline_stages; ++i) {
    head = actors.spawn_function<mutable_block>([next = head](auto& passing) {
      transform(*passing);
      send(next, std::move(passing));
    });
  }
  actors.measure([&] {
    for (number i = 0; i < pipeline_open_bursts; ++i) send<go>(source);
  });
}

void execute(run& current) {
  harness actors{current};
  switch (current.id()) {
    case workload_id::ping_pong: return run_ping_pong(current, actors);
    case workload_id::ring: return run_ring(current, actors);
    case workload_id::counting: return run_senders(current, actors, /*sender_count=*/1);
    case workload_id::many_to_one: return run_senders(current, actors, many_to_one_senders);
    case workload_id::fork_throughput: return run_fork_throughput(current, actors);
    case workload_id::parallel_work: return run_parallel_work(current, actors);
    case workload_id::skynet: return run_skynet(current, actors);
    case workload_id::big: return run_big(current, actors);
    case workload_id::bank: return run_bank(current, actors);
    case workload_id::pipeline: return run_pipeline(current, actors);
  }
}

}  // namespace
}  // namespace muster::bench::workloads

int main(int argc, char** argv) {
  using namespace muster::bench::workloads;
  return run_program(argc, argv, {"SObjectizer", {"eager", "lazy"}, execute});
}
