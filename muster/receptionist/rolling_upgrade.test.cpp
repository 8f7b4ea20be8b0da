// Two builds of one program run in the same cluster. The later build has added a field to a service's message type.

#include "muster/receptionist/test_receptionists.hpp"

namespace muster::receptionist::testing {
namespace {

namespace earlier {

struct order {
  static constexpr std::string_view message_name = "test.rolling.order";
  std::string customer;
};

}  // namespace earlier

namespace later {

struct order {
  static constexpr std::string_view message_name = "test.rolling.order";
  std::string customer;
  std::string currency{"EUR"};
};

}  // namespace later

}  // namespace
}  // namespace muster::receptionist::testing

/// A process has a single table of message decoders, and here it holds the decoders of the later build. Normally
/// the initialiser of `is_registered` adds the type to that table. This specialization adds nothing, so the earlier
/// type stays out. The test gives the node of the earlier build a separate table.
template <>
struct muster::message::inbound_registration<muster::receptionist::testing::earlier::order> {
  static inline const bool is_registered = true;
};

namespace muster::receptionist::testing {
namespace {

const service_key<earlier::order> earlier_key{"orders"};
const service_key<later::order> later_key{"orders"};

class rolling_upgrade : public ::testing::Test {
 protected:
  void SetUp() override {
    const auto later_codecs = nodes_.cluster.codecs;
    const auto earlier_codecs = std::make_shared<cluster::inbound_codecs>();
    earlier_codecs->add(message_name<earlier::order>, &muster::message::deliver<earlier::order>);
    nodes_.cluster.codecs = earlier_codecs;
    nodes_.start("A");
    nodes_.cluster.codecs = later_codecs;
    nodes_.start("B", {"A"});
    EXPECT_TRUE(nodes_.cluster.run_until([&] { return nodes_.cluster.all_joined(); }, seconds{20}));
    old_actor_ = std::make_unique<probe<earlier::order>>(nodes_.cluster.system("A"), spawn_options{.name = "old"});
    new_actor_ = std::make_unique<probe<later::order>>(nodes_.cluster.system("B"), spawn_options{.name = "new"});
    nodes_.at("A").tell(register_{earlier_key, old_actor_->ref()});
    nodes_.at("B").tell(register_{later_key, new_actor_->ref()});
    EXPECT_TRUE(
        nodes_.cluster.run_until([&] { return refs_on_a().size() == 2 && refs_on_b().size() == 2; }, seconds{2}));
  }
  ref_list<earlier::order> refs_on_a() { return nodes_.at("A").lookup(earlier_key).refs; }
  ref_list<later::order> refs_on_b() { return nodes_.at("B").lookup(later_key).refs; }

  receptionists nodes_;
  std::unique_ptr<probe<earlier::order>> old_actor_;
  std::unique_ptr<probe<later::order>> new_actor_;
};

TEST_F(rolling_upgrade, lets_both_builds_see_all_actors_of_the_service) {
  EXPECT_EQ(paths_of(refs_on_a()), (paths{"/user/old", "B/user/new"}));
  EXPECT_EQ(paths_of(refs_on_b()), (paths{"A/user/old", "/user/new"}));
  for (const std::string name : {"A", "B"}) {
    EXPECT_EQ(nodes_.at(name).counters().mismatched_types, 0U) << name;
    EXPECT_TRUE(nodes_.cluster.at(name).log.values("service_type_differs", "key").empty()) << name;
  }
}

TEST_F(rolling_upgrade, lets_each_build_decode_the_messages_of_the_other) {
  ASSERT_EQ(refs_on_a().size(), 2U);
  ASSERT_EQ(refs_on_b().size(), 2U);
  for (const auto& to : refs_on_a()) to.tell(earlier::order{"ann"});
  for (const auto& to : refs_on_b()) to.tell(later::order{"bob", "USD"});
  EXPECT_TRUE(nodes_.cluster.run_until(
      [&] { return old_actor_->messages().size() == 2 && new_actor_->messages().size() == 2; }, seconds{1}));
  EXPECT_EQ(old_actor_->messages()[0].customer + old_actor_->messages()[1].customer, "annbob");
  for (const auto& received : new_actor_->messages()) {
    EXPECT_EQ(received.currency, received.customer == "ann" ? "EUR" : "USD")
        << "a missing member gets its default value";
  }
}

}  // namespace
}  // namespace muster::receptionist::testing
