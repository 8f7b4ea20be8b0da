// leader: one node of the cluster leads, and never two, however the cluster grows, shrinks or splits. An arbiter (etcd
// or Kubernetes) decides which side of a partition goes on. SIGTERM hands the lead over and ends the program.
//
//   example-leader [--config=FILE] [--cluster.NAME=VALUE]...      see docs/actors/configuration.md
//   example-leader --cluster.arbiter.kind=etcd --cluster.arbiter.endpoints=http://127.0.0.1:2379
#include <csignal>
#include <exception>
#include <semaphore>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "examples/program.hpp"
#include "muster/os/signals.hpp"
#include "muster/placement/singleton.hpp"

namespace example {
namespace {

struct who_leads {
  static constexpr std::string_view message_name = "example.who_leads";
  muster::actor_ref<std::string> reply_to;
};

class leader : public muster::actor<who_leads> {
 public:
  explicit leader(std::string name) : name_{std::move(name)} { print_line("{} leads", name_); }
  // Unlike `on_stop`, the destructor also runs when the node has lost its lease.
  ~leader() override { print_line("{} no longer leads", name_); }

  void receive(context&, who_leads question) override { question.reply_to.tell(name_); }

 private:
  std::string name_;
};

// An argument wins over the file.
muster::config::property_map read_settings(const std::vector<std::string>& words) {
  muster::config::property_map settings;
  for (const std::string& word : words) {
    const auto equals = word.find('=');
    if (word.starts_with("--config=")) {
      auto from_file = muster::os::read_configuration(word.substr(equals + 1));
      if (!from_file) throw std::runtime_error{from_file.error().message};
      settings.merge(*from_file);
    } else if (word.starts_with("--cluster.") && equals != std::string::npos) {
      settings[word.substr(2, equals - 2)] = word.substr(equals + 1);
    } else {
      throw std::runtime_error{fmt::format("'{}' must be --config=FILE or --cluster.NAME=VALUE", word)};
    }
  }
  return settings;
}

void run(const muster::config::property_map& settings) {
  muster::os::block_signals({SIGTERM, SIGINT});  // before the first thread starts
  std::counting_semaphore<> stop_signals{0};
  const auto listener =
      muster::os::signal_listener::start({SIGTERM, SIGINT}, [&](int) { stop_signals.release(); }).value();

  muster::actor_system system{"examples", {.runs_on = muster::os::actor_pool::make({}).value()}};
  const auto cluster = muster::cluster::join(system, {.properties = settings, .rejoin = true});
  const auto services = muster::receptionist::start(system, cluster);
  print_line("{} listens: {}", cluster->self().name, cluster->address());

  const muster::cluster::singleton lead{system, cluster, services, muster::cluster_key<who_leads>{"leader"}};
  lead.host<leader>(cluster->self().name);
  stop_signals.acquire();  // then the system's destructor leaves the cluster
}

}  // namespace
}  // namespace example

int main(int argc, char** argv) {
  try {
    example::run(example::read_settings({argv + 1, argv + argc}));
  } catch (const std::exception& failure) {
    fmt::print(stderr, "example-leader: {}\n", failure.what());
    return 1;
  }
}
