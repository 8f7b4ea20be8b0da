#include <future>
#include <stdexcept>

#include "muster/cluster/wire/guest_signals.hpp"
#include "muster/testing/callers.test.hpp"

namespace muster::testing {
namespace {

class a_guest : public servers_and_callers {
 protected:
  service_host add_guest(const std::string& name = "guest") {
    auto guest = add_caller(name, /*is_guest=*/true);
    EXPECT_TRUE(find_printers(guest));
    return guest;
  }
  static std::string gateway_of(const service_host& guest) { return guest.cluster()->members()->gateway; }
  static std::string other_than(const std::string& server) { return server == "a" ? "b" : "a"; }
  std::size_t backlog_bytes(const std::string& server) {
    const std::string metrics = host_of(server).cluster()->metrics();
    const std::string name = "\nmuster_cluster_guest_backlog_bytes ";
    return static_cast<std::size_t>(std::stod(metrics.substr(metrics.find(name) + name.size())));
  }
  bool has_metric(const std::string& server, const std::string& line) {
    return host_of(server).cluster()->metrics().find("\nmuster_cluster_" + line + "\n") != std::string::npos;
  }
};

TEST_F(a_guest, asks_all_kinds_of_actors_through_one_member) {
  options_.nodes.seeds = {"a"};
  const auto guest = add_guest();
  for (const char* server : {"b", "c"}) nodes_->network().cut("guest", server);
  const entities<page> trays{guest.system(), guest.cluster(), "trays"};
  std::set<std::string> owners;
  for (int i = 0; i < 20; ++i) owners.insert(nodes_->ask("guest", trays.ref(std::to_string(i)), page{}, 50ms).value());
  EXPECT_EQ(owners.size(), 3U);
  EXPECT_EQ(nodes_->ask("guest", printer_on(guest, "c"), page{}), "c");
  EXPECT_EQ(
      nodes_->ask("guest", cluster::singleton{guest.system(), guest.cluster(), guest.receptionist(), chief_key}.ref(),
                  page{}),
      "a");
  EXPECT_EQ(host_of("a").cluster()->members()->members.size(), 3U);
  EXPECT_TRUE(has_metric("a", "guests 1"));
  stop(guest);
  nodes_->advance(10ms);
  EXPECT_TRUE(has_metric("a", "guests 0"));
}

TEST_F(a_guest, hosts_and_registers_nothing) {
  const auto guest = add_guest();
  const auto own = guest.spawn<printer>("printer", std::string{}, "guest", &printed_);
  EXPECT_THROW(guest.offer(printer_key, own), refused);
  EXPECT_THROW((entities<page>{guest.system(), guest.cluster(), "trays"}.host<printer>("guest", &printed_)), refused);
  EXPECT_EQ(topic<page>(guest.receptionist(), "pages").subscribe(own).error().code, errc::unsupported);
  guest.receptionist().tell(receptionist::register_{printer_key, own});
  nodes_->advance(1s);
  EXPECT_EQ((*nodes_)["guest"].log.values("registration_refused", "sentence").at(0),
            "a guest cannot register an actor under 'printers'; only a member can");
}

TEST_F(a_guest, loses_only_the_requests_for_the_gateway_that_dies) {
  const auto guest = add_guest();
  const std::string gateway = gateway_of(guest);
  auto lost = guest.system().ask(printer_on(guest, gateway), page{.takes = 2s}, 60s);
  auto kept = guest.system().ask(printer_on(guest, other_than(gateway)), page{.takes = 500ms}, 60s);
  nodes_->advance(490ms);
  nodes_->kill(gateway);
  const auto failed = nodes_->wait_for(std::move(lost), 1s);
  EXPECT_EQ(failed.error().code, errc::unavailable);
  EXPECT_FALSE(is_safe_to_repeat(failed.error()));
  EXPECT_EQ(nodes_->wait_for(std::move(kept), 1s), other_than(gateway));
  EXPECT_EQ(find_printers(guest).value().refs.size(), 2U);
}

TEST_F(a_guest, leaves_a_gateway_that_is_silent) {
  const auto guest = add_guest();
  const std::string gateway = gateway_of(guest);
  nodes_->advance(60s);
  ASSERT_EQ(gateway_of(guest), gateway);
  nodes_->network().cut("guest", gateway);
  EXPECT_EQ(nodes_->ask("guest", printer_on(guest, gateway), page{}), gateway);
}

TEST_F(a_guest, that_is_partitioned_knows_that_and_stays_ready_and_keeps_its_watches) {
  const auto guest = add_guest();
  const auto ended = std::make_shared<bool>(false);
  guest
      .spawn<bool>("watcher",
                   [ended, watched = printer_on(guest, "b")](auto& self, bool has_ended) {
                     *ended = has_ended;
                     if (!has_ended) self.watch(watched, true);
                   })
      .tell(false);
  nodes_->advance(1s);
  nodes_->partition({"guest"});
  nodes_->advance(2 * cluster::guests::contact_timeout);
  EXPECT_FALSE(guest.receptionist().lookup(printer_key).is_complete());
  EXPECT_EQ(guest.cluster()->why_not_ready(), "");
  host_of("b").system().stop(printer_on(host_of("b"), "b"));
  EXPECT_FALSE(*ended);
  nodes_->heal();
  EXPECT_EQ(find_printers(guest).value().all_refs.size(), 2U);
  EXPECT_TRUE(nodes_->run_until([&] { return *ended; }, 1s));
}

constexpr std::size_t mebibyte = std::size_t{1024} * 1024;

TEST_F(a_guest, that_floods_an_actor_waits_while_others_are_served) {
  options_.nodes.guest_backlog_bytes_max = mebibyte;
  const auto guest = add_guest();
  std::vector<int> numbers(20'000);
  std::iota(numbers.begin(), numbers.end(), 1);
  for (const int number : numbers) printer_on(guest, "b").tell({number, number == 1 ? 40s : 1ms});
  nodes_->advance(5s);
  EXPECT_NEAR(static_cast<double>(backlog_bytes("b")), mebibyte, 0.3 * mebibyte);
  const auto other = add_guest("other");
  const entities<page> trays{other.system(), other.cluster(), "trays"};
  EXPECT_EQ(nodes_->ask("other", trays.ref(tray_key_on("b")), page{}, 50ms), "b");
  nodes_->advance(90s);
  std::erase(printed_["b"], 0);
  EXPECT_TRUE(printed_["b"] == numbers) << printed_["b"].size();
  EXPECT_EQ(backlog_bytes("b"), 0U);
}

TEST_F(a_guest, is_served_although_the_floods_of_others_have_reached_the_total_limit) {
  options_.nodes.seeds = {"a"};
  options_.nodes.guest_backlog_total_bytes_max = 4 * mebibyte;
  for (const char* name : {"one", "two", "three"}) {
    const auto flooder = add_guest(name);
    const entities<page> trays{flooder.system(), flooder.cluster(), "trays"};
    ASSERT_TRUE(nodes_->ask(name, trays.ref("first"), page{}));
    const auto stuck = trays.ref(tray_key_on("b"));
    for (int i = 0; i < 12'000; ++i) stuck.tell({i, 1h});
    nodes_->advance(1s);
    EXPECT_EQ(flooder.system().dead_letters().count(), 0U);
  }
  EXPECT_NEAR(static_cast<double>(backlog_bytes("a")), 2.5 * mebibyte, 0.5 * mebibyte);
  EXPECT_TRUE(trays_of_.at("a").ref(tray_key_on("c")).has_room()) << "the proxy can still send its own messages";
  EXPECT_EQ(nodes_->ask("guest", printer_on(add_guest(), "a"), page{}, 50ms), "a");
}

TEST_F(a_guest, learns_of_the_messages_that_have_expired_at_its_proxy) {
  options_.nodes.seeds = {"a"};
  tray_hosts_ = {"b"};
  const auto guest = add_guest();
  const entities<page> trays{guest.system(), guest.cluster(), "trays"};
  for (int i = 0; i < 4500; ++i) trays.tell("1", {i, 1h});
  nodes_->advance(1s);
  nodes_->kill("b");
  nodes_->advance(31s);
  EXPECT_GT(guest.system().dead_letters().count(), 0U);
  EXPECT_EQ(guest.system().dead_letters().count(), host_of("a").system().dead_letters().count());
}

TEST_F(a_guest, learns_that_its_proxy_has_died_with_its_messages) {
  const auto guest = add_guest();
  entities<page>{guest.system(), guest.cluster(), "trays"}.tell("1", {});
  nodes_->advance(1s);
  nodes_->kill(gateway_of(guest));
  nodes_->advance(1s);
  EXPECT_EQ(guest.system().dead_letters().count(dead_letter_reason::may_have_arrived), 1U);
}

TEST_F(a_guest, that_has_lost_its_only_seed_does_not_let_an_ask_to_an_entity_wait_for_its_whole_timeout) {
  options_.nodes.seeds = {"a"};
  const auto guest = add_guest();
  auto answer =
      guest.system().ask(entities<page>{guest.system(), guest.cluster(), "trays"}.ref("1"), page{0, 30s}, 1min);
  nodes_->advance(1s);
  nodes_->kill("a");
  EXPECT_EQ(nodes_->wait_for(std::move(answer), 5s).error().code, errc::unavailable);
}

TEST_F(a_guest, that_hangs_stalls_no_move_and_loses_its_place) {
  options_.nodes.seeds = {"b"};
  const auto guest = add_guest();
  const cluster::singleton chief{guest.system(), guest.cluster(), guest.receptionist(), chief_key};
  ASSERT_EQ(nodes_->ask("guest", chief.ref(), page{}), "a");
  nodes_->pause("guest", 60s);
  host_of("a").system().begin_shutdown();
  nodes_->advance(1s);
  EXPECT_TRUE(host_of("b").receptionist().lookup(chief_key).refs[0].address().node.name == "b");
  nodes_->advance(12s);
  EXPECT_TRUE(has_metric("b", "guests 0"));
  nodes_->advance(48s);
  EXPECT_EQ(nodes_->ask("guest", chief.ref(), page{}), "b");
}

TEST_F(a_guest, is_told_when_all_seeds_are_full) {
  options_.nodes.guests_max = 1;
  for (const char* name : {"one", "two", "three"}) add_guest(name);
  const auto late = add_caller("four", /*is_guest=*/true);
  EXPECT_NE(find_printers(late).error().message.find("limit of 1 guests (cluster.guests-max)"), std::string::npos);
  stop(host_of("two"));
  EXPECT_TRUE(find_printers(late));
}

TEST_F(a_guest, that_uses_ever_new_keys_follows_an_old_one_again) {
  const auto guest = add_guest();
  for (std::size_t i = 0; i < cluster::guests::followed_keys_max; ++i)
    (void)guest.receptionist().lookup(any_key{std::to_string(i)});
  nodes_->advance(10s);
  EXPECT_FALSE(guest.receptionist().lookup(printer_key).is_complete());
  EXPECT_EQ(find_printers(guest).value().refs.size(), 3U);
}

TEST_F(a_guest, that_leaves_delivers_its_queued_tells_and_runs_each_callback_once) {
  options_.nodes.seeds = {"a"};
  for (const std::size_t leave_count : {1U, 2U}) {
    SCOPED_TRACE(leave_count);
    const auto guest = add_guest("guest" + std::to_string(leave_count));
    const entities<page> trays{guest.system(), guest.cluster(), "trays"};
    std::vector<int> numbers(100);
    std::iota(numbers.begin(), numbers.end(), 1);
    printed_.clear();
    for (const int number : numbers) {
      printer_on(guest, "b").tell({number});
      trays.tell(tray_key_on("c"), {number});
    }
    const auto calls = std::make_shared<std::vector<int>>(leave_count);
    for (std::size_t i = 0; i < leave_count; ++i) guest.cluster()->leave([calls, i] { ++calls->at(i); });
    ASSERT_EQ(printed_count(), 0U);
    EXPECT_EQ(*calls, std::vector<int>(leave_count, 0));
    nodes_->advance(1s);
    EXPECT_EQ(printed_["b"], numbers);
    EXPECT_EQ(printed_["c"], numbers);
    EXPECT_EQ(*calls, std::vector<int>(leave_count, 1));
    EXPECT_TRUE(has_metric("a", "guests 0"));
    guest.cluster()->leave([calls] { calls->push_back(1); });
    EXPECT_EQ(calls->size(), leave_count + 1) << "after the end, a callback runs immediately";
    stop(guest);
    EXPECT_EQ(*calls, std::vector<int>(leave_count + 1, 1));
    EXPECT_EQ(guest.system().dead_letters().count(), 0U);
  }
}

TEST_F(a_guest, logs_a_leave_callback_that_throws_and_runs_the_next) {
  const auto guest = add_guest();
  const auto call_count = std::make_shared<int>(0);
  guest.cluster()->leave([] { throw std::runtime_error{"torn"}; });
  guest.cluster()->leave([call_count] { ++*call_count; });
  nodes_->advance(1s);
  EXPECT_EQ((*nodes_)["guest"].log.values("function_of_user_failed", "cause"), std::vector<std::string>{"torn"});
  EXPECT_EQ((*nodes_)["guest"].log.values("actor_failed", "cause"), std::vector<std::string>{});
  EXPECT_EQ(*call_count, 1);
}

TEST_F(a_guest, lists_all_registrations_of_a_key_although_they_arrive_in_parts) {
  const auto guest = add_guest();
  for (const int count : {16, 17, 40}) {
    const service_key<page> key{"many" + std::to_string(count)};
    std::multiset<std::string> offered;
    for (int i = 0; i < count; ++i) {
      const auto own = host_of("b").spawn<printer>(fmt::format("p{}-{}", count, i), std::string{}, "b", &printed_);
      offered.emplace(host_of("b").offer(key, own).address().path);
    }
    nodes_->advance(1s);
    const auto found = nodes_->wait_for(guest.receptionist().find_complete(key));
    ASSERT_TRUE(found) << count;
    std::multiset<std::string> listed;
    for (const auto& ref : found->refs) listed.emplace(ref.address().path);
    EXPECT_EQ(listed, offered);
  }
}

TEST_F(a_guest, lists_each_key_once_although_they_arrive_in_parts) {
  const auto guest = add_guest();
  for (const int count : {16, 17, 40}) {
    const std::string prefix = fmt::format("many{}-", count);
    std::multimap<std::string, std::size_t> offered;
    for (int i = 0; i < count; ++i) {
      const std::string key = prefix + std::to_string(i);
      host_of("b").offer(service_key<page>{key}, printer_on(host_of("b"), "b"));
      offered.emplace(key, 1U);
    }
    nodes_->advance(1s);
    auto answer = guest.cluster()->keys(prefix);
    ASSERT_TRUE(nodes_->run_until([&] { return answer.wait_for(0s) == std::future_status::ready; }, 1s)) << count;
    std::multimap<std::string, std::size_t> listed;
    for (const auto& found : answer.get()) listed.emplace(found.key, found.registrations);
    EXPECT_EQ(listed, offered);
  }
}

}  // namespace
}  // namespace muster::testing
