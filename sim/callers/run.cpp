#include "sim/callers/run.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "muster/cluster/node_names.hpp"
#include "muster/placement/entities.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/routing/path_router.hpp"
#include "muster/routing/topic.hpp"
#include "muster/testing/simulated_cluster.hpp"
#include "sim/callers/ledger.hpp"

namespace muster::sim::callers {
namespace {

using namespace std::chrono_literals;
using muster::testing::simulated_node;

struct errand {
  static constexpr std::string_view message_name = "sim.callers.errand";
  using reply = void;
  std::uint64_t number{0};
  std::string padding{};
};
const service_key<errand> desk_key{"desks"};

using errand_handler = std::function<void(const errand&)>;

struct clerk : actor_of<errand> {
  clerk(const std::string& /*key*/, errand_handler on_errand) : handle{std::move(on_errand)} {}
  void receive(const errand& received) const { handle(received); }
  errand_handler handle;
};

struct caller {
  explicit caller(simulated_node& process)
      : node{process},
        host{node.system, node.cluster},
        clerks{node.system, node.cluster, "clerks"},
        desks{node.system, node.cluster, well_known_path<errand>{"/user/desk"}} {}

  simulated_node& node;
  service_host host;
  entities<errand> clerks;
  path_router<errand> desks;
};

class callers_run {
 public:
  callers_run(std::uint64_t seed, const seed_options& options)
      : defect_{static_cast<sabotage>(options.defect)},
        steps_{options.is_long ? 600 : 60},
        random_{seed},
        log_{options.trace} {
    outcome_.seed = seed;
    muster::testing::simulation_options settings{.seed = seed};
    settings.nodes.membership.keep_majority = random_.chance(1, 2);
    settings.nodes.rejoin = true;
    for (std::size_t i = 0; i < server_count_; ++i) servers_.push_back(fmt::format("s{}", i));
    outcome_.scenario =
        fmt::format("{} servers, {}, keep-majority {}", server_count_,
                    std::array{"calm", "rolling restart", "faults"}.at(static_cast<std::size_t>(weather_)),
                    settings.nodes.membership.keep_majority);
    nodes_.emplace(servers_, [this](simulated_node& node) { start_server(node); }, settings);
  }

  run_outcome run() {
    nodes_->advance(15s);
    for (int i = 0; i < 3; ++i) staying_.push_back(&start_caller(/*is_guest=*/true));
    for (int step = 0; step < steps_; ++step) {
      if (weather_ == weather::rolling_restart) roll();
      if (weather_ == weather::faults && random_.chance(1, 5)) disturb();
      for (caller* const guest : staying_) send(*guest);
      call_briefly();
      pass(random_.chance(1, 6) ? up_to(3s) : up_to(50ms));
    }
    check_recovery();
    report(ledger_.check_at_end());
    outcome_.virtual_time = now().time_since_epoch();
    outcome_.trace_hash = log_.hash();
    outcome_.events = log_.lines();
    return outcome_;
  }

 private:
  [[nodiscard]] instant now() { return (*nodes_)[servers_.front()].system.now(); }
  [[nodiscard]] duration up_to(duration longest) {
    return duration{static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(longest.count())))};
  }
  void report(std::string violation) {
    if (outcome_.violation.empty()) outcome_.violation = std::move(violation);
  }

  // --- the programs ---

  void start_server(simulated_node& node) {
    if (std::ranges::count(servers_, node.name) == 0) return;
    const errand_handler handle =
        [this, &node, process = fmt::format("{} since {}", node.name, node.system.now().time_since_epoch().count())](
            const errand& received) {
          log_.line(node.system.now(), node.name, "handles {}", received.number);
          ++outcome_.work_done;
          report(ledger_.record_handled(received.number, process));
        };
    const service_host host{node.system, node.cluster};
    const auto desk = host.offer(desk_key, host.spawn<clerk>("desk", std::string{}, handle));
    if (!topic<errand>{host.receptionist(), "news"}.subscribe(desk)) report("a server cannot subscribe");
    // The guests of the first server must find another member for the entities.
    if (node.name != servers_.front()) entities<errand>{node.system, node.cluster, "clerks"}.host<clerk>(handle);
  }

  caller& start_caller(bool is_guest) {
    const std::string name = fmt::format("{}{}", is_guest ? 'g' : 'm', callers_.size());
    is_guest ? nodes_->add_guest(name) : nodes_->add(name);
    log_.line(now(), name, "starts");
    return callers_.emplace_back((*nodes_)[name]);
  }

  void call_briefly() {
    caller& tool = start_caller(/*is_guest=*/random_.chance(1, 2));
    for (std::uint64_t left = random_.below(4); left > 0; --left) {
      send(tool);
      pass(up_to(2ms));
    }
    pass(up_to(2ms));
    const bool is_killed = tool.host.is_guest() ? random_.chance(1, 4) : defect_ == sabotage::ends_without_leaving;
    log_.line(now(), tool.node.name, "{}", is_killed ? "is killed" : "ends");
    if (!is_killed) return tool.node.system.begin_shutdown();
    ledger_.record_killed(tool.node.name);
    nodes_->kill(tool.node.name);
  }

