#include "bench/workloads/muster_workloads.hpp"

#include <chrono>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/coroutine.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/receptionist/receptionist.hpp"

namespace muster::bench::workloads {
namespace {

constexpr std::chrono::seconds timeout{60};

struct go {};

/// The actor system of one run.
class harness {
 public:
  explicit harness(run& current)
      : run_{current}, system_{"workload", {.runs_on = os::actor_pool::make({.threads = current.threads()}).value()}} {
    if (current.setting() == "registered") services_ = receptionist::start(system_, nullptr);
  }

  [[nodiscard]] actor_system& system() noexcept { return system_; }

  /// Spawns a long-lived actor. With the setting `registered`, it also registers the actor under the key `role`.
  template <typename T, typename... Args>
  auto spawn(std::string_view role, Args&&... args) {
    auto spawned = system_.spawn<T>("", std::forward<Args>(args)...);
    if (services_) register_under(role, spawned);
    return spawned;
  }

  /// Spawns an actor that finishes the run with the sum of `count` numbers.
  actor_ref<number> spawn_collector(number count) {
    return spawn<number>("collector", [&current = run_, numbers = tally{count}](number value) mutable {
      if (numbers.add(value)) current.finish(numbers.sum);
    });
  }

  /// Measures the run, and then stops all actors. They may therefore refer to the local variables of the caller.
  void measure(const std::function<void()>& start) {
    run_.measure(start);
    if (const auto stopped = system_.shutdown(timeout); !stopped) run_.fail(stopped.error().message);
  }

 private:
  template <typename Message>
  void register_under(std::string_view role, const actor_ref<Message>& service) {
    const auto make_request = [&](const actor_ref<receptionist::registered>& reply_to) {
      return receptionist::register_{service_key<Message>{role}, service, reply_to};
    };
    const auto answer = system_.ask<receptionist::registered>(services_->ref(), make_request, timeout).get();
    if (!answer) run_.fail(answer.error().message);
  }

  run& run_;
  actor_system system_;
  std::optional<receptionist::handle> services_;
};

// --- ping_pong ---

struct echo_request {
  number value{0};
  actor_ref<number> client{};
};

void run_ping_pong(run& current, harness& actors) {
  const auto server =
      actors.spawn<echo_request>("server", [](const echo_request& request) { request.client.tell(request.value); });
  const auto client = actors.system().spawn<number>(
      "", [&, replies = tally{current.size()}](actor_context<number>& self, number value) mutable {
        replies.add(value) ? current.finish(replies.sum) : server.tell({value + 1, self.self()});
      });
  actors.measure([&] { server.tell({0, client}); });
}

// --- ring ---

struct token {
  number hops_left{0};
  number sum{0};
};

void run_ring(run& current, harness& actors) {
  std::vector<actor_ref<token>> members(ring_members);
  for (number i = 0; i < ring_members; ++i) {
    members[i] = actors.spawn<token>("member", [&current, &next = members[(i + 1) % ring_members], i](token held) {
      held.hops_left == 0 ? current.finish(held.sum) : next.tell({held.hops_left - 1, held.sum + i});
    });
  }
  actors.measure([&] { members[0].tell({current.size(), 0}); });
}

// --- counting and many_to_one ---

void run_senders(run& current, harness& actors, number sender_count) {
  const number share = current.size() / sender_count;
  const auto collector = actors.spawn_collector(current.size());
  std::vector<actor_ref<go>> senders(sender_count);
  for (number i = 0; i < sender_count; ++i) {
    senders[i] = actors.spawn<go>("sender", [&collector, share, first = i * share](go) {
      for (number value = first; value < first + share; ++value) collector.tell(value);
    });
  }
  actors.measure([&] {
    for (const auto& sender : senders) sender.tell({});
  });
}

// --- fork_throughput ---

void run_fork_throughput(run& current, harness& actors) {
  const auto collector = actors.spawn_collector(fork_workers);
  std::vector<actor_ref<number>> workers(fork_workers);
  for (auto& worker : workers) {
    worker = actors.spawn<number>("worker", [&, jobs = tally{current.size() / fork_workers}](number job) mutable {
      compute(fork_job_steps);
      if (jobs.add(job)) collector.tell(jobs.sum);
    });
  }
  const auto dealer = actors.spawn<go>("dealer", [&workers, size = current.size()](go) {
    for (number job = 0; job < size; ++job) workers[job % fork_workers].tell(job);
  });
  actors.measure([&] { dealer.tell({}); });
}

// --- parallel_work ---

void run_parallel_work(run& current, harness& actors) {
  std::vector<actor_ref<number>> workers(parallel_workers);
  const auto deal_from = [&](number job) {
    for (const auto& worker : workers) worker.tell(job++);
  };
  const auto dealer = actors.spawn<number>("dealer", [&, replies = tally{current.size()}](number job) mutable {
    if (replies.add(job)) return current.finish(replies.sum);
    if (replies.missing % parallel_workers == 0) deal_from(current.size() - replies.missing);
  });
  for (auto& worker : workers) {
    worker = actors.spawn<number>("worker", [&](number job) {
      compute(parallel_job_steps);
      dealer.tell(job);
    });
  }
  actors.measure([&] { deal_from(0); });
}

// --- skynet ---

class branch final : public actor_of<number> {
 public:
  branch(actor_ref<number> parent, leaf_range leaves) : parent_{std::move(parent)}, leaves_{leaves} {}

