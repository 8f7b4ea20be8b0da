#include "sim/restarts/programs.hpp"

#include <algorithm>

#include "muster/actor/coroutine.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/routing/topic.hpp"

namespace muster::sim::restarts {
namespace {

using namespace std::chrono_literals;

struct row {
  static constexpr std::string_view message_name = "sim.restarts.row";
  std::string job{};  ///< empty if the row only starts its table
  std::uint64_t number{0};
  duration handling_time{};
  std::string padding{};
};
const service_key<row> tables_key{"tables"};
const service_key<row> main_table_key{"main"};

class table final : public actor<row> {
 public:
  table(std::string key, const simulated_node* host, observations* seen)
      : key_{std::move(key)}, host_{host}, seen_{*seen} {
    seen_.log.line(host_->system.now(), host_->name, "starts the table {}", key_);
    if (seen_.instances.contains(key_)) seen_.report(fmt::format("{} starts a second '{}'", host_->name, key_));
    seen_.instances.emplace(key_, host_);
  }
  table(const table&) = delete;
  table& operator=(const table&) = delete;
  ~table() override {
    std::erase_if(seen_.instances, [&](const auto& entry) { return entry.first == key_ && entry.second == host_; });
  }

  void receive(context& self, row received) override {
    if (received.job.empty()) co_return;
    auto work = self.sleep(received.handling_time);
    co_await work;
    auto& progress = seen_.jobs[received.job];
    if (received.number != progress.handled++ && std::exchange(progress.is_in_order, false)) {
      seen_.log.line(self.now(), host_->name, "gets row {} of {} at place {}", received.number, received.job,
                     progress.handled - 1);
    }
  }

 private:
  const std::string key_;
  const simulated_node* const host_;
  observations& seen_;
};

class sender final : public actor<std::monostate> {
 public:
  sender(simulated_node* node, const job_plan& plan)
      : name_{node->name}, host_{node->system, node->cluster}, plan_{plan} {
    if (plan_.to == job_plan::target::singleton) {
      table_ = cluster::singleton{host_.system(), host_.cluster(), host_.receptionist(), main_table_key}.ref();
    } else if (plan_.to == job_plan::target::entity) {
      table_ = entities<row>{host_.system(), host_.cluster(), "tables"}.ref(name_);
    }
  }

  void on_start(context& self) override { self.self().tell({}); }

  void receive(context& self, std::monostate) override {
    if (!table_) {
      const auto found = host_.receptionist().lookup(tables_key);
      if (!found.is_complete() || found.refs.empty()) return void(self.after(2ms, {}));
      table_ = found.refs[found.refs.size() - 1];  // on a server that stays
    }
    constexpr std::uint64_t rows_per_turn = 20;
    for (const auto end = std::min(next_ + rows_per_turn, plan_.row_count); next_ < end && table_.has_room(); ++next_) {
      if (next_ == 1 && plan_.skips_a_row) continue;
      table_.tell({name_, next_, plan_.handling_time, std::string(plan_.row_bytes, 'x')});
    }
    if (next_ < plan_.row_count) return void(self.after(2ms, {}));
    host_.system().begin_shutdown();
  }

 private:
  const std::string name_;
  const service_host host_;
  const job_plan plan_;
  actor_ref<row> table_;
  std::uint64_t next_{0};
};

}  // namespace

void start_server(simulated_node& node, std::set<std::string> running, observations& seen) {
  const service_host host{node.system, node.cluster};
  host.offer(tables_key, host.spawn<table>("table", node.name, &node, &seen));
  cluster::singleton{node.system, node.cluster, host.receptionist(), main_table_key}.host<table>("main", &node, &seen);
  const entities<row> tables{node.system, node.cluster, "tables"};
  tables.host<table>(&node, &seen);
  tables.tell("shared", {});

  const topic<std::uint64_t> starts{host.receptionist(), "starts"};
  const auto listener = host.spawn<std::uint64_t>(
      "listener", [&node, &seen](std::uint64_t incarnation) { seen.greetings.emplace(incarnation, node.name); });
  if (!starts.subscribe(listener)) seen.report("a server cannot subscribe");
  starts.publish(node.cluster->self().incarnation.value());

  const auto reader =
      host.spawn<listing<row>>("reader", [&node, &seen, running = std::move(running)](const listing<row>& got) {
        std::set<std::string> missing = running;
        for (const auto& ref : got.refs) missing.erase(ref.address().node.name);
        if (!got.is_complete() || missing.empty()) return;
        seen.report(fmt::format("a complete listing of {} lacks {}", node.name, *missing.begin()));
      });
  host.receptionist().tell(receptionist::find{tables_key, reader}.when_complete());
}

void start_job(simulated_node& node, const job_plan& plan) { node.system.spawn<sender>("sender", &node, plan); }

}  // namespace muster::sim::restarts
