// Runs the uses of the receptionist that docs/guide/receptionist.md describes. Types and variables have other names
// here.

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "muster/actor/test_system.hpp"
#include "muster/receptionist/group_router.hpp"
#include "muster/receptionist/receptionist.hpp"

namespace receptionist = muster::receptionist;

namespace {

using namespace std::chrono_literals;

struct greeting {
  static constexpr std::string_view message_name = "guide.greeting";
  std::string path;
};
const muster::service_key<greeting> greeting_key{"api-service"};

struct receipt {
  int number{0};
};
struct charge {
  static constexpr std::string_view message_name = "guide.charge";
  int order{0};
  muster::actor_ref<receipt> reply_to;
};
const muster::service_key<charge> charge_key{"payments"};

TEST(the_guide_to_the_receptionist, shows_a_subscriber_that_finds_a_service_and_sends_it_a_message) {
  muster::testing::test_system env;
  auto& system = env.system;
  std::vector<std::string> served;
  auto services = receptionist::start(system, nullptr);
  auto consumer = system.spawn<muster::listing<greeting>>("consumer", [](const muster::listing<greeting>& listing) {
    if (listing.refs.empty()) return;
    listing.refs[0].tell({"/index"});
  });
  services.tell(receptionist::subscribe{greeting_key, consumer});
  env.run();
  auto api = system.spawn<greeting>("api", [&](const greeting& message) { served.push_back(message.path); });
  services.tell(receptionist::register_{greeting_key, api}.while_alive());
  env.run();
  EXPECT_EQ(served, std::vector<std::string>{"/index"});
}

TEST(the_guide_to_the_receptionist, shows_registrations_of_every_type) {
  muster::testing::test_system env;
  auto& system = env.system;
  auto services = receptionist::start(system, nullptr);
  auto api = system.spawn<greeting>("api", [](const greeting&) {});
  services.tell(receptionist::register_{greeting_key, api});
  env.run();
  std::vector<std::string> lines;
  const auto show = [&](const muster::actor_address& address, const std::string& type, bool is_reachable) {
    lines.push_back(address.path + " " + type + (is_reachable ? "" : " (unreachable)"));
  };
  const muster::any_listing listing = services.lookup(muster::any_key{"api-service"});
  for (const auto& entry : listing.entries()) show(entry.ref.address(), entry.type, entry.is_reachable);
  EXPECT_EQ(lines, std::vector<std::string>{"/user/api guide.greeting"});
  EXPECT_EQ(listing.as<greeting>().refs.size(), 1U);
}

TEST(the_guide_to_the_receptionist, asks_for_the_outcome_of_a_registration_and_for_a_listing) {
  muster::testing::test_system env;
  auto& system = env.system;
  auto services = receptionist::start(system, nullptr);
  auto api = system.spawn<greeting>("api", [](const greeting&) {});
  using outcome = std::variant<receptionist::registered, receptionist::register_refused>;
  auto answer = system.ask<outcome>(
      services.ref(),
      [&](auto reply_to) {
        return receptionist::register_{greeting_key, api, reply_to};
      },
      1s);
  auto listing_answer = system.ask<muster::listing<greeting>>(
      services.ref(),
      [&](auto to) {
        return receptionist::find{greeting_key, to};
      },
      1s);
  env.run();
  EXPECT_TRUE(std::holds_alternative<receptionist::registered>(answer.get().value()));
  EXPECT_EQ(listing_answer.get().value().refs.size(), 1U);
}

/// Waits until three actors are registered. Then it unsubscribes and increments `start_count`.
class starter : public muster::actor<muster::listing<greeting>> {
 public:
  starter(receptionist::handle services, int& start_count)
      : services_{std::move(services)}, start_count_{start_count} {}
  void on_start(context& self) override { services_.tell(receptionist::subscribe{greeting_key, self.self()}); }
  void receive(context& self, muster::listing<greeting> listing) override {
    if (listing.refs.size() < 3) return;
    services_.tell(receptionist::unsubscribe{greeting_key, self.self()});
    ++start_count_;
  }

 private:
  receptionist::handle services_;
  int& start_count_;
};

TEST(the_guide_to_the_receptionist, waits_until_a_service_is_registered) {
  muster::testing::test_system env;
  auto services = receptionist::start(env.system, nullptr);
  int start_count = 0;
  env.system.spawn<starter>("starter", services, std::ref(start_count));
  for (int i = 0; i < 5; ++i) {
    services.tell(receptionist::register_{greeting_key, env.system.spawn<greeting>("", [](const greeting&) {})});
    env.run();
    EXPECT_EQ(start_count, i < 2 ? 0 : 1);
  }
}

/// Receives order numbers. For each, it watches a registered worker and sends that worker a `charge`.
class customer : public muster::actor<std::variant<int, muster::terminated>> {
 public:
  customer(receptionist::handle services, std::vector<std::string>& events)
      : services_{std::move(services)}, events_{events} {}
  void receive(context& self, std::variant<int, muster::terminated> message) override {
    if (std::holds_alternative<muster::terminated>(message)) return events_.push_back("terminated");
    const int order = std::get<int>(message);
    const auto refs = services_.lookup(charge_key).refs;
    if (refs.empty()) return events_.push_back("nobody");
    const auto worker = refs[0];
    self.watch(worker);
    self.ask<receipt>(
        worker,
        [&](auto to) {
          return charge{order, to};
        },
        2s,
        [this](const muster::result<receipt>& answer) {
          events_.push_back(answer ? "paid " + std::to_string(answer->number) : "not paid: " + answer.error().message);
        });
  }

 private:
  receptionist::handle services_;
  std::vector<std::string>& events_;
};

TEST(the_guide_to_the_receptionist, watches_an_actor_to_notice_when_it_stops) {
  muster::testing::test_system env;
  auto services = receptionist::start(env.system, nullptr);
  std::vector<std::string> events;
  const auto buyer = env.system.spawn<customer>("buyer", services, std::ref(events));
  buyer.tell(1);
  env.run();
  const auto worker =
      env.system.spawn<charge>("worker", [](muster::actor_context<charge>& self, const charge& message) {
        if (message.order == 3) return self.stop();
        message.reply_to.tell(receipt{message.order});
      });
  services.tell(receptionist::register_{charge_key, worker}.while_alive());
  env.run();
  buyer.tell(2);
  env.run();
  buyer.tell(3);
  env.run();
  ASSERT_EQ(events.size(), 4U);
  EXPECT_EQ(events[0], "nobody");
  EXPECT_EQ(events[1], "paid 2");
  EXPECT_NE(std::find(events.begin(), events.end(), "terminated"), events.end());
  EXPECT_TRUE(services.lookup(charge_key).refs.empty()) << "a later lookup does not find the stopped worker";
}

TEST(the_guide_to_the_receptionist, spreads_work_over_all_registered_actors) {
  muster::testing::test_system env;
  auto services = receptionist::start(env.system, nullptr);
  std::vector<int> served(2);
  for (std::size_t i = 0; i < 2; ++i) {
    auto worker = env.system.spawn<greeting>("", [&served, i](const greeting&) { ++served[i]; });
    services.tell(receptionist::register_{greeting_key, worker}.while_alive());
  }
  env.run();
  muster::group_router<greeting> workers{services, greeting_key};
  for (int i = 0; i < 6; ++i) workers.tell(greeting{"/"});
  env.run();
  EXPECT_EQ(served, (std::vector{3, 3}));
}

}  // namespace
