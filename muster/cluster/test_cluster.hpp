#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/actor/remote_ref.hpp"
#include "muster/actor/test_system.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/identity.hpp"
#include "muster/cluster/node.hpp"
#include "muster/cluster/registrations.hpp"
#include "muster/cluster/test_transport.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/inbound_codecs.hpp"
#include "muster/cluster/wire/path_messages.hpp"
#include "muster/gossip/message_codec.hpp"

namespace muster::cluster::testing {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

/// A message between the actors of the tests.
struct test_message {
  static constexpr std::string_view message_name = "test.word";
  std::string text;
  actor_address reply_to{};
};

struct test_message_codec {
  static std::string_view name(const test_message&) { return test_message::message_name; }
  static void write(const test_message& message, byte_writer& writer) {
    writer.string(message.text);
    write_address(writer, message.reply_to);
  }
  static std::optional<test_message> read(const actor_system&, byte_reader& reader) {
    test_message out;
    out.text = reader.string();
    out.reply_to = read_address(reader);
    return out;
  }
};

/// Keeps a copy of the registrations that a node reports, and checks that none appears or vanishes twice.
class recording_observer final : public registration_observer {
 public:
  using row = std::tuple<std::string, actor_node, std::string, std::uint64_t>;  // key, origin, path, incarnation

  void handle_update(const registration_update& update) override {
    ++update_count;
    for (const auto& change : update.changes) {
      row item{std::string{change.key.view()}, to_node(change.origin), std::string{change.entry.path.view()},
               change.entry.incarnation};
      const bool is_consistent = change.vanished ? rows.erase(item) == 1 : rows.insert(item).second;
      EXPECT_TRUE(is_consistent) << fmt::format("{} at {} {} twice", change.key, change.origin,
                                                change.vanished ? "vanishes" : "appears");
    }
    for (const auto& reachability : update.nodes) {
      if (reachability.state == registration_update::reach::unreachable) {
        unreachable.insert(reachability.node);
      } else {
        unreachable.erase(reachability.node);
      }
      if (reachability.state == registration_update::reach::gone) {
        EXPECT_TRUE(std::ranges::none_of(rows, [&](const row& item) { return std::get<1>(item) == reachability.node; }))
            << "the registrations of " << reachability.node.name << " must be removed with the node";
      }
    }
    if (update.new_identity) new_identity.push_back(*update.new_identity);
  }

  /// The keys registered by reachable nodes.
  [[nodiscard]] std::multiset<std::string> reachable_keys() const {
    std::multiset<std::string> out;
    for (const auto& [key, origin, path, incarnation_of_actor] : rows) {
      if (!unreachable.contains(origin)) out.insert(key);
    }
    return out;
  }

  std::set<row> rows;
  std::set<actor_node> unreachable;
  std::vector<actor_node> new_identity;  ///< the new incarnations that the observed node has taken
  std::size_t update_count{0};
};

/// Runs several actor systems as nodes on one network in virtual time. It checks that each node reports its
/// registrations and member events in a consistent order.
class test_cluster {
 public:
  struct process {
    std::string name;
    muster::testing::recording_log log;
    std::unique_ptr<actor_system> system;
    std::shared_ptr<node> handle;
    std::shared_ptr<recording_observer> view{std::make_shared<recording_observer>()};
    std::vector<member_event> events;
    std::map<actor_node, member_event_kind> last_event;
    phase last_phase{phase::joining};
    std::string why_ended;

    [[nodiscard]] std::size_t count(member_event_kind kind, const std::string& peer) const {
      return static_cast<std::size_t>(std::ranges::count_if(
          events, [&](const member_event& event) { return event.kind == kind && event.node.name == peer; }));
    }
  };

  explicit test_cluster(std::uint64_t seed = 1)
      : random_{seed}, executor{std::make_shared<muster::testing::manual_executor>(seed)}, network{executor, seed} {
    const auto test_codecs = std::make_shared<inbound_codecs>();
    test_codecs->add<test_message, test_message_codec>();
    codecs = test_codecs;
    settings.cluster = "shop";
    settings.membership.removal_timeout = seconds{10};
    now_ = executor->now();
    run(seconds{1});
  }
  ~test_cluster() {
    while (!nodes_.empty()) kill(nodes_.begin()->first);
  }

  [[nodiscard]] static std::string address_of(const std::string& name) { return "at-" + name; }

