#include <atomic>
#include <chrono>
#include <fstream>
#include <functional>
#include <utility>

#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "tests/integration/member/member.hpp"

namespace muster::tests {
namespace {

struct placed_job {
  static constexpr std::string_view message_name = "test.placed_job";
  actor_ref<std::string> reply_to;
};

/// For each job, this actor appends its key and its address to the file "journal", which all members share. Then it
/// answers "KIND on NODE", where KIND is "singleton" or "entity".
class journal_writer final : public actor<placed_job> {
 public:
  journal_writer(std::string key, std::string kind) : key_{std::move(key)}, kind_{std::move(kind)} {}

  void receive(context& self, placed_job job) override {
    const actor_address address = self.self().address();
    if (identity_.empty()) identity_ = fmt::format("{}@{}", address, address.node.incarnation);
    journal_ << key_ << ' ' << identity_ << '\n' << std::flush;
    job.reply_to.tell(fmt::format("{} on {}", kind_, address.node.name));
  }

 private:
  const std::string key_;
  const std::string kind_;
  std::string identity_;
  std::ofstream journal_{"journal", std::ios::app};
};

}  // namespace

void add_placement_commands(member& self) {
  // Hosts a singleton and entities, and defines a request to them named "placed", which times out after `timeout_ms`.
  // The command "load placed" then repeats that request.
  const auto host = [&self](const placement_options& options, const std::string& timeout_ms) {
    const cluster::singleton leader{self.system, self.node, self.services, service_key<placed_job>{"leader"}, options};
    const entities<placed_job> carts{self.system, self.node, "cart", options};
    leader.host<journal_writer>("leader", "singleton");
    carts.host<journal_writer>("entity");  // `host` adds the entity's key as the first argument
    self.commands["hosted"] = [carts](const std::string&) { return fmt::to_string(carts.local_count()); };
    self.requests["placed"] = [&self, leader, carts, timeout = std::chrono::milliseconds{std::stoi(timeout_ms)},
                               count = std::make_shared<std::atomic<unsigned>>(0)] {
      const unsigned number = ++*count % 64;
      const auto target = number % 4 == 0 ? leader.ref() : carts.ref(std::to_string(number));
      const auto make_job = [](const actor_ref<std::string>& reply_to) { return placed_job{reply_to}; };
      return self.system.ask<std::string>(target, make_job, timeout).get();
    };
    return "null";
  };
  self.commands["host"] = std::bind_front(host, placement_options{.members_min = 3});
  self.commands["host_by_default"] = std::bind_front(host, placement_options{});
}

}  // namespace muster::tests
