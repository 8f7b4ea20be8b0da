// bench-instructions OPERATION plain|registered COUNT repeats one operation of actors, so that callgrind can count its
// instructions. All turns run on the main thread, from a plain queue: what a pool does for a turn depends on the timing
// of its threads, even if only one of them runs actors.

#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"

namespace muster::bench {
namespace {

using number = std::int64_t;

struct ping {
  number value{0};
  actor_ref<number> reply_to{};
};

number remaining{0};
bool registers_services{false};

/// Does what the receptionist does to an actor that registers.
template <typename Message>
actor_ref<Message> as_service(actor_system& system, actor_ref<Message> service) {
  auto& metrics = system.kernel()->instruments().metrics.of(actor_kernel::work_kind::service, "bench");
  auto& target = static_cast<actor_kernel::cell&>(*actor_kernel::refs::target(service));
  if (registers_services) target.meter().measure_as(metrics);
  return service;
}

/// Ends the process after the last operation, because the shutdown must not count.
void count_one() {
  if (--remaining == 0) std::_Exit(0);
}

actor_ref<ping> spawn_echo(actor_system& system) {
  return as_service(system, system.spawn<ping>("", [](const ping& request) { request.reply_to.tell(request.value); }));
}

void run_round_trips(actor_system& system, number /*count*/) {
  const auto player = [echo = spawn_echo(system)](actor_context<number>& self, number value) {
    count_one();
    echo.tell({value, self.self()});
  };
  system.spawn<number>("", player).tell(0);
}

void run_asks(actor_system& system, number count) {
  const auto asker = [echo = spawn_echo(system)](actor_context<number>& self, number rounds) -> void {
    for (number round = 0; round < rounds; ++round) {
      auto answer = self.ask(echo, ping{round});
      co_await answer;
      answer ? count_one() : std::_Exit(1);
    }
  };
  system.spawn<number>("", asker).tell(count);
}

void run_many_to_one(actor_system& system, number count) {
  constexpr number sender_count = 100;
  const auto sender = [sink = as_service(system, system.spawn<number>("", [](number) { count_one(); }))](number share) {
    for (number value = 0; value < share; ++value) sink.tell(value);
  };
  for (number i = 0; i < sender_count; ++i) system.spawn<number>("", sender).tell((count + i) / sender_count);
}

void run_spawns(actor_system& system, number count) {
  struct idler final : actor<number> {
    void on_start(context&) override { count_one(); }
    void receive(context&, number) override {}
  };
  for (number i = 0; i < count; ++i) system.spawn<idler>("");
}

}  // namespace
}  // namespace muster::bench

int main(int argc, char** argv) {
  using namespace muster::bench;
  const std::map<std::string_view, void (*)(muster::actor_system&, number)> operations{
      {"round-trip", run_round_trips}, {"ask", run_asks}, {"many-to-one", run_many_to_one}, {"spawn", run_spawns}};
  if (argc != 4 || !operations.contains(argv[1])) return 2;
  registers_services = std::string_view{argv[2]} == "registered";
  remaining = std::stol(argv[3]);
  muster::testing::test_system actors;
  operations.at(argv[1])(actors.system, remaining);
  // This program is also built with 0.8.0, where only a thread that has this object caches blocks.
  [[maybe_unused]] const muster::actor_kernel::block_cache blocks;
  actors.run();
  return 1;
}
