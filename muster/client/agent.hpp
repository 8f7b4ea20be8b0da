#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "muster/base/any_duration.hpp"
#include "muster/base/build_flags.hpp"
#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/named_ports.hpp"
#include "muster/base/refused.hpp"
#include "muster/base/result.hpp"
#include "muster/base/service_instance.hpp"

/// Offers and follows services through the agent on this machine, or through any server of Consul's interface. It needs
/// no actors. Programs link muster::client; see docs/guide/services.md.
namespace muster::client {

class agent_link;
class renewer;
class service_watcher;

struct agent_options {
  std::string address{};    ///< a URL, `HOST` or `HOST:PORT`; by default `MUSTER_ADDR`, or else 127.0.0.1:8500
  std::string token{};      ///< by default `MUSTER_TOKEN`, or else none
  std::string ca_file{};    ///< the CA for `https`; by default `MUSTER_CACERT`, or else the system's CAs
  event_log* log{nullptr};  ///< must outlive all registrations and watches; by default standard error
};

/// Keeps an instance registered until the last copy of this handle is destroyed. That destructor deregisters the
/// instance, unless another process has registered the same id since. It blocks for up to 6 s if the agent hangs. Any
/// thread may use the handle.
class [[nodiscard]] registration {
 public:
  registration() = default;

  /// Succeeds if the agent has accepted the latest registration or renewal, and otherwise returns the reason. Waits up
  /// to `timeout` for a success.
  [[nodiscard]] result<void> status(any_duration timeout = {}) const;

 private:
  friend class agent;
  std::shared_ptr<renewer> renewer_;
};

/// A snapshot of a service's instances.
struct service_view {
  std::vector<service_instance> instances;  ///< the passing instances, sorted by id; each has an address
  /// True if the agent has not answered yet, is unreachable, or is partitioned from the grid. `instances` is then the
  /// last known list.
  bool is_stale{true};

  friend bool operator==(const service_view&, const service_view&) = default;
};

/// Follows a service until the last copy of this handle is destroyed. That destructor waits for a running callback,
/// unless it is called from the callback. Any thread may use the handle.
class [[nodiscard]] service_watch {
 public:
  service_watch() = default;

  /// Returns the latest snapshot from memory, and never blocks. The snapshot is immutable, and never null.
  [[nodiscard]] std::shared_ptr<const service_view> lookup() const;
  /// Like `lookup`, but first waits up to `timeout` for the agent's first answer.
  [[nodiscard]] std::shared_ptr<const service_view> await_answer(any_duration timeout) const;

 private:
  friend class agent;
  std::shared_ptr<service_watcher> watcher_;
};

struct follow_options {
  bool wakes{false};             ///< starts an idle on-demand service, and retries until it has an instance
  bool includes_failing{false};  ///< lists all instances, whatever their checks say
  bool nearest_first{false};     ///< sorts by the distance from the agent, and not by id
};

/// A client of the agent, which offers and follows services. It is a small value that any thread may copy and use. No
/// call waits for the network. Each registration and each watch has its own thread and connection, and may outlive this
/// object. After `fork`, they keep running only in the parent.
class agent {
 public:
  using callback = std::function<void(const service_view&)>;

  /// Creates a client without connecting, so the agent need not be running yet. Throws `refused` for an invalid option
  /// or environment variable.
  explicit agent(const agent_options& options = {});

  /// Registers `instance` with a TTL check, which fails `ttl` after this process has died. Registers it again whenever
  /// the agent has lost it.
  ///
  /// The default address is the agent's. The default id is `NAME-HOST-PORT`, where HOST is the given address or this
  /// machine's name. If this process has already offered that id with the same `agent_options`, `instance` replaces the
  /// earlier one, and both handles keep it registered. Throws `refused` for an invalid instance, or a `ttl` that is not
  /// from 1 s to 24 h.
  registration offer(service_instance instance, any_duration ttl = std::chrono::seconds{10}) const;

  /// Watches the service `name`. `on_change` runs on the watch's thread each time `lookup` has a new result. A slow
  /// callback gets only the newest result. Throws `refused` for an invalid name.
  service_watch follow(std::string name, callback on_change = {}, follow_options options = {}) const;

 private:
  std::shared_ptr<const agent_link> link_;
};

}  // namespace muster::client
