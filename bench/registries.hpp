#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <Ice/Ice.h>
#include <IceGrid/Admin.h>
#include <IceGrid/Registry.h>

#include "bench/processes.hpp"
#include "bench/tls.hpp"

namespace muster::bench {

enum class product : std::uint8_t { stock, muster };  // stock: IceGrid
[[nodiscard]] std::string_view to_text(product contender) noexcept;

struct program_paths {
  std::string stock = "icegridregistry";
  std::string stock_node = "icegridnode";
  std::string muster;
  std::string server;       // bench-server, which the nodes start
  std::string own_program;  // this program, which also runs the server in constant_servant.hpp
};

/// A typical client communicator. It sends heartbeats, so that its admin sessions do not time out. With `tls`, it
/// has a certificate, and refuses to use an endpoint without TLS.
[[nodiscard]] Ice::CommunicatorPtr make_client(const certificate_authority* tls = nullptr);

/// One replica of IceGrid (`product::stock`) or of Muster on loopback, with its own database. Both products get the
/// same configuration, except for the message size limit and certificate roles, and keep their default thread pools.
class registry {
 public:
  struct options {
    std::string replica = "Master";
    /// For a slave, the proxy of the master's locator. Empty for a master.
    std::string locator{};
    /// An existing database to copy; empty for a new one.
    std::filesystem::path database_from{};
    /// If set, all endpoints use mutual TLS. The CA must outlive the registry.
    const certificate_authority* tls = nullptr;
  };

  registry(const program_paths& programs, product contender, std::filesystem::path folder, options settings);

  void start();  ///< Starts the process and does not wait.
  void start_and_wait();
  [[nodiscard]] process& child() { return *process_; }
  void stop() { process_->stop(); }

  [[nodiscard]] product contender() const noexcept { return contender_; }
  [[nodiscard]] const std::string& name() const noexcept { return options_.replica; }
  [[nodiscard]] bool is_slave() const noexcept { return !options_.locator.empty(); }
  [[nodiscard]] const certificate_authority* tls() const noexcept { return options_.tls; }
  [[nodiscard]] std::string client_endpoint() const;
  /// The proxy of the replica's locator, in the form that clients use for `Ice.Default.Locator`.
  [[nodiscard]] std::string locator_text() const;
  [[nodiscard]] const std::filesystem::path& database() const noexcept { return database_; }
  [[nodiscard]] std::filesystem::file_time_type database_written_at() const;
  [[nodiscard]] std::uint64_t database_bytes() const;

  /// Waits until the replica answers locate requests. Throws if the process ends or two minutes pass. With TLS, it
  /// also throws if any endpoint does not require mutual TLS.
  void wait_until_it_answers();
  /// Call this on a master. Waits until it reports the slave `replica` as active.
  void wait_for_slave(const std::string& replica);
  /// Waits until the object can be located through this replica. Asks every millisecond, and reconnects if necessary.
  void wait_for_object(const std::string& name);

 private:
  void write_configuration() const;
  [[nodiscard]] std::vector<std::filesystem::path> database_files() const;
  void wait_for_identity(const Ice::Identity& id, std::string_view failure_text);

  program_paths programs_;
  product contender_;
  std::filesystem::path folder_;
  std::filesystem::path database_;
  options options_;
  std::uint16_t client_port_;
  std::uint16_t server_port_;
  std::uint16_t internal_port_;
  std::unique_ptr<process> process_;
};

/// A master and slaves named Slave1, Slave2, ..., all running and connected.
struct running_grid {
  std::unique_ptr<registry> master;
  std::vector<std::unique_ptr<registry>> slaves;
};
[[nodiscard]] running_grid start_grid(const program_paths& programs, product contender, work_directory& folder,
                                      int slaves, const certificate_authority* tls = nullptr);

/// Locator proxies to a replica, each with its own connection.
[[nodiscard]] std::vector<std::shared_ptr<Ice::LocatorPrx>> locators(const Ice::CommunicatorPtr& client,
                                                                     const registry& replica, int connections);
/// Admin proxies, each from its own administrative session. The sessions live until `client` is destroyed.
[[nodiscard]] std::vector<std::shared_ptr<IceGrid::AdminPrx>> admins(const Ice::CommunicatorPtr& client,
                                                                     const registry& master, int connections);
[[nodiscard]] std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>> locator_registries(
    const Ice::CommunicatorPtr& client, const registry& master, int connections);

}  // namespace muster::bench
