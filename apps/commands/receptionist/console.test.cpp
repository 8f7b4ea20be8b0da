#include "apps/commands/receptionist/console.hpp"

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/value_to.hpp>

#include "muster/cluster/test_cluster.hpp"

namespace muster::apps {
namespace {

using cluster::testing::milliseconds;
using cluster::testing::seconds;
using cluster::testing::test_cluster;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
namespace json = boost::json;

/// Records the events that the console prints. A test clears `has_room` to simulate a full output buffer.
class recording_sink final : public event_sink {
 public:
  bool write(const console_event& entry, instant now) override {
    if (!has_room) return false;
    events.push_back(json::parse(to_json_line(entry, now)).as_object());
    return true;
  }
  [[nodiscard]] bool is_drained() const override { return is_buffer_empty; }

  bool has_room{true};
  bool is_buffer_empty{true};
  std::vector<json::object> events;
};

std::string text_of(const json::object& event, std::string_view field) {
  return json::value_to<std::string>(event.at(json::string_view{field.data(), field.size()}));
}

/// The events and their fields, parsed from the table in docs/guide/clusters.md.
struct documented_events {
  std::map<std::string, std::set<std::string>> fields;  ///< by event name; includes nested fields and enum values
  std::set<std::string> ref_fields;                     ///< the fields of an actor ref

  static std::set<std::string> backticked_words(std::string_view text) {
    std::set<std::string> out;
    for (std::size_t begin; (begin = text.find('`')) != std::string_view::npos;) {
      text.remove_prefix(begin + 1);
      const std::size_t end = text.find('`');
      out.emplace(text.substr(0, end));
      text.remove_prefix(std::min(end, text.size() - 1) + 1);
    }
    return out;
  }
  static const documented_events& get() {
    static const documented_events documented = [] {
      documented_events out;
      std::ifstream file{MUSTER_DOCS "/guide/clusters.md"};
      bool is_in_events_section = false;
      for (std::string line; std::getline(file, line);) {
        if (line.starts_with("##")) is_in_events_section = line == "### Events";
        if (line.starts_with("A **ref** is ")) out.ref_fields = backticked_words(line);
        if (!is_in_events_section || !line.starts_with("| `")) continue;
        const std::size_t names_end = line.find('|', 1);
        const std::size_t fields_end = line.find('|', names_end + 1);
        for (const auto& name : backticked_words(std::string_view{line}.substr(0, names_end))) {
          const bool is_new =
              out.fields
                  .emplace(name, backticked_words(std::string_view{line}.substr(names_end, fields_end - names_end)))
                  .second;
          EXPECT_TRUE(is_new) << name << " has two rows";
        }
      }
      return out;
    }();
    return documented;
  }
};

/// Adds the names of all fields to `out`, including nested ones. The guide lists the fields of an actor ref once,
/// outside the table of events, so those fields are compared with `ref_fields` instead of being added.
void collect_fields(const json::value& json_value, std::set<std::string>& out) {
  if (const auto* array = json_value.if_array()) {
    for (const auto& element : *array) collect_fields(element, out);
  }
  const auto* object = json_value.if_object();
  if (object == nullptr) return;
  std::set<std::string> names;
  for (const auto& field : *object) names.emplace(field.key_c_str());
  if (names.contains("path")) {  // only an actor ref has a path
    if (names.erase("type") == 1) out.insert("type");
    EXPECT_EQ(names, documented_events::get().ref_fields);
    return;
  }
  out.merge(names);
  for (const auto& field : *object) collect_fields(field.value(), out);
}
std::set<std::string> fields_of(json::object event) {
  EXPECT_TRUE(event.erase("event") == 1 && event.erase("t_us") == 1) << "every event has the fields event and t_us";
  std::set<std::string> out;
  collect_fields(event, out);
  return out;
}

template <typename Enum>
std::set<std::string> enumerator_names() {
  std::set<std::string> out;
  for (std::uint8_t value = 0; to_string(Enum{value}) != "unknown"; ++value) out.emplace(to_string(Enum{value}));
  return out;
}

/// A message type that the console's own actors (the echo actors) do not accept.
struct order {
  static constexpr std::string_view message_name = "shop.order";
  int number{0};
};
const service_key<order> order_key{"k"};

/// A node of a test cluster, with a console. Tests enter commands as a user would.
class at_a_console : public ::testing::Test {
 protected:
  at_a_console() { start_node(); }

