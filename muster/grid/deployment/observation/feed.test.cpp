#include "muster/grid/deployment/observation/feed.hpp"

#include <IceGrid/AdminTypes.h>
#include <gtest/gtest.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/descriptor/sample.test.hpp"

namespace muster::grid::deployment::observation {
namespace {

class observer_feed : public ::testing::Test {
 protected:
  static catalog::change new_object(const std::string& name) {
    return catalog::add_object{"::T", catalog::encoded_proxy::indirect({name, ""}, "adapter")};
  }
  static catalog::change new_application(const std::string& name, const std::string& uuid = "1") {
    return catalog::add_application{
        uuid,
        {},
        std::make_shared<const IceGrid::ApplicationDescriptor>(catalog::descriptor::sample::application(name))};
  }

  /// Applies all changes, and then passes the new catalog to the feed in one call.
  void commit(std::initializer_list<catalog::change> changes) {
    std::vector<catalog::row> rows;
    for (const auto& change : changes) ASSERT_TRUE(catalog::apply(contents_, change, ++serial_, rows));
    feed_.handle_catalog(contents_);
  }

  /// Subscribes, and starts to deliver the initial state. The observer stays busy until `next_delivery`.
  subscription_id subscribe_busy_observer(topic subject) {
    const auto id = feed_.subscribe(subject);
    EXPECT_EQ(feed_.poll_ready().deliveries.size(), 1U);
    return id;
  }

  notification_list next_delivery(subscription_id id) {
    feed_.handle_delivered(id);
    const auto deliveries = feed_.poll_ready().deliveries;
    return deliveries.empty() ? notification_list{} : deliveries.front().notifications;
  }

  feed feed_{/*queue_max=*/3};
  catalog::state contents_;
  std::uint64_t serial_{0};
};

TEST_F(observer_feed, shows_a_change_either_in_the_initial_state_or_in_a_later_notification) {
  commit({new_object("early")});
  (void)feed_.subscribe(topic::objects);
  commit({new_object("late")});
  const auto notifications = feed_.poll_ready().deliveries.at(0).notifications;
  ASSERT_EQ(notifications.size(), 2U);
  EXPECT_EQ(std::get<initial_state>(*notifications[0]).state->contents.objects().size(), 1U);
  EXPECT_EQ(std::get<object_changed>(*notifications[1]).after->identity().name, "late");
}

TEST_F(observer_feed, drops_only_the_observer_whose_queue_is_full) {
  const auto slow = subscribe_busy_observer(topic::objects);
  const auto fast = subscribe_busy_observer(topic::objects);
  for (const char* name : {"a", "b", "c", "d"}) {
    commit({new_object(name)});
    const auto effects = feed_.poll_ready();
    EXPECT_TRUE(effects.deliveries.empty());
    EXPECT_EQ(effects.overflowed, std::vector<subscription_id>(*name == 'd' ? 1 : 0, slow));  // {} or {slow}
    EXPECT_EQ(next_delivery(fast).size(), 1U);
  }
  EXPECT_TRUE(next_delivery(slow).empty());
  feed_.unsubscribe(fast);
  EXPECT_FALSE(feed_.is_observed(topic::objects));
}

TEST_F(observer_feed, accepts_one_commit_with_more_changes_than_the_queue_holds) {
  const auto id = subscribe_busy_observer(topic::objects);
  commit({new_object("a"), new_object("b"), new_object("c"), new_object("d"), new_object("e")});
  EXPECT_EQ(next_delivery(id).size(), 5U);
}

TEST_F(observer_feed, overflows_sooner_with_changes_of_applications_than_with_changes_of_objects) {
  (void)subscribe_busy_observer(topic::applications);
  commit({new_application("a")});
  commit({new_application("b")});
  EXPECT_EQ(feed_.poll_ready().overflowed.size(), 1U);
}

TEST_F(observer_feed, reports_only_real_differences_after_a_snapshot) {
  commit({new_object("kept"), new_application("same"), new_application("replaced")});
  const auto objects = subscribe_busy_observer(topic::objects);
  const auto applications = subscribe_busy_observer(topic::applications);
  contents_ = {};  // as when a slave installs a snapshot, the next state shares no records with the previous one
  commit({new_object("kept"), new_application("same"), new_application("replaced", /*uuid=*/"2")});
  EXPECT_TRUE(next_delivery(objects).empty());
  const auto notifications = next_delivery(applications);
  ASSERT_EQ(notifications.size(), 2U);
  EXPECT_FALSE(std::get<application_changed>(*notifications[0]).after);
  EXPECT_FALSE(std::get<application_changed>(*notifications[1]).before);
  EXPECT_EQ(std::get<application_changed>(*notifications[1]).serial, 4);  // after two additions and a removal
}

}  // namespace
}  // namespace muster::grid::deployment::observation