  /// Starts a process that joins through the processes named in `seeds`. It may reuse the name of a killed process.
  process& start(const std::string& name, const std::vector<std::string>& seeds = {}) {
    auto& slot = nodes_[name];
    slot = std::make_unique<process>();
    process& process = *slot;
    process.name = name;
    process.system = std::make_unique<actor_system>(
        name, actor_system_options{.runs_on = executor, .log = &process.log, .shutdown_timeout = seconds{10}});
    process.handle = join_as(process, seeds);
    process.handle->post([view = process.view](registrations& registrations) { registrations.observe(view); });
    const auto listener = process.system->spawn<member_news>("listener", [&process](const member_news& news) {
      process.last_phase = news.now->phase;
      process.why_ended = news.now->why_ended;
      for (const auto& event : news.events) {
        check_event_order(process, event);
        process.events.push_back(event);
      }
    });
    process.handle->subscribe(listener);
    return process;
  }

  /// Makes a process join again after its node has left or was forced to leave.
  void join_again(const std::string& name, const std::vector<std::string>& seeds) {
    EXPECT_EQ(join_as(at(name), seeds), at(name).handle);
  }

  /// Starts processes A, B, ... with A as the seed, and waits until each lists all the others as members.
  void start_all(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) start(name_of(i), {name_of(0)});
    EXPECT_TRUE(run_until([&] { return all_joined(); }, seconds{20}));
  }
  [[nodiscard]] static std::string name_of(std::size_t i) { return std::string(1, static_cast<char>('A' + i)); }

  [[nodiscard]] process& at(const std::string& name) { return *nodes_.at(name); }
  [[nodiscard]] actor_system& system(const std::string& name) { return *nodes_.at(name)->system; }
  [[nodiscard]] recording_observer& view_of(const std::string& name) { return *nodes_.at(name)->view; }
  [[nodiscard]] bool is_running(const std::string& name) const { return nodes_.contains(name); }
  [[nodiscard]] std::vector<std::string> running() const {
    std::vector<std::string> out;
    out.reserve(nodes_.size());
    for (const auto& [name, process] : nodes_) out.push_back(name);
    return out;
  }

  /// Simulates `kill -9` of the process. With `quietly`, its peers do not see their connections break.
  void kill(const std::string& name, bool quietly = false) {
    network.kill(address_of(name), quietly);
    const auto found = nodes_.find(name);
    const std::unique_ptr<process> dying = std::move(found->second);
    nodes_.erase(found);
    // Stop the node actor first. Otherwise the system's destructor would leave the cluster gracefully, which takes
    // virtual time.
    dying->system->stop(dying->system->find(node_path), stop_when::now);
    (void)executor->run_until([&] { return !dying->system->find(node_path); }, executor->now());
    dying->handle = nullptr;
    dying->system = nullptr;
  }
  void leave(const std::string& name) { at(name).handle->leave(); }
  /// Cuts all links between `side` and the other nodes.
  void split(const std::vector<std::string>& side) {
    for (const auto& [name, process] : nodes_) {
      for (const auto& other : side) {
        if (std::ranges::find(side, name) == side.end()) network.cut(address_of(name), address_of(other));
      }
    }
  }

  /// Registers a made-up actor under `key` on the node `name`.
  void add(const std::string& name, const std::string& key, std::uint64_t incarnation_of_actor = 1) {
    at(name).handle->post([entry = entry_for(key, incarnation_of_actor), key](registrations& registrations) {
      EXPECT_TRUE(registrations.add(key, entry));
    });
  }
  void remove(const std::string& name, const std::string& key, std::uint64_t incarnation_of_actor = 1) {
    at(name).handle->post([entry = entry_for(key, incarnation_of_actor), key](registrations& registrations) {
      registrations.remove(key, entry);
    });
  }

  void run(duration time) {
    now_ += time;
    (void)executor->run_until([] { return false; }, now_);
  }
  bool run_until(const std::function<bool()>& done, duration timeout) {
    const bool is_done = executor->run_until(done, now_ + timeout);
    now_ = std::max(now_, executor->now());
    return is_done;
  }

  /// Calls `read` with the node's `node_core`, inside the node's actor, and returns the result.
  template <typename Read>
  auto inspect(const std::string& name, Read&& read) {
    std::optional<decltype(read(std::declval<const node_core&>()))> out;
    at(name).handle->inspect([&](const node_core& core) { out = read(core); });
    EXPECT_TRUE(run_until([&] { return out.has_value(); }, seconds{1}));
    return *std::move(out);
  }

