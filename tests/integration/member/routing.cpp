#include <chrono>
#include <cstdint>
#include <future>

#include "muster/message/codec.hpp"
#include "muster/routing/path_router.hpp"
#include "muster/routing/topic.hpp"
#include "tests/integration/member/member.hpp"

namespace muster::tests {
namespace {

struct routed_job {
  static constexpr std::string_view message_name = "test.routed_job";
  actor_ref<std::string> reply_to;
};

void add_router_commands(member& self) {
  self.commands["work"] = [&self](const std::string&) {
    self.system.spawn<routed_job>("worker",
                                  [name = self.node->self().name](const routed_job& job) { job.reply_to.tell(name); });
    return "null";
  };
  // Makes a router to the workers, and adds the command "routees". Also adds the requests "jobs" and "brief-jobs",
  // which the command "load" repeats (see load.cpp).
  self.commands["route"] = [&self](const std::string& role) {
    const path_router<routed_job> workers{self.system, self.node, well_known_path<routed_job>{"/user/worker"}, role};
    self.commands["routees"] = [workers](const std::string&) -> std::string {
      const auto current = workers.routees();
      std::map<std::string, std::size_t> names;
      for (const auto& routee : current.view()) ++names[routee.address().node.name];
      return current.is_settled ? to_json(names) : "null";
    };
    const auto request = [&self, workers](duration timeout) {
      const auto make_job = [](const actor_ref<std::string>& reply_to) { return routed_job{reply_to}; };
      return self.system.ask<std::string>(workers.pick(/*message=*/{}), make_job, timeout).get();
    };
    self.requests["jobs"] = std::bind_front(request, std::chrono::seconds{20});
    // The short timeout is for tests with faults, where a lost answer must not delay the following requests for long.
    self.requests["brief-jobs"] = std::bind_front(request, std::chrono::seconds{1});
    return "null";
  };
}

void add_topic_commands(member& self) {
  const topic<std::string> news{self.services, "news"};
  self.commands["subscribe"] = [&self, news](const std::string&) {
    const auto reader = self.system.spawn<std::string>("reader", [](const std::string& json) { report("news", json); });
    return fmt::to_string(news.subscribe(reader).has_value());
  };
  // Each actor that "subscribe-stuck" spawns blocks its thread until this promise is destroyed. The command captures
  // the promise, to keep it alive as long as `self.commands`.
  const auto release = std::make_shared<std::promise<void>>();
  self.commands["subscribe-stuck"] = [&self, news, release,
                                      released = release->get_future().share()](const std::string&) {
    const auto stuck = self.system.spawn<std::string>(/*name=*/"", [released](const std::string&) { released.wait(); });
    return fmt::to_string(news.subscribe(stuck).has_value());
  };
  self.commands["publish"] = [news](const std::string& json) { return fmt::to_string(news.publish(json)); };
  self.commands["audience"] = [news](const std::string&) { return fmt::to_string(news.node_count()); };
}

}  // namespace

void add_routing_commands(member& self) {
  add_router_commands(self);
  add_topic_commands(self);
}

}  // namespace muster::tests
