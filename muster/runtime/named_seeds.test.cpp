#include "muster/runtime/named_seeds.hpp"

#include <gtest/gtest.h>

#include "muster/cluster/wire/frame.hpp"
#include "muster/membership/message_codec.hpp"
#include "tests/support/event_recorder.hpp"

namespace muster::cluster {
namespace {

/// Records the frames that are sent.
class recording_transport final : public transport {
 public:
  result<std::string> start(std::shared_ptr<transport_receiver>) override { return own_address; }
  void stop() override { ++stop_count; }
  send_outcome send(const std::string& to, channel, const shared_frame& frame) override {
    sent.emplace_back(to, std::string{frame->begin(), frame->end()});
    return send_outcome::accepted;
  }

  std::string own_address{"tcp -h 10.0.0.1 -p 4070"};
  std::vector<std::pair<std::string, std::string>> sent;
  int stop_count{0};
};

class named_seeds_test : public ::testing::Test {
 protected:
  void start() { ASSERT_TRUE(seeds_->start(nullptr)); }
  void send(const std::string& to, const std::string& text) {
    EXPECT_EQ(seeds_->send(to, channel::gossip, std::make_shared<const bytes>(text.begin(), text.end())),
              send_outcome::accepted);
  }
  /// Answers the oldest pending lookup.
  void answer_lookup(result<std::vector<std::string>> addresses) {
    ASSERT_FALSE(lookups_.empty());
    const auto [host, on_done] = std::move(lookups_.front());
    lookups_.erase(lookups_.begin());
    using enum os::resolution::outcome;
    on_done(addresses ? os::resolution{found, *addresses}
                      : os::resolution{no_such_name, {}, addresses.error().message});
  }

  using sent_frames = std::vector<std::pair<std::string, std::string>>;
  const std::string seed_address_{"tcp -h seeds.example -p 4070"};
  const std::shared_ptr<tests::event_recorder> log_ = std::make_shared<tests::event_recorder>();
  const std::shared_ptr<recording_transport> transport_ = std::make_shared<recording_transport>();
  std::vector<std::pair<std::string, named_seeds::lookup_done>> lookups_;
  const std::shared_ptr<named_seeds> seeds_ = std::make_shared<named_seeds>(
      log_, transport_, std::vector<seed_name>{{seed_address_, "tcp", "seeds.example", "4070"}},
      [this](const std::string& host, named_seeds::lookup_done on_done) {
        lookups_.emplace_back(host, std::move(on_done));
      });
};

TEST_F(named_seeds_test, send_to_all_addresses_of_a_name_except_this_nodes_own) {
  start();
  send(seed_address_, "hello");
  EXPECT_TRUE(transport_->sent.empty());
  answer_lookup(std::vector<std::string>{"10.0.0.1", "10.0.0.2", "::7"});
  EXPECT_EQ(transport_->sent, (sent_frames{{"tcp -h 10.0.0.2 -p 4070", "hello"}, {"tcp -h \"::7\" -p 4070", "hello"}}));
}

TEST_F(named_seeds_test, resolve_a_name_for_each_send_with_one_lookup_at_a_time) {
  start();
  send(seed_address_, "one");
  send(seed_address_, "two");
  EXPECT_EQ(lookups_.size(), 1U);
  answer_lookup(std::vector<std::string>{"10.0.0.2"});
  EXPECT_EQ(transport_->sent.size(), 2U);
  send(seed_address_, "three");
  answer_lookup(std::vector<std::string>{"10.0.0.3"});
  EXPECT_EQ(transport_->sent.back(), (std::pair<std::string, std::string>{"tcp -h 10.0.0.3 -p 4070", "three"}));
}

TEST_F(named_seeds_test, do_not_invite_another_cluster_at_a_remembered_address) {
  start();
  const membership::message greeting{.from = {"a", membership::incarnation{1}, membership::incarnation{0}},
                                     .body = membership::hello{.sender = {"cluster", {}, "address", {}}},
                                     .news = {}};
  const auto hello = encode_frame({channel::membership, /*cluster=*/1, "a", 1}, membership::encode(greeting));
  for (const auto state : {os::resolution::outcome::found, os::resolution::outcome::pending}) {
    EXPECT_EQ(seeds_->send(seed_address_, channel::membership, std::make_shared<const bytes>(hello)),
              send_outcome::accepted);
    lookups_.back().second({state, {"10.0.0.2"}});
    const bytes sent{transport_->sent.back().second.begin(), transport_->sent.back().second.end()};
    const auto message = membership::decode(decode_frame(sent).value().payload).value();
    const bool demands_proof = std::get<membership::hello>(message.body).search.has_value();
    EXPECT_EQ(demands_proof, state == os::resolution::outcome::pending);
  }
}

TEST_F(named_seeds_test, warn_once_about_an_unknown_name) {
  start();
  for (int i = 0; i < 3; ++i) {
    send(seed_address_, "hello");
    answer_lookup(fail(errc::not_found, "no such host"));
  }
  EXPECT_EQ(log_->lines(),
            (std::vector<std::string>{
                "seed_not_found seed=" + seed_address_ +
                " why=no such host message=the seed could not be resolved; check its name in --seed (cluster.seeds)"}));
  EXPECT_TRUE(transport_->sent.empty());
  send(seed_address_, "hello");
  answer_lookup(std::vector<std::string>{"10.0.0.2"});
  send(seed_address_, "hello");
  answer_lookup(fail(errc::not_found, "no such host"));
  EXPECT_EQ(log_->lines().size(), 2U);
}

TEST_F(named_seeds_test, do_not_resolve_numeric_addresses_or_the_addresses_of_known_members) {
  start();
  send("tcp -h 10.0.0.9 -p 4070", "x");
  seeds_->expect(seed_address_, /*name=*/"a");  // the member a has this address
  send(seed_address_, "y");
  EXPECT_TRUE(lookups_.empty());
  EXPECT_EQ(transport_->sent, (sent_frames{{"tcp -h 10.0.0.9 -p 4070", "x"}, {seed_address_, "y"}}));
  seeds_->expect(seed_address_, /*name=*/"");  // no member has it any more
  send(seed_address_, "z");
  EXPECT_EQ(lookups_.size(), 1U);
}

TEST_F(named_seeds_test, skip_this_node_even_if_its_own_address_has_a_host_name) {
  transport_->own_address = "tcp -h me.example -p 4070";
  start();
  answer_lookup(std::vector<std::string>{"10.0.0.5"});
  send(seed_address_, "hello");
  answer_lookup(std::vector<std::string>{"10.0.0.5", "10.0.0.6"});
  EXPECT_EQ(transport_->sent, (sent_frames{{"tcp -h 10.0.0.6 -p 4070", "hello"}}));
}

TEST_F(named_seeds_test, send_nothing_after_stop) {
  start();
  send(seed_address_, "hello");
  seeds_->stop();
  answer_lookup(std::vector<std::string>{"10.0.0.2"});
  send(seed_address_, "hello");
  EXPECT_TRUE(transport_->sent.empty());
  EXPECT_TRUE(lookups_.empty());
  EXPECT_EQ(transport_->stop_count, 1);
}

}  // namespace
}  // namespace muster::cluster
