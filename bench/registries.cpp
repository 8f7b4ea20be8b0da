#include "bench/registries.hpp"

#include <fstream>
#include <map>
#include <stdexcept>
#include <thread>
#include <utility>

#include <fmt/format.h>

namespace muster::bench {

using namespace std::chrono_literals;

namespace {

constexpr std::string_view instance_name = "Bench";
constexpr auto startup_timeout = 120s;

std::map<std::string, std::string> ice_tls_properties(const certificate_authority* tls, const std::string& name) {
  if (tls == nullptr) return {};
  auto properties = tls_properties(tls->issue(name));
  properties["Ice.Plugin.IceSSL"] = "IceSSL:createIceSSL";
  return properties;
}

}  // namespace

std::string_view to_text(product contender) noexcept { return contender == product::stock ? "stock" : "muster"; }

Ice::CommunicatorPtr make_client(const certificate_authority* tls) {
  Ice::InitializationData init_data;
  init_data.properties = Ice::createProperties();
  init_data.properties->setProperty("Ice.ACM.Timeout", "10");
  init_data.properties->setProperty("Ice.ACM.Client.Heartbeat", "3");  // 3 = always
  init_data.properties->setProperty("Ice.ACM.Client.Close", "0");      // 0 = never
  init_data.properties->setProperty("Ice.Override.CloseTimeout", "500");
  for (const auto& [key, value] : ice_tls_properties(tls, "client")) init_data.properties->setProperty(key, value);
  if (tls != nullptr) init_data.properties->setProperty("Ice.Override.Secure", "1");
  return Ice::initialize(init_data);
}

registry::registry(const program_paths& programs, product contender, std::filesystem::path folder, options settings)
    : programs_{programs},
      contender_{contender},
      folder_{std::move(folder)},
      database_{folder_ / "db"},
      options_{std::move(settings)},
      client_port_{free_port()},
      server_port_{free_port()},
      internal_port_{free_port()} {
  if (options_.database_from.empty()) {
    std::filesystem::create_directories(database_);
  } else {
    std::filesystem::copy(options_.database_from, database_, std::filesystem::copy_options::recursive);
  }
  write_configuration();
}

void registry::write_configuration() const {
  std::ofstream file{folder_ / "registry.conf"};
  const auto write_endpoint = [&](std::string_view adapter, std::uint16_t port) {
    file << fmt::format("IceGrid.Registry.{}.Endpoints={}\n", adapter, loopback_endpoint(port, tls()));
  };
  file << fmt::format("IceGrid.InstanceName={}\n", instance_name);
  write_endpoint("Client", client_port_);
  write_endpoint("Server", server_port_);
  write_endpoint("Internal", internal_port_);
  file << fmt::format("IceGrid.Registry.LMDB.Path={}\n", database_.string());
  file << fmt::format("IceGrid.Registry.PermissionsVerifier={}/NullPermissionsVerifier\n", instance_name);
  file << fmt::format("IceGrid.Registry.AdminPermissionsVerifier={}/NullPermissionsVerifier\n", instance_name);
  file << "IceGrid.Registry.DynamicRegistration=1\nIceGrid.Registry.Discovery.Enabled=0\n";
  if (is_slave()) {
    file << fmt::format("IceGrid.Registry.ReplicaName={}\nIce.Default.Locator={}\n", options_.replica,
                        options_.locator);
  }
  for (const auto& [key, value] : ice_tls_properties(tls(), name())) file << fmt::format("{}={}\n", key, value);
  if (tls() != nullptr && contender_ == product::muster) file << "Muster.Tls.RequireRoles=1\n";
  // icegridregistry needs a high limit: it sends its whole database to a slave in one message.
  if (contender_ == product::stock) file << "Ice.MessageSizeMax=1000000\n";
  if (!file.flush()) throw std::runtime_error{fmt::format("cannot write the configuration in {}", folder_.string())};
}

void registry::start() {
  const auto configuration = fmt::format("--Ice.Config={}", (folder_ / "registry.conf").string());
  const std::vector<std::string> command =
      contender_ == product::stock ? std::vector<std::string>{programs_.stock, configuration, "--nowarn"}
                                   : std::vector<std::string>{programs_.muster, "registry", configuration, "--nowarn"};
  process_ = std::make_unique<process>(command, folder_ / "log");
}

void registry::start_and_wait() {
  start();
  wait_until_it_answers();
}

std::string registry::client_endpoint() const { return loopback_endpoint(client_port_, tls()); }

std::string registry::locator_text() const { return fmt::format("{}/Locator:{}", instance_name, client_endpoint()); }

std::vector<std::filesystem::path> registry::database_files() const {
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator{database_}) {
    if (entry.is_regular_file() && entry.path().filename() == "data.mdb") files.push_back(entry.path());
  }
  return files;
}

