#include <chrono>
#include <thread>
#include <utility>
#include <vector>

#include "muster/actor/kernel/guarded.hpp"
#include "tests/integration/member/member.hpp"

namespace muster::tests {
namespace {

struct load_generator {
  actor_kernel::guarded<std::map<std::string, std::size_t>> outcomes;
  std::vector<std::jthread> threads;

  void start(const std::function<result<std::string>()>& request) {
    threads.emplace_back([this, request](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        const auto answer = request();
        outcomes.with([&](auto& counts) { ++counts[answer ? *answer : "failed: " + answer.error().message]; });
        // tidy: allow, because the sleep only limits the request rate, to leave CPU time for other tests.
        std::this_thread::sleep_for(std::chrono::milliseconds{5});
      }
    });
  }
};

}  // namespace

void add_load_commands(member& self) {
  const auto generator = std::make_shared<load_generator>();
  self.commands["load"] = [&self, generator](const std::string& name) {
    for (int i = 0; i < 2; ++i) generator->start(self.requests.at(name));
    return "null";
  };
  self.commands["rest"] = [generator](const std::string&) {
    generator->threads.clear();  // stops the load
    return "null";
  };
  self.commands["tally"] = [generator](const std::string&) {
    return to_json(generator->outcomes.with([](auto& counts) { return std::exchange(counts, {}); }));
  };
}

}  // namespace muster::tests
