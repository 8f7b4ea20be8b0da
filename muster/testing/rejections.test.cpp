#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/placement/entities.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::testing::rejection_tests {

enum class priority : std::uint8_t { low = 1, high = 2 };
struct seal {
  enum class fault : std::uint8_t { none, in_write, in_read };
  fault flaw{fault::none};
};

}  // namespace muster::testing::rejection_tests

template <>
struct muster::codec<muster::testing::rejection_tests::seal> {
  using seal = testing::rejection_tests::seal;
  static void write(const seal& value, message::writer& into) {
    if (value.flaw == seal::fault::in_write) into.set_failed("the seal is missing");
    into.boolean(value.flaw == seal::fault::in_read);
  }
  static seal read(message::reader& from) {
    if (from.boolean()) throw std::runtime_error{"the seal is broken"};
    return {};
  }
};

namespace muster::testing::rejection_tests {
namespace {

using namespace std::chrono_literals;
using ::testing::ContainsRegex;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct ticket {
  static constexpr std::string_view message_name = "test.rejections.ticket";
  using reply = priority;
  std::uint8_t wanted_reply{1};
  priority urgency{priority::low};
  seal mark{};
};
struct escalation {
  static constexpr std::string_view message_name = "test.rejections.escalation";
  actor_ref<int> reply_to{};
  priority urgency{priority::low};
};

struct case_worker : actor_of<escalation> {
  explicit case_worker(const std::string& /*key*/) {}
  static int receive(const escalation& /*request*/) { return 1; }
};

constexpr priority unset = std::bit_cast<priority>(std::uint8_t{0});

/// The guest's gateway is then not the server, so it forwards the requests for entities.
simulation_options with_one_seed() {
  simulation_options options;
  options.nodes.seeds = {"member"};
  return options;
}

/// The parameter is the calling node.
class a_rejected_message : public ::testing::TestWithParam<std::string> {
 protected:
  a_rejected_message() {
    nodes_.add_guest("guest");
    nodes_.advance(15s);
  }

  void start(simulated_node& node) {
    const auto cases = cases_.try_emplace(node.name, node.system, node.cluster, "cases").first;
    if (node.name != "server") return;
    cases->second.host<case_worker>();
    service_host{node.system, node.cluster}.offer(tickets_,
                                                  [](const ticket& request) { return priority{request.wanted_reply}; });
  }
  simulated_node& caller() { return nodes_[GetParam()]; }
  group_router<ticket> service() { return service_host{caller().system, caller().cluster}.service(tickets_); }
  template <typename Reply>
  std::string prompt_error(std::future<result<Reply>> answer) {
    const auto outcome = nodes_.wait_for(std::move(answer), 2s);
    return outcome ? "answered" : outcome.error().message;
  }

  service_key<ticket> tickets_{"tickets"};
  std::map<std::string, entities<escalation>> cases_;
  simulated_cluster nodes_{{"member", "server"}, [this](simulated_node& node) { start(node); }, with_one_seed()};
};
INSTANTIATE_TEST_SUITE_P(from, a_rejected_message, ::testing::Values("member", "guest"));

TEST_P(a_rejected_message, tells_its_asker_which_member_could_not_be_read) {
  EXPECT_EQ(prompt_error(service().ask(ticket{}, 1h)), "answered");
  EXPECT_THAT(prompt_error(service().ask(ticket{.urgency = unset}, 1h)),
              ContainsRegex("ticket': member 2: the enum .*priority has no enumerator with the value 0"));
  EXPECT_THAT(prompt_error(service().ask(ticket{.wanted_reply = 9}, 1h)),
              ContainsRegex("from the node 'server' could not be read: the enum .*priority .* the value 9"));
}

TEST_P(a_rejected_message, tells_its_asker_what_a_codec_has_said) {
  EXPECT_THAT(prompt_error(service().ask(ticket{.mark = {seal::fault::in_read}}, 1h)),
              HasSubstr("member 3: decoding threw an exception: the seal is broken"));
  EXPECT_THAT(prompt_error(service().ask(ticket{.mark = {seal::fault::in_write}}, 1h)),
              HasSubstr("its sender could not encode it: the seal is missing"));
}

TEST_P(a_rejected_message, for_an_entity_gives_its_cause_although_its_reply_to_was_read_first) {
  const auto entity = cases_.at(GetParam()).ref("7");
  EXPECT_EQ(prompt_error(caller().system.ask(entity, escalation{}, 1h)), "answered");
  EXPECT_THAT(prompt_error(caller().system.ask(entity, escalation{.urgency = unset}, 1h)),
              HasSubstr("member 2: the enum"));
}

TEST_P(a_rejected_message, without_an_asker_has_its_cause_in_the_log_of_its_sender) {
  service().tell(ticket{.urgency = unset});
  nodes_.advance(2s);
  EXPECT_THAT(caller().log.values("dead_letter", "message"), ElementsAre(HasSubstr("member 2: the enum")));
}

}  // namespace
}  // namespace muster::testing::rejection_tests
