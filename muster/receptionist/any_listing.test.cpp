#include "muster/receptionist/any_listing.hpp"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "muster/receptionist/test_receptionist.hpp"

namespace muster::receptionist::testing {
namespace {

struct odd_message {
  static constexpr std::string_view message_name = "test.odd";
};
struct nameless_message {};

// Both keys have the same id as `api_key`, so all three name the same registrations.
const service_key<odd_message> odd_key{"api-service"};
const any_key untyped_api_key{"api-service"};

using inspector_message = std::variant<any_listing, any_subscribe_rejected, listing<api_message>, terminated>;

/// Formats each entry like `n2/user/x:test.api`, with a leading `-` if the actor is unreachable.
std::vector<std::string> format_entries(const any_listing& snapshot) {
  std::vector<std::string> out;
  for (const auto& entry : snapshot.entries()) {
    out.push_back((entry.is_reachable ? "" : "-") + (entry.ref.is_remote() ? entry.ref.address().node.name : "") +
                  entry.ref.path() + ":" + entry.type);
  }
  return out;
}

class an_any_listing : public ::testing::Test {
 protected:
  void SetUp() override { env_.run(); }

  template <typename M>
  actor_ref<M> spawn(const std::string& name) {
    return env_.system.spawn<M>(name, [](const M&) {});
  }
  std::vector<std::vector<std::string>> take_listings() {
    std::vector<std::vector<std::string>> out;
    for (const auto& received : inspector_.take()) out.push_back(format_entries(std::get<any_listing>(received)));
    return out;
  }
  using listings = std::vector<std::vector<std::string>>;