  void send(const caller& from) {
    const auto listed = from.host.receptionist().lookup(desk_key);
    if (weather_ == weather::calm && (listed.is_complete() || defect_ == sabotage::trusts_first_listing) &&
        listed.refs.size() != server_count_) {
      report(fmt::format("a complete listing of {} has {} actors", from.node.name, listed.refs.size()));
    }
    const auto taken = static_cast<way>(random_.below(way_count));
    const errand sent{ledger_.record_sent(from.node.name, taken), std::string(random_.chance(1, 16) ? 40'000 : 0, 'x')};
    log_.line(now(), from.node.name, "sends {} on way {}", sent.number, static_cast<int>(taken));
    const auto on_end = [this, number = sent.number](result<void> answer) {
      ledger_.record_answer(number, std::move(answer));
    };
    const auto service = from.host.service(desk_key);
    if (defect_ == sabotage::sends_twice) service.tell(sent);
    switch (taken) {
      case way::tell: return service.tell(sent);
      case way::ask: return service.ask(sent, 5s, on_end);
      case way::broadcast: return void(service.broadcast(sent));
      case way::publish: return void(topic<errand>{from.host.receptionist(), "news"}.publish(sent));
      case way::path_broadcast: return void(from.desks.broadcast(sent));
      case way::entity_tell: return from.clerks.tell(from.node.name, sent);
      case way::entity_ask: return from.node.system.ask(from.clerks.ref(from.node.name), sent, 5s, on_end);
    }
  }

  // --- the weather ---

  /// Restarts one server after the other.
  void roll() {
    const std::string& name = servers_[rolled_count_ % server_count_];
    if ((*nodes_)[name].system.kernel()->has_stopped()) {
      log_.line(now(), name, "starts");
      nodes_->restart(name);
      ++rolled_count_;
      next_roll_ = now() + 3s;
    } else if (now() >= next_roll_) {
      log_.line(now(), name, "ends");
      (*nodes_)[name].system.begin_shutdown();
    }
  }

  void disturb() {
    const std::string& server = servers_[random_.below(server_count_)];
    const std::string& guest = staying_[random_.below(staying_.size())]->node.name;
    const std::uint64_t kind = random_.below(7);
    log_.line(now(), server, "has fault {} with {}", kind, guest);
    auto& network = nodes_->network();
    switch (kind) {
      case 0: return nodes_->restart(server);
      case 1: return nodes_->pause(server, up_to(6s));
      case 2: return nodes_->pause(guest, up_to(40s));
      case 3: return network.break_connection(server, guest);
      case 4: return network.cut(server, guest);
      case 5: return nodes_->partition({guest});
      default: return nodes_->heal();
    }
  }

  // --- the checks ---

  void pass(duration time) {
    nodes_->advance(time);
    for (const std::string& name : servers_) {
      const auto snapshot = (*nodes_)[name].cluster->members();
      for (const cluster::member& listed : snapshot->members) {
        if (cluster::is_guest_name(listed.node.name)) report(fmt::format("{} lists a guest", name));
        if (weather_ == weather::calm && !listed.is_reachable && time > 1s) {
          report(fmt::format("{} has stayed at {} as an unreachable member", listed.node.name, name));
        }
      }
      if (weather_ == weather::calm && !snapshot->serves) report(fmt::format("{} has lost the majority", name));
    }
  }

  /// The guarantees, "Recovery time".
  void check_recovery() {
    nodes_->heal();
    pass(11s);
    next_roll_ = instant_never;
    roll();
    if (weather_ == weather::faults) pass(89s);
    pass(3s);
    for (const std::string& name : servers_) {
      const cluster::node& server = *(*nodes_)[name].cluster;
      if (!server.why_not_ready().empty()) report(fmt::format("{} is not ready: {}", name, server.why_not_ready()));
      const auto snapshot = server.members();
      const auto& members = snapshot->members;
      if (members.size() != server_count_) {
        report(fmt::format("{} lists {} members, first {}", name, members.size(), members.front().node.name));
      }
    }
    for (const caller* const guest : staying_) {
      const auto listed = guest->host.receptionist().lookup(desk_key);
      const errand last{ledger_.record_sent(guest->node.name, way::entity_ask)};
      const auto answer = nodes_->ask(guest->node.name, guest->clerks.ref("last"), last);
      ledger_.record_answer(last.number, answer);
      if (answer && listed.is_complete() && listed.refs.size() == server_count_) continue;
      report(fmt::format("{} has not recovered, and lists {} actors", guest->node.name, listed.refs.size()));
    }
  }

  const sabotage defect_;
  const int steps_;
  prng random_;
  trace log_;
  run_outcome outcome_;
  const weather weather_{static_cast<weather>(random_.below(3))};
  const std::size_t server_count_{3 + random_.below(3)};
  std::vector<std::string> servers_;
  ledger ledger_{weather_, server_count_};
  std::size_t rolled_count_{0};
  instant next_roll_{};
  std::optional<muster::testing::simulated_cluster> nodes_;
  std::deque<caller> callers_;
  std::vector<caller*> staying_;
};

}  // namespace

std::vector<std::string_view> sabotage_names() {
  return {"none", "trusts_first_listing", "sends_twice", "ends_without_leaving"};
}

run_outcome run_seed(std::uint64_t seed, const seed_options& options) { return callers_run{seed, options}.run(); }

}  // namespace muster::sim::callers