  void start_node(const receptionist::options& settings = {}) {
    cluster_.start("A");
    receptionist_.emplace(receptionist::start(cluster_.system("A"), cluster_.at("A").handle, settings));
    const std::shared_ptr<const console_options> options{
        new console_options{.system = cluster_.system("A"),
                            .local_receptionist = *receptionist_,
                            .node = cluster_.at("A").handle,
                            .out = out_,
                            .on_end = [this](console_result outcome) { result_ = std::move(outcome); }}};
    console_ = cluster_.system("A").spawn_system<console>("console", options);
    cluster_.run(seconds{1});
  }
  void restart_node(const receptionist::options& settings) {
    cluster_.kill("A");
    out_->events.clear();
    result_.reset();
    start_node(settings);
  }

  /// Every event that a test causes must be documented.
  void TearDown() override {
    for (const auto& event : out_->events) {
      const auto& documented = documented_events::get().fields;
      const auto row = documented.find(text_of(event, "event"));
      ASSERT_NE(row, documented.end()) << text_of(event, "event");
      for (const auto& field : fields_of(event)) EXPECT_TRUE(row->second.contains(field)) << row->first << ' ' << field;
    }
  }

  void enter(const std::string& line) { enter_at_once({line}); }
  void enter_at_once(const std::vector<std::string>& lines) {
    for (const auto& line : lines) {
      console_.tell(
          console_message{console_line{++line_count_, line, /*is_too_long=*/false, /*reader_permit=*/nullptr}});
    }
    cluster_.run(milliseconds{20});
  }
  /// Spawns an actor that accepts `order` messages, and registers it under the key "k" without using the console.
  actor_ref<order> start_shop() {
    auto shop = cluster_.system("A").spawn<order>("shop", [this](const order&) { ++order_count_; });
    receptionist_->tell(receptionist::register_{order_key, shop}.while_alive());
    cluster_.run(milliseconds{20});
    return shop;
  }
  [[nodiscard]] std::vector<json::object> events_named(std::string_view event) const {
    std::vector<json::object> out;
    std::ranges::copy_if(out_->events, std::back_inserter(out),
                         [&](const json::object& candidate) { return text_of(candidate, "event") == event; });
    return out;
  }
  [[nodiscard]] json::object last_event(std::string_view event) const {
    const auto events = events_named(event);
    EXPECT_FALSE(events.empty()) << event << " was not shown";
    return events.empty() ? json::object{} : events.back();
  }
  [[nodiscard]] std::vector<std::string> refs_of(const json::object& event, std::string_view field = "refs") const {
    std::vector<std::string> out;
    for (const auto& ref : event.at(json::string_view{field.data(), field.size()}).as_array()) {
      out.push_back(text_of(ref.as_object(), "node") + text_of(ref.as_object(), "path"));
    }
    return out;
  }

