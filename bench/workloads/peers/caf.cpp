// bin/bench-workloads-caf runs the workloads with CAF, the C++ Actor Framework (1.x). See bench/workloads/README.md.
//
// An actor that sends many messages in one turn uses `anon_mail`. That is cheaper than naming a sender, and it lets the
// scheduler give the receiver to another thread.
#include <chrono>
#include <functional>
#include <utility>
#include <vector>

#include <caf/all.hpp>

#include "bench/workloads/program.hpp"

CAF_BEGIN_TYPE_ID_BLOCK(workload_types, first_custom_type_id)
CAF_ADD_TYPE_ID(workload_types, (muster::bench::workloads::block))
CAF_END_TYPE_ID_BLOCK(workload_types)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(muster::bench::workloads::block)

namespace muster::bench::workloads {
namespace {

using caf::actor;
using caf::behavior;
using self_ptr = caf::event_based_actor*;
using go = caf::tick_atom;

constexpr std::chrono::seconds timeout{60};

/// The actor system of one run.
class harness {
 public:
  harness(run& current, caf::actor_system_config& config) : run_{current}, system_{config} {}

  [[nodiscard]] caf::actor_system& system() noexcept { return system_; }

  /// Spawns a long-lived actor.
  template <typename... Args>
  actor spawn(Args&&... args) {
    return actors_.emplace_back(system_.spawn(std::forward<Args>(args)...));
  }

  /// Spawns an actor that finishes the run with the sum of `count` numbers.
  actor spawn_collector(number count) {
    return spawn([&current = run_, count]() -> behavior {
      return {[&current, numbers = tally{count}](number value) mutable {
        if (numbers.add(value)) current.finish(numbers.sum);
      }};
    });
  }

  /// Measures the run, and then stops all actors. They may therefore refer to the local variables of the caller.
  void measure(const std::function<void()>& start) {
    run_.measure(start);
    for (const actor& each : actors_) caf::anon_send_exit(each, caf::exit_reason::kill);
    system_.await_all_actors_done();
  }

