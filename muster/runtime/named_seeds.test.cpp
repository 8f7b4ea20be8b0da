#include "muster/runtime/named_seeds.hpp"

#include <gtest/gtest.h>

#include <ranges>
#include <utility>

#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/guest_signals.hpp"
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

/// Counts the frames that the node gets back.
class counting_receiver final : public transport_receiver {
 public:
  void handle_frame(bytes, std::string_view) override { ++frame_count; }
  void handle_connection_lost(std::string_view) override {}
  void handle_connection_refused(std::string_view) override {}

  int frame_count{0};
};

class named_seeds_test : public ::testing::Test {
 protected:
  void start() { ASSERT_TRUE(seeds_->start(receiver_)); }
  void send(const std::string& to, const std::string& text) {
    EXPECT_EQ(seeds_->send(to, channel::gossip, std::make_shared<const bytes>(text.begin(), text.end())),
              send_outcome::accepted);
  }
  /// Answers the oldest pending lookup.
  void answer_lookup(result<std::vector<std::string>> addresses) {
    ASSERT_FALSE(lookups_.empty());
    const auto [host, on_done] = std::move(lookups_.front());
    lookups_.erase(lookups_.begin());
    on_done(addresses ? os::resolution{*addresses, /*is_confirmed=*/true}
                      : os::resolution{.failure = addresses.error().message});
  }
  /// Sends a member's hello to the seed, whose lookup has this outcome.
  void send_hello(const os::resolution& found) {
    const membership::message greeting{.from = {"a", membership::incarnation{1}, membership::incarnation{0}},
                                       .body = membership::hello{.sequence = 7, .sender = {"cluster", {}, "at-a", {}}},
                                       .updates = {}};
    const auto hello = encode_frame({channel::membership, /*cluster=*/1, "a", 1}, membership::encode(greeting));
    EXPECT_EQ(seeds_->send(seed_address_, channel::membership, std::make_shared<const bytes>(hello)),
              send_outcome::accepted);
    lookups_.back().second(found);
  }
  const bytes& last_frame() { return last_frame_ = bytes{std::from_range, transport_->sent.back().second}; }
  membership::hello last_hello() {
    return std::get<membership::hello>(membership::decode(decode_frame(last_frame()).value().payload).value().body);
  }
  std::vector<std::string> take_targets() {
    return {std::from_range, std::exchange(transport_->sent, {}) | std::views::keys};
  }

  using sent_frames = std::vector<std::pair<std::string, std::string>>;
  const std::string seed_address_{"tcp -h seeds.example -p 4070"};
  const std::shared_ptr<tests::event_recorder> log_ = std::make_shared<tests::event_recorder>();
  const std::shared_ptr<recording_transport> transport_ = std::make_shared<recording_transport>();
  const std::shared_ptr<counting_receiver> receiver_ = std::make_shared<counting_receiver>();
  bytes last_frame_;
  std::vector<std::pair<std::string, named_seeds::lookup_done>> lookups_;
  const std::shared_ptr<named_seeds> seeds_ = std::make_shared<named_seeds>(
      log_, transport_, std::vector<seed_name>{{seed_address_, "tcp", "seeds.example", "4070"}},
      [this](const std::string& host, named_seeds::lookup_done on_done) {
        lookups_.emplace_back(host, std::move(on_done));
      },
      std::vector{seed_address_});
};

TEST_F(named_seeds_test, send_to_all_addresses_of_a_name_except_this_nodes_own) {
  start();
  send(seed_address_, "hello");
  EXPECT_TRUE(transport_->sent.empty());
  answer_lookup(std::vector<std::string>{"10.0.0.1", "10.0.0.2", "::7"});
  EXPECT_EQ(transport_->sent, (sent_frames{{"tcp -h 10.0.0.2 -p 4070", "hello"}, {"tcp -h \"::7\" -p 4070", "hello"}}));
}

TEST_F(named_seeds_test, are_this_node_if_any_of_their_addresses_is) {
  start();
  send_hello({{"10.0.0.2", "10.0.0.3"}, /*is_confirmed=*/true});
  EXPECT_EQ(receiver_->frame_count, 0);
  send_hello({{"10.0.0.2", "10.0.0.1"}, /*is_confirmed=*/true});
  EXPECT_EQ(receiver_->frame_count, 1);
}

TEST_F(named_seeds_test, resolve_a_name_for_each_send) {
  start();
  send(seed_address_, "one");
  answer_lookup(std::vector<std::string>{"10.0.0.2"});
  send(seed_address_, "two");
  answer_lookup(std::vector<std::string>{"10.0.0.3"});
  EXPECT_EQ(transport_->sent, (sent_frames{{"tcp -h 10.0.0.2 -p 4070", "one"}, {"tcp -h 10.0.0.3 -p 4070", "two"}}));
}

TEST_F(named_seeds_test, do_not_invite_another_cluster_at_a_remembered_address) {
  start();
  send_hello({{"10.0.0.2"}, /*is_confirmed=*/true});
  EXPECT_FALSE(last_hello().search);
  send_hello({.addresses = {"10.0.0.2"}, .failure = "no such host"});
  EXPECT_TRUE(last_hello().search);
  EXPECT_EQ(last_hello().sequence, 7U);
}

TEST_F(named_seeds_test, tell_a_gateway_at_a_remembered_address_the_guests_seeds) {
  start();
  const actor_node guest{"~tool", node_incarnation{3}};
  const auto hello = guests::encode_signal(/*cluster=*/1, guest, {guests::signal_kind::hello, 2, guest.name, 3, "a"});
  EXPECT_EQ(seeds_->send(seed_address_, channel::actors, hello), send_outcome::accepted);
  lookups_.back().second({.addresses = {"10.0.0.2"}});
  const auto sent = guests::decode_signal(last_frame()).value().content;
  EXPECT_EQ(std::string(sent.body.begin(), sent.body.end()), seed_address_ + '\n');
  EXPECT_EQ(sent.member, "a");
}

TEST_F(named_seeds_test, search_among_the_lost_members_for_a_seed_whose_name_has_never_resolved) {
  start();
  for (const char* name : {"b", "c", "d"}) seeds_->expect(std::string{"at-"} + name, name);
  seeds_->expect("at-b", /*name=*/"");
  seeds_->disconnect("at-c");
  seeds_->disconnect("a guest's line");
  send_hello({.failure = "no such host"});
  EXPECT_TRUE(last_hello().search);
  EXPECT_EQ(last_hello().sequence, 0U) << "the member that answers need not be this seed";
  EXPECT_EQ(take_targets(), (std::vector<std::string>{"at-b", "at-c"}));
  seeds_->expect("at-b", "b");
  send_hello({.failure = "no such host"});
  EXPECT_EQ(take_targets(), std::vector<std::string>{"at-c"});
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