  // Actors write to `result_` and `order_count_` until `cluster_` is destroyed, so both are declared before it.
  std::optional<console_result> result_;
  std::size_t order_count_{0};
  test_cluster cluster_;
  const std::shared_ptr<recording_sink> out_{std::make_shared<recording_sink>()};
  actor_ref<console_message> console_;
  std::optional<receptionist::handle> receptionist_;
  std::size_t line_count_{0};
};

/// Returns each ref of the event as `path:type`.
std::vector<std::string> typed_refs_of(const json::object& event) {
  std::vector<std::string> out;
  for (const auto& ref : event.at("refs").as_array()) {
    out.push_back(text_of(ref.as_object(), "path") + ":" + text_of(ref.as_object(), "type"));
  }
  return out;
}

TEST_F(at_a_console, the_events_started_and_joined_are_shown) {
  ASSERT_GE(out_->events.size(), 2U);
  EXPECT_EQ(text_of(out_->events[0], "event"), "started");
  EXPECT_EQ(text_of(out_->events[0], "address"), "at-A");
  EXPECT_EQ(text_of(last_event("joined"), "node"), "A");
}

TEST_F(at_a_console, an_actor_is_registered_found_and_deregistered) {
  enter("register printer laser");
  EXPECT_EQ(text_of(last_event("registered"), "key"), "printer");
  enter("find printer");
  const auto listing = last_event("listing");
  EXPECT_EQ(text_of(listing, "answers"), "find");
  EXPECT_EQ(listing.at("line").as_int64(), 2);
  EXPECT_THAT(refs_of(listing), ElementsAre("A/user/laser"));
  enter("deregister printer laser");
  EXPECT_EQ(text_of(last_event("deregistered").at("ref").as_object(), "path"), "/user/laser");
  enter("find printer");
  EXPECT_THAT(refs_of(last_event("listing")), ElementsAre());
}

TEST_F(at_a_console, a_subscription_shows_each_change_until_it_ends) {
  enter("subscribe k");
  EXPECT_EQ(text_of(last_event("listing"), "answers"), "subscribe");
  enter("register k one");
  enter("register k two");
  EXPECT_THAT(refs_of(last_event("listing")), ElementsAre("A/user/one", "A/user/two"));
  EXPECT_EQ(events_named("listing").size(), 3U);
  enter("unsubscribe k");
  (void)last_event("unsubscribed");  // fails if there is none
  enter("register k three");
  EXPECT_EQ(events_named("listing").size(), 3U);
}

TEST_F(at_a_console, a_sent_text_is_received_and_echoed) {
  enter("register k one");
  enter("send k hello, you");
  EXPECT_EQ(last_event("sent").at("count").as_int64(), 1);
  EXPECT_EQ(text_of(last_event("received"), "text"), "hello, you");
  EXPECT_EQ(text_of(last_event("received"), "from"), "A");
  EXPECT_EQ(text_of(last_event("echoed"), "text"), "hello, you");
  enter("send nobody x");
  EXPECT_EQ(last_event("sent").at("count").as_int64(), 0);
}

TEST_F(at_a_console, a_stopped_actor_is_deregistered_unless_keep_was_given) {
  enter("subscribe k");
  enter("register k goes");
  enter("register k stays --keep");
  enter("stop goes");
  enter("stop stays");
  EXPECT_EQ(events_named("terminated").size(), 2U);
  EXPECT_THAT(refs_of(last_event("listing")), ElementsAre("A/user/stays"));
  enter("send k x");
  EXPECT_EQ(text_of(last_event("dead_letter"), "reason"), "stopped");
  enter("deregister k stays");
  EXPECT_THAT(refs_of(last_event("listing")), ElementsAre());
}

TEST_F(at_a_console, registering_the_name_of_a_stopped_actor_spawns_a_new_actor) {
  enter("register k one");
  const auto before = text_of(last_event("registered").at("ref").as_object(), "incarnation");
  enter_at_once({"stop one", "register k one"});
  const auto after = text_of(last_event("registered").at("ref").as_object(), "incarnation");
  EXPECT_NE(before, after) << "a new actor is expected, although register came before the old one had stopped";
  EXPECT_TRUE(events_named("error").empty());
}

TEST_F(at_a_console, a_watched_actor_that_stops_is_reported) {
  enter("register k one --keep");
  enter("watch k");
  EXPECT_EQ(last_event("watching").at("count").as_int64(), 1);
  enter("stop one");
  EXPECT_EQ(events_named("terminated").size(), 1U)
      << "one event, although both register and watch make the console watch the actor";
}

TEST_F(at_a_console, a_subscription_above_the_limit_is_rejected) {
  restart_node(receptionist::options{}.max_subscribers_total(1));
  enter("subscribe one");
  enter("subscribe two");
  const auto rejected = last_event("rejected");
  EXPECT_EQ(text_of(rejected, "key"), "two");
  EXPECT_EQ(text_of(rejected, "reason"), "max_subscribers_total");
  EXPECT_EQ(rejected.at("limit").as_int64(), 1);
}

TEST_F(at_a_console, an_actor_named_in_subscribe_stays_subscribed_until_it_stops) {
  restart_node(receptionist::options{}.max_subscribers_per_key(1));
  enter("register k one");
  enter("subscribe k one");
  EXPECT_EQ(text_of(last_event("listing").at("subscriber").as_object(), "path"), "/user/one");
  EXPECT_THAT(refs_of(last_event("listing")), ElementsAre("A/user/one"));
  enter("subscribe k");
  EXPECT_EQ(text_of(last_event("rejected"), "reason"), "max_subscribers_per_key");
  EXPECT_FALSE(last_event("rejected").contains("subscriber")) << "the subscriber is the console itself";
  enter("stop one");
  const auto listings = events_named("listing").size();
  enter("subscribe k");
  EXPECT_EQ(events_named("listing").size(), listings + 1) << "the stopped actor no longer counts against the limit";
  EXPECT_FALSE(last_event("listing").contains("subscriber"));
  enter("register k two");
  enter("subscribe k two");
  EXPECT_EQ(text_of(last_event("rejected").at("subscriber").as_object(), "path"), "/user/two");
}

TEST_F(at_a_console, unsubscribe_with_a_name_ends_the_subscription_of_that_actor) {
  enter("register k one");
  enter("subscribe k one");
  enter("register k two");
  EXPECT_EQ(events_named("listing").size(), 2U);
  enter("unsubscribe k one");
  EXPECT_EQ(text_of(last_event("unsubscribed").at("subscriber").as_object(), "path"), "/user/one");
  enter("register k three");
  EXPECT_EQ(events_named("listing").size(), 2U);
  enter("subscribe k nobody");
  EXPECT_EQ(text_of(last_event("error"), "sentence"),
            "subscribe: no actor 'nobody' runs here; create it with register");
}

TEST_F(at_a_console, listings_show_the_message_type_of_each_actor) {
  enter("subscribe k");
  enter("register k one");
  const auto shop = start_shop();
  EXPECT_THAT(typed_refs_of(last_event("listing")), ElementsAre("/user/one:muster.echo", "/user/shop:shop.order"));
  enter("find k");
  EXPECT_EQ(text_of(last_event("listing"), "answers"), "find");
  EXPECT_THAT(typed_refs_of(last_event("listing")), ElementsAre("/user/one:muster.echo", "/user/shop:shop.order"));
  cluster_.system("A").stop(shop);
  cluster_.run(milliseconds{20});
  EXPECT_THAT(typed_refs_of(last_event("listing")), ElementsAre("/user/one:muster.echo"));
}

TEST_F(at_a_console, send_reaches_only_echo_actors_and_counts_the_others) {
  enter("register k one");
  enter("send k x");
  EXPECT_FALSE(last_event("sent").contains("left_out"));
  (void)start_shop();
  enter("send k y");
  EXPECT_EQ(last_event("sent").at("count").as_int64(), 1);
  EXPECT_EQ(last_event("sent").at("left_out").as_int64(), 1);
  EXPECT_EQ(events_named("received").size(), 2U);
  EXPECT_EQ(order_count_, 0U);
}

TEST_F(at_a_console, keys_are_sorted_and_filtered_by_prefix) {
  enter("register printer laser");
  enter("register printer ink");
  enter("register scanner flat");
  enter("keys");
  const auto keys_event = last_event("keys");
  EXPECT_EQ(keys_event.at("count").as_int64(), 2);
  ASSERT_EQ(keys_event.at("keys").as_array().size(), 2U);
  EXPECT_EQ(text_of(keys_event.at("keys").as_array()[0].as_object(), "key"), "printer");
  EXPECT_EQ(keys_event.at("keys").as_array()[0].as_object().at("registrations").as_int64(), 2);
  enter("keys sc");
  EXPECT_EQ(last_event("keys").at("count").as_int64(), 1);
  EXPECT_EQ(text_of(last_event("keys").at("keys").as_array()[0].as_object(), "key"), "scanner");
  EXPECT_EQ(last_event("keys").at("line").as_int64(), 5);
}

TEST_F(at_a_console, keys_shows_a_thousand_keys_and_counts_all) {
  std::vector<std::string> lines;
  for (int i = 0; i < 1001; ++i) lines.push_back(fmt::format("register key-{:04} one", i));
  enter_at_once(lines);
  enter("keys key-");
  EXPECT_EQ(last_event("keys").at("count").as_int64(), 1001);
  ASSERT_EQ(last_event("keys").at("keys").as_array().size(), 1000U);
  EXPECT_EQ(text_of(last_event("keys").at("keys").as_array().back().as_object(), "key"), "key-0999");
}

TEST_F(at_a_console, actors_of_every_message_type_are_watched) {
  const auto shop = start_shop();
  enter("watch k");
  EXPECT_EQ(last_event("watching").at("count").as_int64(), 1);
  cluster_.system("A").stop(shop);
  cluster_.run(milliseconds{20});
  EXPECT_EQ(text_of(last_event("terminated").at("ref").as_object(), "path"), "/user/shop");
}

TEST_F(at_a_console, a_refused_registration_gives_a_reason_and_stops_its_new_actor) {
  enter("register \"\" one");
  EXPECT_EQ(text_of(last_event("refused"), "reason"), "invalid_key");
  EXPECT_EQ(text_of(last_event("terminated").at("ref").as_object(), "path"), "/user/one");
  enter("stop one");
  EXPECT_THAT(text_of(last_event("error"), "sentence"), HasSubstr("no actor 'one' runs here"));
  enter("register " + std::string(2000, 'k') + " two");
  EXPECT_EQ(text_of(last_event("refused"), "reason"), "over_bound");
  EXPECT_EQ(text_of(last_event("terminated").at("ref").as_object(), "path"), "/user/two");
  enter("register k one");
  EXPECT_EQ(text_of(last_event("registered").at("ref").as_object(), "path"), "/user/one");
}

TEST_F(at_a_console, a_refusal_does_not_stop_an_actor_with_another_registration) {
  enter("register k one");
  enter("register \"\" one");
  EXPECT_EQ(events_named("refused").size(), 1U);
  enter_at_once({"register \"\" two", "register k two"});
  EXPECT_EQ(events_named("refused").size(), 2U);
  enter_at_once({"register \"\" three", "register \"\" three"});
  EXPECT_EQ(events_named("refused").size(), 4U);
  enter("find k");
  EXPECT_THAT(refs_of(last_event("listing")), ElementsAre("A/user/one", "A/user/two"));
  ASSERT_EQ(events_named("terminated").size(), 1U);
  EXPECT_EQ(text_of(last_event("terminated").at("ref").as_object(), "path"), "/user/three");
}

TEST_F(at_a_console, mistakes_are_errors_that_name_the_line_and_change_nothing) {
  enter("regster k one");
  EXPECT_EQ(last_event("error").at("line").as_int64(), 1);
  EXPECT_THAT(text_of(last_event("error"), "sentence"), HasSubstr("'regster' is not a command"));
  enter("stop one");
  EXPECT_THAT(text_of(last_event("error"), "sentence"), HasSubstr("no actor 'one' runs here"));
  enter("deregister k one");
  EXPECT_THAT(text_of(last_event("error"), "sentence"), HasSubstr("no actor 'one' was created here"));
  enter("register k \"not a name\"");
  EXPECT_EQ(last_event("error").at("line").as_int64(), 4);
  console_.tell(
      console_message{console_line{/*number=*/9, /*text=*/"", /*is_too_long=*/true, /*reader_permit=*/nullptr}});
  cluster_.run(milliseconds{20});
  EXPECT_THAT(text_of(last_event("error"), "sentence"), HasSubstr("too long"));
  EXPECT_EQ(events_named("error").size(), 5U);
  EXPECT_TRUE(events_named("registered").empty());
}

TEST_F(at_a_console, joining_and_leaving_members_are_shown) {
  cluster_.start("B", {"A"});
  cluster_.run(seconds{2});
  EXPECT_EQ(text_of(last_event("member"), "status"), "up");
  EXPECT_EQ(text_of(last_event("member"), "node"), "B");
  enter("members");
  EXPECT_EQ(last_event("members").at("members").as_array().size(), 2U);
  EXPECT_EQ(text_of(last_event("members"), "phase"), "joined");
  cluster_.leave("B");
  cluster_.run(seconds{3});
  EXPECT_EQ(text_of(last_event("member"), "status"), "left");
}

TEST_F(at_a_console, counters_are_shown) {
  enter("register k one");
  enter("stats");
  EXPECT_EQ(last_event("stats").at("receptionist").as_object().at("registered").as_int64(), 1);
  EXPECT_EQ(last_event("stats").at("cluster").as_object().at("members").as_int64(), 1);
}

TEST_F(at_a_console, a_node_that_has_left_still_answers_commands) {
  enter("register k one");
  enter("leave");
  cluster_.run(seconds{3});
  EXPECT_EQ(events_named("left").size(), 1U);
  EXPECT_TRUE(last_event("left").at("asked").as_bool());
  EXPECT_FALSE(result_);
  enter("find k");
  EXPECT_THAT(refs_of(last_event("listing")), ElementsAre("A/user/one"));
  enter("leave");
  EXPECT_THAT(text_of(last_event("error"), "sentence"), HasSubstr("has already left"));
  enter("quit");
  ASSERT_TRUE(result_);
  EXPECT_FALSE(result_->is_failure);
}

TEST_F(at_a_console, the_node_leaves_the_cluster_and_exits_at_the_end_of_the_input) {
  console_.tell(console_message{end_console{}});
  enter("register k late");
  cluster_.run(seconds{3});
  ASSERT_TRUE(result_);
  EXPECT_FALSE(result_->is_failure);
  EXPECT_EQ(events_named("left").size(), 1U);
  EXPECT_TRUE(events_named("registered").empty()) << "commands after the end of the input are ignored";
}

TEST_F(at_a_console, pending_requests_are_answered_before_the_exit) {
  enter_at_once({"register k one", "find k", "quit"});
  cluster_.run(seconds{3});
  ASSERT_TRUE(result_);
  EXPECT_EQ(events_named("registered").size(), 1U);
  EXPECT_THAT(refs_of(last_event("listing")), ElementsAre("A/user/one"));
  EXPECT_EQ(text_of(out_->events.back(), "event"), "left");
}

TEST_F(at_a_console, quit_after_leave_does_not_lose_the_answer_to_find) {
  enter("leave");
  cluster_.run(seconds{3});
  enter_at_once({"find k", "quit"});
  cluster_.run(seconds{3});
  ASSERT_TRUE(result_);
  EXPECT_EQ(events_named("listing").size(), 1U);
  EXPECT_EQ(events_named("left").size(), 1U);
}

TEST_F(at_a_console, keys_and_stats_after_leave_are_errors) {
  enter_at_once({"leave", "keys", "stats"});
  cluster_.run(seconds{3});
  EXPECT_EQ(events_named("error").size(), 2U);
}

TEST_F(at_a_console, a_node_that_was_forced_out_does_not_exit_if_it_will_rejoin) {
  cluster_.settings.rejoin = true;
  restart_node({});
  cluster_.system("A").stop(cluster_.system("A").find("/system/cluster/node"));
  cluster_.run(seconds{3});
  EXPECT_FALSE(result_);
  enter("leave");
  cluster_.run(seconds{3});
  EXPECT_EQ(events_named("left").size(), 2U);
}

TEST_F(at_a_console, a_broken_output_is_a_failure) {
  console_.tell(console_message{output_failed{"the output cannot be written: Broken pipe"}});
  cluster_.run(seconds{3});
  ASSERT_TRUE(result_);
  EXPECT_TRUE(result_->is_failure);
  EXPECT_THAT(result_->reason, HasSubstr("Broken pipe"));
}

TEST_F(at_a_console, dropped_events_are_counted_and_reported_later) {
  enter("register k one");
  out_->has_room = false;
  out_->is_buffer_empty = false;
  enter("find k");
  enter("find k");
  out_->has_room = true;
  const auto event_count = out_->events.size();
  enter("find k");
  EXPECT_EQ(out_->events.size(), event_count) << "events are dropped until the output buffer is empty";
  out_->is_buffer_empty = true;
  cluster_.run(seconds{1});
  ASSERT_EQ(out_->events.size(), event_count + 1);
  EXPECT_EQ(last_event("lost").at("count").as_int64(), 3);
  enter("find k");
  EXPECT_EQ(text_of(out_->events.back(), "event"), "listing");
}

// Causes every kind of event, and compares the fields with the table in docs/guide/clusters.md.
TEST_F(at_a_console, events_match_their_documentation) {
  restart_node(receptionist::options{}.max_subscribers_total(2));
  (void)start_shop();
  for (const char* line :
       {"register k one", "register \"\" refused", "register k kept --keep", "find k", "subscribe k", "subscribe k one",
        "subscribe other", "subscribe other one", "unsubscribe k one", "send k x", "watch k", "stop kept", "send k x",
        "deregister k kept", "keys", "members", "stats", "help", "mistake"}) {
    enter(line);
  }
  cluster_.start("B", {"A"});
  cluster_.run(seconds{2});
  out_->has_room = out_->is_buffer_empty = false;
  enter("find k");
  out_->has_room = out_->is_buffer_empty = true;
  cluster_.run(seconds{1});
  // Simulate a node that rejoins with a new incarnation, and is then forced to leave.
  auto snapshot = std::make_shared<cluster::member_snapshot>(*cluster_.at("A").handle->members());
  snapshot->self.incarnation = node_incarnation{snapshot->self.incarnation.value() + 1};
  console_.tell(console_message{cluster::member_news{snapshot, {}}});
  snapshot = std::make_shared<cluster::member_snapshot>(*snapshot);
  snapshot->phase = cluster::phase::ended;
  snapshot->why_ended = "as told";
  console_.tell(console_message{cluster::member_news{snapshot, {}}});
  cluster_.run(seconds{3});

  std::map<std::string, std::set<std::string>> fields_by_event;
  for (const auto& event : out_->events) fields_by_event[text_of(event, "event")].merge(fields_of(event));
  // The table also lists the possible values of some fields, so add those.
  fields_by_event["member"].merge(enumerator_names<cluster::member_event_kind>());
  fields_by_event["listing"].merge(std::set<std::string>{"find", "subscribe"});
  fields_by_event["rejected"].merge(enumerator_names<receptionist::rejection>());
  fields_by_event["dead_letter"].merge(enumerator_names<dead_letter_reason>());
  fields_by_event["members"].merge(enumerator_names<cluster::phase>());
  fields_by_event["members"].merge(std::set<std::string>{"up", "unreachable"});
  for (const auto& [event, words] : documented_events::get().fields) EXPECT_EQ(fields_by_event[event], words) << event;
  EXPECT_EQ(fields_by_event.size(), documented_events::get().fields.size()) << "an event has no row";
}

}  // namespace
}  // namespace muster::apps