std::filesystem::file_time_type registry::database_written_at() const {
  auto latest = std::filesystem::file_time_type::min();
  for (const auto& file : database_files()) latest = std::max(latest, std::filesystem::last_write_time(file));
  return latest;
}

std::uint64_t registry::database_bytes() const {
  std::uint64_t total = 0;
  for (const auto& file : database_files()) total += std::filesystem::file_size(file);
  return total;
}

void registry::wait_for_identity(const Ice::Identity& id, std::string_view failure_text) {
  const Ice::CommunicatorHolder client{make_client(tls())};
  const auto locator =
      Ice::uncheckedCast<Ice::LocatorPrx>(client->stringToProxy(locator_text())->ice_invocationTimeout(10'000));
  const auto deadline = clock::now() + startup_timeout;
  std::string last_answer = "nothing";
  while (clock::now() < deadline) {
    if (!process_->is_running()) break;
    try {
      if (locator->findObjectById(id)) return;
      last_answer = "a null proxy";
    } catch (const Ice::Exception& error) {
      last_answer = error.ice_id();
    }
    std::this_thread::sleep_for(1ms);  // tidy: allow, because the loop polls another process
  }
  throw std::runtime_error{fmt::format("{} {} {}; last answer: {}; its log ends with\n{}", to_text(contender_),
                                       options_.replica, failure_text, last_answer, process_->log_tail())};
}

void registry::wait_until_it_answers() {
  wait_for_identity({"Query", std::string{instance_name}}, "does not answer");
  if (tls() == nullptr) return;
  for (const auto port : {client_port_, server_port_, internal_port_}) tls()->require_mutual_tls(port);
}

void registry::wait_for_slave(const std::string& replica) {
  wait_for_identity({"Registry-" + replica, std::string{instance_name}}, "does not see " + replica);
}

void registry::wait_for_object(const std::string& name) { wait_for_identity({name, ""}, "does not find " + name); }

running_grid start_grid(const program_paths& programs, product contender, work_directory& folder, int slaves,
                        const certificate_authority* tls) {
  running_grid replicas;
  replicas.master = std::make_unique<registry>(
      programs, contender, folder.make(fmt::format("{}-master", to_text(contender))), registry::options{.tls = tls});
  replicas.master->start_and_wait();
  for (int n = 1; n <= slaves; ++n) {
    const auto name = fmt::format("Slave{}", n);
    replicas.slaves.push_back(
        std::make_unique<registry>(programs, contender, folder.make(fmt::format("{}-{}", to_text(contender), name)),
                                   registry::options{name, replicas.master->locator_text(), {}, tls}));
    replicas.slaves.back()->start();
  }
  for (int n = 1; n <= slaves; ++n) {
    replicas.slaves[static_cast<std::size_t>(n - 1)]->wait_until_it_answers();
    replicas.master->wait_for_slave(fmt::format("Slave{}", n));
  }
  return replicas;
}

std::vector<std::shared_ptr<Ice::LocatorPrx>> locators(const Ice::CommunicatorPtr& client, const registry& replica,
                                                       int connections) {
  std::vector<std::shared_ptr<Ice::LocatorPrx>> proxies;
  for (int n = 0; n < connections; ++n) {
    const auto proxy = client->stringToProxy(replica.locator_text())->ice_connectionId(fmt::format("locate-{}", n));
    proxies.push_back(Ice::uncheckedCast<Ice::LocatorPrx>(proxy));
    proxies.back()->ice_ping();
  }
  return proxies;
}

std::vector<std::shared_ptr<IceGrid::AdminPrx>> admins(const Ice::CommunicatorPtr& client, const registry& master,
                                                       int connections) {
  std::vector<std::shared_ptr<IceGrid::AdminPrx>> proxies;
  for (int n = 0; n < connections; ++n) {
    const auto id = fmt::format("admin-{}", n);
    const auto proxy = client->stringToProxy(fmt::format(
        "{}/Registry{}:{}", instance_name, master.is_slave() ? "-" + master.name() : "", master.client_endpoint()));
    const auto registry_proxy = Ice::uncheckedCast<IceGrid::RegistryPrx>(proxy->ice_connectionId(id));
    const auto session = registry_proxy->createAdminSession("bench", "bench");
    proxies.push_back(session->ice_connectionId(id)->getAdmin()->ice_connectionId(id));
  }
  return proxies;
}

std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>> locator_registries(const Ice::CommunicatorPtr& client,
                                                                         const registry& master, int connections) {
  const auto locator = Ice::uncheckedCast<Ice::LocatorPrx>(client->stringToProxy(master.locator_text()));
  std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>> proxies;
  proxies.reserve(static_cast<std::size_t>(connections));
  for (int n = 0; n < connections; ++n) {
    proxies.push_back(locator->getRegistry()->ice_connectionId(fmt::format("register-{}", n)));
  }
  return proxies;
}

}  // namespace muster::bench