  /// Whether every node lists exactly the running nodes, with their current incarnations, and all as reachable.
  [[nodiscard]] bool all_joined() const {
    std::set<actor_node> alive;
    for (const auto& [name, process] : nodes_) alive.insert(process->handle->self());
    return std::ranges::all_of(nodes_, [&](const auto& entry) {
      const auto members = entry.second->handle->members();
      return members->members.size() == alive.size() &&
             std::ranges::all_of(members->members, [&](const member& member) {
               return member.is_reachable && alive.contains(member.node);
             });
    });
  }
  /// Whether all nodes see the same registrations, all from running nodes.
  [[nodiscard]] bool all_see_same_registrations() const {
    std::set<actor_node> alive;
    for (const auto& [name, process] : nodes_) alive.insert(process->handle->self());
    const auto& first = nodes_.begin()->second->view->rows;
    return std::ranges::all_of(nodes_, [&](const auto& entry) { return entry.second->view->rows == first; }) &&
           std::ranges::all_of(first, [&](const auto& item) { return alive.contains(std::get<1>(item)); });
  }
  /// Whether every node sees exactly `count` reachable registrations of `key`.
  [[nodiscard]] bool all_see_actor_count(const std::string& key, std::size_t count) const {
    return std::ranges::all_of(
        nodes_, [&](const auto& entry) { return entry.second->view->reachable_keys().count(key) == count; });
  }

  /// Tells node `target`, in the name of node `sender`, that its incarnation is refused and it must take a higher one.
  void refuse_incarnation(const std::string& target, const std::string& sender) {
    const actor_node sender_node = at(sender).handle->self();
    network.inject(address_of(target),
                   encode_frame({.layer = channel::gossip,
                                 .cluster = cluster_key(settings.cluster),
                                 .name = sender_node.name,
                                 .incarnation = sender_node.incarnation.value()},
                                gossip::encode(gossip::forgotten{to_origin(at(target).handle->self())})),
                   sender);
  }

  [[nodiscard]] actor_ref<test_message> remote_ref_to(const std::string& from, const any_ref& to) {
    return *remote_ref<test_message, test_message_codec>(system(from), to.address());
  }

  [[nodiscard]] prng& random() noexcept { return random_; }
  [[nodiscard]] std::uint64_t wall_clock_ms() const {
    const auto elapsed = executor->now().time_since_epoch() + clock_ahead;
    return 1'000'000U + static_cast<std::uint64_t>(std::chrono::duration_cast<milliseconds>(elapsed).count());
  }

 private:
  std::shared_ptr<node> join_as(process& process, const std::vector<std::string>& seeds) {
    options node_options = settings;
    node_options.name = process.name;
    for (const auto& seed : seeds) node_options.seeds.push_back(address_of(seed));
    const auto make_transport = [this, name = process.name] {
      return network.make_transport(address_of(name), authenticated ? name : std::string{});
    };
    return join(*process.system, node_options,
                {.over = make_transport(),
                 .codecs = codecs,
                 .wall_clock_ms = wall_clock_ms(),
                 .seed = random_(),
                 .make_transport = make_transport,
                 .arbiter = arbiter});
  }

  static gossip::entry entry_for(const std::string& key, std::uint64_t incarnation_of_actor) {
    return {gossip::shared_text{"/user/" + key}, incarnation_of_actor, gossip::shared_text{"test"}};
  }

  /// Checks the order of each incarnation's events: up, then alternately unreachable and reachable, then left or
  /// removed.
  static void check_event_order(process& process, const member_event& event) {
    using kind = member_event_kind;
    const auto before = process.last_event.find(event.node);
    const bool is_known =
        before != process.last_event.end() && before->second != kind::left && before->second != kind::removed;
    const bool was_reachable = is_known && before->second != kind::unreachable;
    const bool is_consistent = event.kind == kind::up            ? !is_known
                               : event.kind == kind::unreachable ? was_reachable
                               : event.kind == kind::reachable   ? is_known && !was_reachable
                                                                 : is_known;
    EXPECT_TRUE(is_consistent) << fmt::format("{} is told that {}#{} is {}", process.name, event.node.name,
                                              event.node.incarnation, to_string(event.kind));
    process.last_event[event.node] = event.kind;
  }

  prng random_;
  instant now_;

 public:
  options settings;
  bool authenticated{true};  ///< whether receivers learn the sender's name from the transport, as with TLS
  duration clock_ahead{};    ///< added to the wall clock of newly started processes
  std::shared_ptr<const inbound_codecs> codecs;
  std::shared_ptr<muster::arbiter::port> arbiter;
  const std::shared_ptr<muster::testing::manual_executor> executor;
  memory_network network;

 private:
  std::map<std::string, std::unique_ptr<process>> nodes_;
};

}  // namespace muster::cluster::testing
