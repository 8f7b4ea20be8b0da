#include "muster/actor/coroutine.hpp"
#include "muster/placement/ownership.hpp"
#include "muster/placement/test_hosts.hpp"

namespace muster::placement::testing {

/// A message that calls `hook` whenever the message is moved, encoded or destroyed.
struct hooked_message {
  static constexpr std::string_view message_name = "test.placement.hooked";
  static inline std::function<void()> hook;

  hooked_message() = default;
  hooked_message(hooked_message&&) noexcept { hook(); }
  ~hooked_message() { hook(); }
};

}  // namespace muster::placement::testing

template <>
struct muster::codec<muster::placement::testing::hooked_message> {
  static void write(const placement::testing::hooked_message&, message::writer&) {
    placement::testing::hooked_message::hook();
  }
  static placement::testing::hooked_message read(message::reader&) { return {}; }
};

namespace muster::placement::testing {
namespace {

using an_entity = hosts;
using numbers = std::vector<std::int32_t>;

struct text_query {
  static constexpr std::string_view message_name = "test.placement.text_query";
  actor_ref<std::string> reply_to;
};

class text_keeper final : public actor<std::variant<terminated, std::string, text_query>> {
 public:
  explicit text_keeper(std::string key) : text_{std::move(key)} {}
  void receive(context&, message_type received) override {
    if (const auto* suffix = std::get_if<std::string>(&received)) text_ += *suffix;
    if (const auto* query = std::get_if<text_query>(&received)) query->reply_to.tell(text_);
  }