  test_system env_;
  std::shared_ptr<fake_store> directory_{std::make_shared<fake_store>()};
  handle receptionist_{start(env_.system, directory_, options{}.max_subscribers_per_key(2))};
  probe<inspector_message> inspector_{env_.system, {.name = "operator"}};
};

TEST_F(an_any_listing, has_registrations_of_every_type_ordered_by_node_and_path) {
  const auto api = spawn<api_message>("api");
  const auto odd = spawn<odd_message>("odd");
  receptionist_.tell(register_{odd_key, odd});
  receptionist_.tell(register_{api_key, api});
  receptionist_.tell(register_{service_key<nameless_message>{"api-service"}, spawn<nameless_message>("plain")});
  // An actor on the node n2 registers. With `vanished` set to true, it would deregister.
  directory_->report("api-service", "n2", "/user/x", /*vanished=*/false, /*type=*/"far.away");
  env_.run();
  const auto snapshot = receptionist_.lookup(untyped_api_key);
  EXPECT_EQ(format_entries(snapshot),
            (paths{"n2/user/x:far.away", "/user/api:test.api", "/user/odd:test.odd", "/user/plain:"}));
  EXPECT_EQ(snapshot.size(), 4U);
  EXPECT_EQ(snapshot.key, api_key);
  const auto entries = snapshot.entries();
  EXPECT_EQ(entries[0].ref.address(), (actor_address{{"n2", node_incarnation{1}}, "/user/x", actor_incarnation{5}}));
  EXPECT_EQ(entries[1].ref, api);
  EXPECT_EQ(entries[2].ref, odd);
  EXPECT_EQ(receptionist_.counters().mismatched_types, 0U) << "it omits no actor";
}

TEST_F(an_any_listing, of_an_unused_key_is_empty) {
  const auto snapshot = receptionist_.lookup(any_key{"nobody"});
  EXPECT_TRUE(snapshot.empty());
  EXPECT_EQ(snapshot.size(), 0U);
  EXPECT_TRUE(snapshot.entries().empty());
  EXPECT_TRUE(any_listing{}.entries().empty());
}

TEST_F(an_any_listing, marks_unreachable_and_stopped_actors) {
  const auto stopped = spawn<api_message>("gone");
  receptionist_.tell(register_{api_key, stopped});
  directory_->report("api-service", "n2", "/user/x");
  directory_->report("n2", reach::unreachable);
  env_.run();
  env_.system.stop(stopped);
  env_.run();
  const auto snapshot = receptionist_.lookup(untyped_api_key);
  EXPECT_EQ(format_entries(snapshot), (paths{"-n2/user/x:test.api", "/user/gone:test.api"}));
  EXPECT_TRUE(snapshot.entries()[1].ref.is_stopped());
  EXPECT_EQ(snapshot.entries()[1].ref, stopped);
}

TEST_F(an_any_listing, converts_to_a_typed_listing_of_the_same_snapshot) {
  receptionist_.tell(register_{api_key, spawn<api_message>("api")});
  receptionist_.tell(register_{odd_key, spawn<odd_message>("odd")});
  env_.run();
  const auto snapshot = receptionist_.lookup(untyped_api_key);
  receptionist_.tell(register_{api_key, spawn<api_message>("late")});
  env_.run();
  EXPECT_EQ(testing::paths_of(snapshot.as<api_message>().refs), paths{"/user/api"});
  EXPECT_EQ(testing::paths_of(snapshot.as<odd_message>().all_refs), paths{"/user/odd"});
  EXPECT_EQ(receptionist_.counters().mismatched_types, 2U) << "mismatches are counted as in a typed lookup";
}

TEST_F(an_any_listing, lets_its_actors_be_watched) {
  const auto odd = spawn<odd_message>("odd");
  receptionist_.tell(register_{odd_key, odd});
  env_.run();
  const auto watcher = env_.system.spawn<std::variant<any_ref, terminated>>(
      "watcher", [to = inspector_.ref()](auto& self, const std::variant<any_ref, terminated>& message) {
        if (const auto* target = std::get_if<any_ref>(&message)) return self.watch(*target);
        to.tell(inspector_message{std::get<terminated>(message)});
      });
  watcher.tell(receptionist_.lookup(untyped_api_key).entries()[0].ref);
  env_.run();
  env_.system.stop(odd);
  env_.run();
  ASSERT_EQ(inspector_.messages().size(), 1U);
  EXPECT_EQ(std::get<terminated>(inspector_.messages()[0]).ref, odd);
}

TEST_F(an_any_listing, answers_a_find_whose_key_has_no_message_type) {
  receptionist_.tell(register_{odd_key, spawn<odd_message>("odd")});
  receptionist_.tell(find{untyped_api_key, inspector_.ref()});
  env_.run();
  EXPECT_EQ(take_listings(), listings{{"/user/odd:test.odd"}});
  receptionist_.tell(find{untyped_api_key, actor_ref<any_listing>{}});
  env_.run();
  EXPECT_EQ(receptionist_.counters().messages_without_use, 1U) << "the second find has a null ref to answer to";
}

TEST_F(an_any_listing, is_not_the_answer_to_a_find_with_a_typed_key) {
  receptionist_.tell(register_{odd_key, spawn<odd_message>("odd")});
  receptionist_.tell(find{api_key, inspector_.ref()});
  env_.run();
  ASSERT_EQ(inspector_.messages().size(), 1U);
  EXPECT_TRUE(std::get<listing<api_message>>(inspector_.messages()[0]).refs.empty());
}

TEST_F(an_any_listing, is_sent_for_each_real_change_of_any_type) {
  const auto odd = spawn<odd_message>("odd");
  receptionist_.tell(subscribe{untyped_api_key, inspector_.ref()});
  env_.run();
  EXPECT_EQ(take_listings(), listings{{}});
  receptionist_.tell(register_{odd_key, odd});
  receptionist_.tell(register_{api_key, spawn<api_message>("api")});
  env_.run();
  EXPECT_EQ(take_listings(), (listings{{"/user/api:test.api", "/user/odd:test.odd"}}))
      << "the changes of one turn produce one listing";
  receptionist_.tell(register_{odd_key, odd});
  env_.run();
  EXPECT_TRUE(take_listings().empty());
  receptionist_.tell(unsubscribe{untyped_api_key, inspector_.ref()});
  receptionist_.tell(deregister{odd_key, odd});
  env_.run();
  EXPECT_TRUE(take_listings().empty());
}

TEST_F(an_any_listing, counts_towards_the_subscriber_limit_of_its_key) {
  const probe<subscriber_message> first{env_.system};
  const probe<any_listing> second{env_.system};
  receptionist_.tell(subscribe{api_key, first.ref()});
  receptionist_.tell(subscribe{untyped_api_key, second.ref()});
  receptionist_.tell(subscribe{untyped_api_key, inspector_.ref()});
  env_.run();
  EXPECT_EQ(second.messages().size(), 1U);
  ASSERT_EQ(inspector_.messages().size(), 1U);
  const auto rejected = std::get<any_subscribe_rejected>(inspector_.take()[0]);
  EXPECT_EQ(rejected.key, untyped_api_key);
  EXPECT_EQ(rejected.reason, rejection::max_subscribers_per_key);
  EXPECT_EQ(rejected.limit, 2U);
  env_.system.stop(second.ref());
  env_.run();
  receptionist_.tell(subscribe{untyped_api_key, inspector_.ref()});
  env_.run();
  EXPECT_EQ(take_listings(), listings{{}}) << "a stopped subscriber frees its slot immediately";
}

TEST_F(an_any_listing, shares_one_subscription_with_a_typed_listing_of_the_same_subscriber) {
  receptionist_.tell(subscribe{untyped_api_key, inspector_.ref()});
  receptionist_.tell(subscribe{api_key, inspector_.ref()});
  const probe<subscriber_message> second{env_.system};
  receptionist_.tell(subscribe{api_key, second.ref()});
  env_.run();
  EXPECT_EQ(second.messages().size(), 1U);
  EXPECT_EQ(receptionist_.counters().subscriptions_rejected, 0U);
  (void)inspector_.take();
  receptionist_.tell(register_{api_key, spawn<api_message>("api")});
  env_.run();
  ASSERT_EQ(inspector_.messages().size(), 1U) << "the listing is of the kind that was requested last";
  EXPECT_EQ(std::get<listing<api_message>>(inspector_.messages()[0]).refs.size(), 1U);
}

TEST_F(an_any_listing, replaces_an_older_listing_in_the_mailbox) {
  std::vector<std::size_t> sizes;
  const auto slow = env_.system.spawn<std::variant<int, any_listing>>("slow", [&, this](const auto& message) {
    if (const auto* update = std::get_if<any_listing>(&message)) return sizes.push_back(update->size());
    // Stay busy with the `int` and run the other actors meanwhile, so that five listings are sent to this actor.
    for (int i = 0; i < 5; ++i) {
      receptionist_.tell(register_{odd_key, spawn<odd_message>("")});
      for (int turns = 0; turns < 10; ++turns) (void)env_.executor->step();
    }
  });
  receptionist_.tell(subscribe{untyped_api_key, slow});
  env_.run();
  slow.tell(1);
  env_.run();
  EXPECT_EQ(sizes, (std::vector<std::size_t>{0, 5}));
}

}  // namespace
}  // namespace muster::receptionist::testing
