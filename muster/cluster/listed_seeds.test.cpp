#include "muster/cluster/listed_seeds.hpp"

#include <gtest/gtest.h>

namespace muster::cluster {
namespace {

class listed_seeds_test : public ::testing::Test {
 protected:
  using addresses = std::vector<std::string>;

  struct recorder final : transport, transport_receiver {
    result<std::string> start(std::shared_ptr<transport_receiver>) override { return "self"; }
    void stop() override {}
    send_outcome send(const std::string& to, channel, const shared_frame&) override {
      sent.push_back(to);
      return send_outcome::accepted;
    }
    void disconnect(const std::string& address) override { closed.push_back(address); }
    void handle_frame(bytes, std::string_view) override { sent.emplace_back("back"); }
    void handle_connection_lost(std::string_view) override {}
    void handle_connection_refused(std::string_view) override {}

    addresses sent;
    addresses closed;
  };

  void SetUp() override { ASSERT_TRUE(seeds_.start(inner_)); }
  addresses call(const std::string& address = "service:shop") {
    (void)seeds_.send(address, channel::membership, std::make_shared<const bytes>());
    return std::exchange(inner_->sent, {});
  }

  addresses list_;
  const std::shared_ptr<recorder> inner_ = std::make_shared<recorder>();
  listed_seeds seeds_{inner_,
                      {.seed = "service:shop",
                       .list = [this](const std::string&) { return list_; },
                       .names_of =
                           [](const std::string& address) {
                             addresses out;
                             for (const char letter : address) out.emplace_back(1, letter);
                             return out;
                           }}};
};

TEST_F(listed_seeds_test, call_each_stranger_in_turn_and_the_node_itself_each_time) {
  EXPECT_EQ(call(), addresses{});
  list_ = {"a", "b", "c", "self", "d", "e", "f"};
  EXPECT_EQ(call(), (addresses{"back", "a", "b", "c", "d"}));
  EXPECT_EQ(call(), (addresses{"back", "e", "f", "a", "b"}));
  EXPECT_EQ(call("z"), addresses{"z"});
}

TEST_F(listed_seeds_test, call_no_member_and_keep_no_connection_that_has_done_its_work) {
  list_ = {"a", "b", "c", "d"};
  EXPECT_EQ(call().size(), 4U);
  seeds_.expect("a", "anna");
  seeds_.expect("bx", "bert");  // has two endpoints
  list_.pop_back();
  EXPECT_EQ(call(), addresses{"c"});
  EXPECT_EQ(inner_->closed, (addresses{"b", "d"}));
  seeds_.expect("a", "");
  EXPECT_EQ(call(), (addresses{"a", "c"}));
}

}  // namespace
}  // namespace muster::cluster