 private:
  std::string text_;
};

std::string refusal_of(const std::function<void()>& call) {
  try {
    call();
  } catch (const refused& exception) {
    return exception.what();
  }
  return {};
}

TEST_F(an_entity, starts_at_its_first_message_and_is_found_from_every_node) {
  start_sender("A");
  start_hosts({"B", "C"});
  const std::string key = "any/bytes \xff";
  EXPECT_EQ(histories_[key].starts, 0U);
  for (const auto& [name, carts] : carts_) carts.tell(key, {7});
  nodes_.run(seconds{1});
  EXPECT_EQ(histories_[key].numbers, (numbers{7, 7, 7}));
  EXPECT_EQ(histories_[key].running_on, names{carts_.at("A").node_of(key).value_or(actor_node{}).name});
}

TEST_F(an_entity, has_a_ref_that_works_on_a_node_without_entities) {
  nodes_.start("A");
  start_sender("B");
  start_hosts({"C"});
  EXPECT_EQ(carts_.at("B").ref("1"), carts_.at("B").ref("1"));
  EXPECT_NE(carts_.at("B").ref("1"), carts_.at("B").ref("2"));
  message::remote_ref_of<note>(nodes_.system("A").kernel(), carts_.at("B").ref("1").address()).tell({7});
  nodes_.run(seconds{1});
  EXPECT_EQ(histories_["1"].numbers, numbers{7});
}

TEST_F(an_entity, takes_each_alternative_of_a_variant_and_answers_an_ask) {
  start_hosts({"A", "B"});
  using request = std::variant<std::string, text_query>;
  entities<request>{nodes_.system("A"), nodes_.at("A").handle, "text"}.host<text_keeper>();
  const entities<request> texts{nodes_.system("B"), nodes_.at("B").handle, "text"};
  texts.tell("key", std::string{" and more"});
  auto answer = nodes_.system("B").ask<std::string>(
      texts.ref("key"), [](auto reply_to) { return text_query{reply_to}; }, seconds{1});
  nodes_.run(seconds{2});
  EXPECT_EQ(answer.get().value_or(""), "key and more");
}

TEST_F(an_entity, gets_all_messages_in_order_while_nodes_join_and_leave) {
  start_hosts({"A", "B", "C"});
  std::vector<actor_ref<note>> targets(12);
  for (std::size_t i = 0; i < targets.size(); ++i) targets[i] = carts_.at("B").ref(std::to_string(i));
  // `stream` sends 0, 1, 2, ... to every target and returns these numbers. It calls the lambda once, partway through.
  const auto sent = stream(targets, [&] {
    start_sender("D");
    host("D");
    nodes_.leave("A");
  });
  for (std::size_t i = 0; i < targets.size(); ++i) {
    EXPECT_EQ(histories_[std::to_string(i)].numbers, sent);
    EXPECT_EQ(histories_[std::to_string(i)].concurrent_max, 1U);
  }
  EXPECT_EQ(carts_.at("A").local_count(), 0U);
}

TEST_F(an_entity, stops_when_idle_and_loses_no_message_that_comes_meanwhile) {
  options_.idle_timeout = seconds{4};
  start_hosts({"A"});
  history& cart = histories_["1"];
  cart.during_stop = [&] { carts_.at("A").tell("1", {3}); };
  for (const std::int32_t number : {1, 2}) {
    carts_.at("A").tell("1", {number});
    nodes_.run(milliseconds{3900});
  }
  EXPECT_EQ(cart.orderly_stops, 0U);
  nodes_.run(milliseconds{1200});
  EXPECT_EQ(cart.numbers, (numbers{1, 2, 3}));
  EXPECT_EQ(cart.starts, 2U);
  EXPECT_EQ(cart.concurrent_max, 1U);
  nodes_.run(seconds{6});
  EXPECT_EQ(carts_.at("A").local_count(), 0U);
}

TEST_F(an_entity, that_failed_starts_again_at_its_next_message) {
  start_hosts({"A"});
  for (const std::int32_t number : {note::fails, 1}) {
    carts_.at("A").tell("1", {number});
    nodes_.run(milliseconds{1});
  }
  EXPECT_EQ(histories_["1"].numbers, numbers{1});
}

TEST_F(an_entity, without_a_host_has_its_messages_queued_up_to_the_limits) {
  options_.waiting_max = 4;
  options_.waiting_bytes_max = 100;
  start_sender("A");
  const auto cart = carts_.at("A").ref("1");
  cart.tell({0});
  nodes_.run(options_.waiting_timeout + seconds{1});
  EXPECT_EQ(nodes_.system("A").dead_letters().count(dead_letter_reason::unreachable), 1U);
  EXPECT_EQ(cart.try_tell({0, std::string(100, 'x')}).error().code, errc::limit_exceeded);
  // One entity may use only half of `waiting_max`, so message 3 becomes a dead letter.
  for (const std::int32_t number : {1, 2, 3}) cart.tell({number});
  EXPECT_EQ(nodes_.system("A").dead_letters().count(dead_letter_reason::mailbox_full), 1U);
  EXPECT_TRUE(carts_.at("A").ref("2").try_tell({})) << "messages for another entity can still wait";
  start_hosts({"B"});
  EXPECT_EQ(histories_["1"].numbers, (numbers{1, 2}));
}

TEST_F(an_entity, is_not_started_beyond_entities_max_and_the_sender_logs_a_dead_letter) {
  options_.entities_max = 1;
  start_sender("A");
  start_hosts({"B"});
  for (const char* key : {"1", "2"}) carts_.at("A").tell(key, {});
  nodes_.run(seconds{1});
  EXPECT_EQ(carts_.at("B").local_count(), 1U);
  EXPECT_EQ(nodes_.at("A").log.values("dead_letter", "to"), std::vector<std::string>{"B/system/entities/cart/2#0"});
}

TEST_F(an_entity, does_not_deadlock_when_moving_encoding_or_destroying_a_message_calls_local_count) {
  struct sink final : actor<hooked_message> {
    explicit sink(const std::string&) {}
    void receive(context&, hooked_message) override {}
  };
  start_hosts({"A", "B"});
  const placement_options small_limits{.waiting_max = 4, .actors = {.mailbox = {.capacity = 1}}};
  const entities<hooked_message> sinks_a{nodes_.system("A"), nodes_.at("A").handle, "sink", small_limits};
  const entities<hooked_message> sinks_b{nodes_.system("B"), nodes_.at("B").handle, "sink", small_limits};
  hooked_message::hook = [&] { EXPECT_LE(sinks_a.local_count() + sinks_b.local_count(), 1U); };
  sinks_a.host<sink>();
  // In the first round, messages wait until node A may run entity "1". In both rounds, some exceed `small_limits`.
  for (int round = 0; round < 2; ++round) {
    for (const auto* sender : {&sinks_a, &sinks_a, &sinks_a, &sinks_b}) sender->tell("1", {});
    nodes_.run(seconds{1});
  }
  EXPECT_EQ(sinks_a.local_count(), 1U);
  EXPECT_EQ(dead_letters_of("A"), 3U);
  hooked_message::hook = nullptr;
}

TEST_F(an_entity, does_not_lose_its_on_stop_when_the_last_host_takes_longer_than_the_handover_timeout) {
  using account_message = std::variant<note, stop_notice>;
  struct account final : actor<account_message> {
    account(const std::string& key, int* count) : write_time{300 + std::stoi(key) % 150}, stop_count{count} {}
    void receive(context& self, account_message received) override {
      if (std::holds_alternative<stop_notice>(received)) co_await self.sleep(write_time);
    }
    void on_stop(context&) override { ++*stop_count; }
    milliseconds write_time;
    int* stop_count;
  };
  constexpr int count = ownership::batch_actors + 4'000;  // two batches, which each end within the timeout
  int stop_count = 0;
  start_hosts({"A"});
  const entities<note> accounts{nodes_.system("A"), nodes_.at("A").handle, "account",
                                placement_options{.handover_timeout = milliseconds{500}}};
  accounts.host<account>(&stop_count);
  nodes_.run(seconds{5});
  for (int i = 0; i < count; ++i) accounts.tell(std::to_string(i), {});
  nodes_.run(seconds{1});

  nodes_.leave("A");
  nodes_.run(milliseconds{600});
  EXPECT_LT(stop_count, count) << "the stops must outlast the timeout";
  nodes_.run(seconds{3});
  EXPECT_EQ(stop_count, count);
  EXPECT_EQ(nodes_.at("A").log.values("handover_timed_out", "name"), std::vector<std::string>{});
}

TEST_F(an_entity, refuses_bad_arguments_with_an_error_message) {
  start_hosts({"A"});
  const auto refusal_for = [&](std::string_view name, const placement_options& options) {
    return refusal_of([&] { (void)entities<note>{nodes_.system("A"), nodes_.at("A").handle, name, options}; });
  };
  EXPECT_EQ(refusal_for("cart", {}), "an actor already exists at /system/entities/cart");
  EXPECT_TRUE(refusal_for("a/b", {}).starts_with("the name of an entity type"));
  EXPECT_EQ(refusal_for("b", {.idle_timeout = {}}), "placement_options::idle_timeout must be above 0");
  EXPECT_EQ(refusal_of([&] { carts_.at("A").tell("", {}); }),
            "an entity key of 'cart' has 0 bytes; it must have 1 to 255");
  // `host("A")` throws at its first step, which is to host the fixture's singleton "notes".
  EXPECT_EQ(refusal_of([&] { host("A"); }), "this node already hosts 'notes'; call host() only once");
}

}  // namespace
}  // namespace muster::placement::testing