  void on_start(context& self) override {
    if (leaves_.count == 1) return report(self, leaves_.first);
    children_.missing = split(leaves_, [&](leaf_range part) { self.spawn<branch>("", self.self(), part); });
  }
  void receive(context& self, number sum) {
    if (children_.add(sum)) report(self, children_.sum);
  }

 private:
  void report(context& self, number sum) {
    parent_.tell(sum);
    self.stop();
  }

  actor_ref<number> parent_;
  leaf_range leaves_;
  tally children_;
};

void run_skynet(run& current, harness& actors) {
  const auto collector = actors.spawn_collector(/*count=*/1);
  actors.measure([&] { actors.system().spawn<branch>("", collector, leaf_range{0, current.size()}); });
}

// --- big ---

struct ping {
  number from{0};
};
struct pong {
  number from{0};
};

struct big_group {
  run& current;
  actor_ref<number> collector;
  std::vector<actor_ref<std::variant<ping, pong, go>>> members{};
};

class big_member final : public actor_of<ping, pong, go> {
 public:
  big_member(const big_group* group, number position) : group_{*group}, position_{position}, random_{position} {}

  void receive(go) { send_ping(); }
  void receive(ping request) { group_.members[request.from].tell(pong{position_}); }
  void receive(pong reply) {
    if (reply.from != awaited_) group_.current.fail("a pong came from the wrong actor");
    ++pongs_ == group_.current.size() / big_members ? group_.collector.tell(pongs_) : send_ping();
  }

 private:
  void send_ping() {
    awaited_ = random_.below(big_members);
    group_.members[awaited_].tell(ping{position_});
  }

  const big_group& group_;
  number position_;
  dice random_;
  number awaited_{0};
  number pongs_{0};
};

void run_big(run& current, harness& actors) {
  big_group group{current, actors.spawn_collector(big_members)};
  for (number i = 0; i < big_members; ++i) group.members.emplace_back(actors.spawn<big_member>("member", &group, i));
  actors.measure([&] {
    for (const auto& member : group.members) member.tell(go{});
  });
}

// --- bank ---

struct transfer {
  using reply = number;
  number to{0};
  number cents{0};
};
struct credit {
  using reply = number;
  number cents{0};
};
struct audit {};
using account_base = actor_of<transfer, credit, audit>;

struct bank {
  run& current;
  actor_ref<number> collector;
  std::vector<actor_ref<account_base::message_type>> accounts{};
};

class account final : public account_base {
 public:
  account(const bank* owner, number position) : bank_{*owner}, position_{position} {}

  /// The account handles no other message while this coroutine waits.
  awaitable<number> receive(context& self, transfer order) {
    balance_ -= order.cents;
    auto credited = self.ask(bank_.accounts[order.to], credit{order.cents}, timeout);
    co_await credited;
    if (!credited) bank_.current.fail(credited.error().message);
    co_return balance_;
  }
  number receive(credit paid) { return balance_ += paid.cents; }
  void receive(audit) const { bank_.collector.tell(position_ * balance_); }

 private:
  const bank& bank_;
  number position_;
  number balance_{0};
};

class teller final : public actor_of<go> {
 public:
  teller(const bank* owner, number position, actor_ref<go> auditor)
      : bank_{*owner}, random_{position}, auditor_{std::move(auditor)} {}

  awaitable<void> receive(context& self, go) {
    for (number i = 0; i < bank_.current.size() / bank_tellers; ++i) {
      const payment next = next_payment(random_);
      auto paid = self.ask(bank_.accounts[next.from], transfer{next.to, next.cents}, timeout);
      co_await paid;
      if (!paid) bank_.current.fail(paid.error().message);
    }
    auditor_.tell({});
  }

 private:
  const bank& bank_;
  dice random_;
  actor_ref<go> auditor_;
};

void run_bank(run& current, harness& actors) {
  bank shared{current, actors.spawn_collector(bank_accounts)};
  for (number i = 0; i < bank_accounts; ++i) shared.accounts.push_back(actors.spawn<account>("account", &shared, i));
  const auto auditor = actors.spawn<go>("auditor", [&shared, busy_tellers = bank_tellers](go) mutable {
    if (--busy_tellers != 0) return;
    for (const auto& each : shared.accounts) each.tell(audit{});
  });
  std::vector<actor_ref<go>> tellers(bank_tellers);
  for (number i = 0; i < bank_tellers; ++i) tellers[i] = actors.spawn<teller>("teller", &shared, i, auditor);
  actors.measure([&] {
    for (const auto& each : tellers) each.tell({});
  });
}

// --- pipeline ---

void run_pipeline(run& current, harness& actors) {
  actor_ref<block> head;
  const auto source = actors.spawn<go>("source", [&, sent = number{0}](go) mutable {
    for (number i = 0; i < pipeline_burst && sent < current.size(); ++i) head.tell(make_block(sent++));
  });
  head = actors.spawn<block>("sink", [&, seen = number{0}](const block& arrived) mutable {
    if (!is_finished_block(arrived, seen)) current.fail("a block is wrong or out of order");
    if (++seen == current.size()) return current.finish(seen);
    if (seen % pipeline_burst == 0) source.tell({});
  });
  for (number i = 0; i < pipeline_stages; ++i) {
    head = actors.spawn<block>("stage", [next = head](block passing) {
      transform(passing);
      next.tell(passing);
    });
  }
  actors.measure([&] {
    for (number i = 0; i < pipeline_open_bursts; ++i) source.tell({});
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

library muster_library() { return {"Muster", {"plain", "registered"}, execute}; }

}  // namespace muster::bench::workloads
