#include <atomic>
#include <chrono>
#include <future>
#include <map>
#include <thread>

#include "muster/actor/room.hpp"
#include "muster/receptionist/cluster_key.hpp"
#include "tests/integration/member/member.hpp"

namespace muster::tests {

struct streamed {
  static constexpr std::string_view message_name = "test.streamed";
  std::string sender;
  std::uint64_t number{0};
  std::string padding{};
};
struct echo_request {
  static constexpr std::string_view message_name = "test.echo_request";
  actor_ref<bool> reply_to{};
};

namespace {

const cluster_key<streamed> sink_key{"sink"};
const cluster_key<echo_request> echo_key{"echo"};

struct stream_state {
  std::atomic<std::size_t> accepted{0};
  std::atomic<std::size_t> handled{0};
  std::atomic<std::size_t> out_of_order{0};
  std::atomic<bool> is_waiting{false};
  std::promise<void> release;
  std::jthread sender;
};

/// Blocks in its first message until the command "release".
void start_sink(member& self, const std::shared_ptr<stream_state>& state) {
  auto receive = [state, released = state->release.get_future().share(),
                  last = std::map<std::string, std::uint64_t>{}](const streamed& arrived) mutable {
    released.wait();
    if (std::exchange(last[arrived.sender], arrived.number) + 1 != arrived.number) ++state->out_of_order;
    ++state->handled;
  };
  const auto echo = [](const echo_request& request) { request.reply_to.tell(true); };
  self.services.tell(receptionist::register_{echo_key, self.system.spawn<echo_request>("echo", echo)});
  self.services.tell(receptionist::register_{sink_key, self.system.spawn<streamed>("sink", std::move(receive))});
}

/// Sends as the guide asks: it waits for room, and tries again if the message is refused.
void stream(member& self, stream_state& state, std::size_t count, const std::stop_token& stop) {
  const auto sink = self.services.lookup(sink_key).refs[0];
  const std::string name = self.system.node().name;
  for (const std::size_t end = state.accepted + count; state.accepted < end && !stop.stop_requested();) {
    state.is_waiting = !wait_for_room(self.system, sink, std::chrono::milliseconds{500});
    if (!state.is_waiting && sink.try_tell({name, state.accepted + 1})) ++state.accepted;
  }
}

}  // namespace

void add_stream_commands(member& self) {
  const auto state = std::make_shared<stream_state>();
  self.commands["sink"] = [&self, state](const std::string&) {
    start_sink(self, state);
    return "null";
  };
  self.commands["release"] = [state](const std::string&) {
    state->release.set_value();
    return "null";
  };
  self.commands["sinks"] = [&self](const std::string&) {
    return fmt::to_string(self.services.lookup(sink_key).refs.size());
  };
  self.commands["stream"] = [&self, state](const std::string& count) {
    state->sender = std::jthread{[&self, &shared = *state, count = std::stoul(count)](const std::stop_token& stop) {
      stream(self, shared, count, stop);
    }};
    return "null";
  };
  self.commands["large"] = [&self, state](const std::string& size) {
    self.services.lookup(sink_key).refs[0].tell(
        {self.system.node().name, ++state->accepted, std::string(std::stoul(size), 'x')});
    return "null";
  };
  self.commands["echo"] = [&self](const std::string&) {
    const auto echo = self.services.find_complete(echo_key).get().value().refs[0];
    return self.system.ask(echo, echo_request{}, std::chrono::seconds{10}).get() ? "true" : "false";
  };
  self.commands["streamed"] = [state](const std::string&) {
    return to_json({{"accepted", state->accepted},
                    {"handled", state->handled},
                    {"out_of_order", state->out_of_order},
                    {"waits", state->is_waiting ? 1 : 0}});
  };
  self.commands["end-stream"] = [state](const std::string&) {
    state->sender = {};
    return "null";
  };
}

}  // namespace muster::tests