 private:
  run& run_;
  caf::actor_system system_;
  std::vector<actor> actors_;
};

// --- ping_pong ---

void run_ping_pong(run& current, harness& actors) {
  const actor server = actors.spawn([]() -> behavior { return {[](number value) { return value; }}; });
  const actor client = actors.spawn([&](self_ptr self) -> behavior {
    return {[&, self, replies = tally{current.size()}](number value) mutable {
              if (replies.add(value)) return current.finish(replies.sum);
              self->mail(value + 1).send(server);
            },
            [&, self](go) { self->mail(number{0}).send(server); }};
  });
  actors.measure([&] { caf::anon_mail(go{}).send(client); });
}

// --- ring ---

void run_ring(run& current, harness& actors) {
  std::vector<actor> members(ring_members);
  for (number i = 0; i < ring_members; ++i) {
    members[i] = actors.spawn([&, i](self_ptr self) -> behavior {
      return {[&current, &next = members[(i + 1) % ring_members], self, i](number hops_left, number sum) {
        if (hops_left == 0) return current.finish(sum);
        self->mail(hops_left - 1, sum + i).send(next);
      }};
    });
  }
  actors.measure([&] { caf::anon_mail(current.size(), number{0}).send(members[0]); });
}

// --- counting and many_to_one ---

void run_senders(run& current, harness& actors, number sender_count) {
  const number share = current.size() / sender_count;
  const actor collector = actors.spawn_collector(current.size());
  std::vector<actor> senders(sender_count);
  for (number i = 0; i < sender_count; ++i) {
    senders[i] = actors.spawn([&collector, share, first = i * share]() -> behavior {
      return {[&collector, share, first](go) {
        for (number value = first; value < first + share; ++value) caf::anon_mail(value).send(collector);
      }};
    });
  }
  actors.measure([&] {
    for (const actor& sender : senders) caf::anon_mail(go{}).send(sender);
  });
}

// --- fork_throughput ---

void run_fork_throughput(run& current, harness& actors) {
  const actor collector = actors.spawn_collector(fork_workers);
  std::vector<actor> workers(fork_workers);
  for (actor& worker : workers) {
    worker = actors.spawn([&](self_ptr self) -> behavior {
      return {[&, self, jobs = tally{current.size() / fork_workers}](number job) mutable {
        compute(fork_job_steps);
        if (jobs.add(job)) self->mail(jobs.sum).send(collector);
      }};
    });
  }
  const actor dealer = actors.spawn([&]() -> behavior {
    return {[&workers, size = current.size()](go) {
      for (number job = 0; job < size; ++job) caf::anon_mail(job).send(workers[job % fork_workers]);
    }};
  });
  actors.measure([&] { caf::anon_mail(go{}).send(dealer); });
}

// --- parallel_work ---

void run_parallel_work(run& current, harness& actors) {
  std::vector<actor> workers(parallel_workers);
  const auto deal_from = [&](number job) {
    for (const actor& worker : workers) caf::anon_mail(job++).send(worker);
  };
  const actor dealer = actors.spawn([&]() -> behavior {
    return {[&, replies = tally{current.size()}](number job) mutable {
      if (replies.add(job)) return current.finish(replies.sum);
      if (replies.missing % parallel_workers == 0) deal_from(current.size() - replies.missing);
    }};
  });
  for (actor& worker : workers) {
    worker = actors.spawn([&]() -> behavior {
      return {[&](number job) {
        compute(parallel_job_steps);
        caf::anon_mail(job).send(dealer);
      }};
    });
  }
  actors.measure([&] { deal_from(0); });
}

// --- skynet ---

behavior branch(self_ptr self, const actor& parent, leaf_range leaves) {
  if (leaves.count == 1) {
    self->mail(leaves.first).send(parent);
    return {};
  }
  const number child_count = split(leaves, [&](leaf_range part) { self->spawn(branch, actor{self}, part); });
  return {[self, parent, children = tally{child_count}](number sum) mutable {
    if (!children.add(sum)) return;
    self->mail(children.sum).send(parent);
    self->quit();
  }};
}

void run_skynet(run& current, harness& actors) {
  const actor collector = actors.spawn_collector(/*count=*/1);
  actors.measure([&] { actors.system().spawn(branch, collector, leaf_range{0, current.size()}); });
}

// --- big ---

struct big_group {
  run& current;
  actor collector;
  std::vector<actor> members{};
};

class big_member {
 public:
  big_member(self_ptr self, const big_group* group, number position)
      : self_{self}, group_{*group}, position_{position}, random_{position} {}

  behavior make_behavior() {
    return {
        [this](caf::ping_atom, number from) { self_->mail(caf::pong_atom_v, position_).send(group_.members[from]); },
        [this](caf::pong_atom, number from) { handle_pong(from); }, [this](go) { send_ping(); }};
  }

 private:
  void handle_pong(number from) {
    if (from != awaited_) group_.current.fail("a pong came from the wrong actor");
    if (++pongs_ != group_.current.size() / big_members) return send_ping();
    self_->mail(pongs_).send(group_.collector);
  }
  void send_ping() {
    awaited_ = random_.below(big_members);
    self_->mail(caf::ping_atom_v, position_).send(group_.members[awaited_]);
  }

  self_ptr self_;
  const big_group& group_;
  number position_;
  dice random_;
  number awaited_{0};
  number pongs_{0};
};

void run_big(run& current, harness& actors) {
  big_group group{current, actors.spawn_collector(big_members)};
  for (number i = 0; i < big_members; ++i) {
    group.members.push_back(actors.spawn(caf::actor_from_state<big_member>, &group, i));
  }
  actors.measure([&] {
    for (const actor& member : group.members) caf::anon_mail(go{}).send(member);
  });
}

// --- bank ---

using audit = caf::get_atom;

struct bank {
  run& current;
  actor collector;
  std::vector<actor> accounts{};

  [[nodiscard]] auto on_error() const {
    return [this](const caf::error& error) { current.fail(to_string(error)); };
  }
};

class account {
 public:
  account(self_ptr self, const bank* owner, number position) : self_{self}, bank_{*owner}, position_{position} {}

  behavior make_behavior() {
    return {[this](number to, number cents) { return transfer(to, cents); },
            [this](number credited_cents) { return balance_ += credited_cents; },
            [this](audit) { self_->mail(position_ * balance_).send(bank_.collector); }};
  }

 private:
  /// With `await`, the account handles no other message until the reply comes.
  caf::result<number> transfer(number to, number cents) {
    balance_ -= cents;
    auto answer = self_->make_response_promise<number>();
    self_->mail(cents)
        .request(bank_.accounts[to], timeout)
        .await([this, answer](number) mutable { answer.deliver(balance_); }, bank_.on_error());
    return answer;
  }

  self_ptr self_;
  const bank& bank_;
  number position_;
  number balance_{0};
};

class teller {
 public:
  teller(self_ptr self, const bank* owner, number position, actor auditor)
      : self_{self}, bank_{*owner}, random_{position}, auditor_{std::move(auditor)} {}

  behavior make_behavior() {
    return {[this](go) { pay(); }};
  }

 private:
  void pay() {
    if (payments_++ == bank_.current.size() / bank_tellers) {
      self_->mail(go{}).send(auditor_);
      return;
    }
    const payment next = next_payment(random_);
    self_->mail(next.to, next.cents)
        .request(bank_.accounts[next.from], timeout)
        .then([this](number) { pay(); }, bank_.on_error());
  }

  self_ptr self_;
  const bank& bank_;
  dice random_;
  actor auditor_;
  number payments_{0};
};

void run_bank(run& current, harness& actors) {
  bank shared{current, actors.spawn_collector(bank_accounts)};
  for (number i = 0; i < bank_accounts; ++i) {
    shared.accounts.push_back(actors.spawn(caf::actor_from_state<account>, &shared, i));
  }
  const actor auditor = actors.spawn([&](self_ptr self) -> behavior {
    return {[&shared, self, busy_tellers = bank_tellers](go) mutable {
      if (--busy_tellers != 0) return;
      for (const actor& each : shared.accounts) self->mail(audit{}).send(each);
    }};
  });
  std::vector<actor> tellers(bank_tellers);
  for (number i = 0; i < bank_tellers; ++i) {
    tellers[i] = actors.spawn(caf::actor_from_state<teller>, &shared, i, auditor);
  }
  actors.measure([&] {
    for (const actor& each : tellers) caf::anon_mail(go{}).send(each);
  });
}

// --- pipeline ---

void run_pipeline(run& current, harness& actors) {
  actor head;
  const actor source = actors.spawn([&](self_ptr self) -> behavior {
    return {[&, self, sent = number{0}](go) mutable {
      for (number i = 0; i < pipeline_burst && sent < current.size(); ++i) self->mail(make_block(sent++)).send(head);
    }};
  });
  head = actors.spawn([&](self_ptr self) -> behavior {
    return {[&, self, seen = number{0}](const block& arrived) mutable {
      if (!is_finished_block(arrived, seen)) current.fail("a block is wrong or out of order");
      if (++seen == current.size()) return current.finish(seen);
      if (seen % pipeline_burst == 0) self->mail(go{}).send(source);
    }};
  });
  for (number i = 0; i < pipeline_stages; ++i) {
    head = actors.spawn([next = head](self_ptr self) -> behavior {
      return {[self, next](block& passing) {
        transform(passing);
        self->mail(passing).send(next);
      }};
    });
  }
  actors.measure([&] {
    for (number i = 0; i < pipeline_open_bursts; ++i) caf::anon_mail(go{}).send(source);
  });
}

void execute(run& current) {
  caf::actor_system_config config;
  caf::put(config.content, "caf.scheduler.max-threads", current.threads());
  caf::put(config.content, "caf.scheduler.policy", current.setting());
  harness actors{current, config};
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
  caf::init_global_meta_objects<caf::id_block::workload_types>();
  caf::core::init_global_meta_objects();
  return run_program(argc, argv, {"CAF", {"stealing", "sharing"}, execute});
}
