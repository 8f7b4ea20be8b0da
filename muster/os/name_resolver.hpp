#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::os {

/// The name of this machine, or "host" if it has no name.
[[nodiscard]] std::string host_name();

/// True if `host` is an IPv4 or IPv6 address, and false if it is a name that must be looked up.
[[nodiscard]] bool is_numeric_host(const std::string& host);

/// What this process knows about a host name. It does not say whether the name exists, because no error code of
/// getaddrinfo(3) proves that it does not.
struct resolution {
  /// The numeric addresses from the last lookup that succeeded, in order of preference.
  std::vector<std::string> addresses{};
  bool is_confirmed{false};  ///< that lookup is current; otherwise the addresses may belong to other hosts by now
  std::string failure{};     ///< why the last lookup failed; empty if it succeeded

  /// The addresses, whether or not they are confirmed. Fails with `not_found` if no lookup has ever succeeded.
  [[nodiscard]] result<std::vector<std::string>> usable() const;
};

/// Resolves host names concurrently. All objects of a process share the running lookups and each name's last addresses,
/// so an object only owns its callbacks. A callback runs once, on the lookup's thread or before the call returns, and
/// must not block. Thread-safe. See docs/internals/adr/0063-a-slow-lookup-is-not-an-absent-peer.md.
class name_resolver {
 public:
  using callback = std::function<void(result<std::vector<std::string>>)>;
  using handler = std::function<void(const resolution&)>;

  /// How long `resolve` waits for a name that was looked up before.
  static constexpr std::chrono::milliseconds refresh_timeout{100};
  /// After this time, a lookup counts as failed.
  static constexpr std::chrono::seconds lookup_timeout{30};

  name_resolver() = default;
  name_resolver(const name_resolver&) = delete;
  name_resolver& operator=(const name_resolver&) = delete;
  /// Drops the waiting callbacks. One whose lookup has just finished may still run afterwards.
  ~name_resolver();

  /// Starts a lookup, and passes its outcome to `on_done`. Only a name's first lookup is awaited in full. For later
  /// ones, `on_done` gets the last addresses or the last failure after `refresh_timeout`.
  void resolve(const std::string& host, const handler& on_done);
  /// Like `resolve`, but never gives the last addresses. Use it if the peer cannot prove its identity. Returns false,
  /// without calling `on_done`, if too many lookups are running or no thread can be started.
  bool look_up(const std::string& host, callback on_done);
};

/// A blocking form of `name_resolver::resolve`.
[[nodiscard]] resolution resolve_host(const std::string& host);
[[nodiscard]] result<std::vector<std::string>> addresses_of(const std::string& host);

/// Starts the name's first lookup, so that a later caller need not wait for it. Does nothing if there has been one.
void prefetch_host(const std::string& host);
/// The outcome of the name's latest lookup, or its restored addresses. Empty until the first lookup has ended.
[[nodiscard]] std::optional<resolution> last_lookup_of(const std::string& host);
/// Blocks until no lookup is running. Call it before a fork, which would leave the lookups' threads behind.
void await_lookups();

using host_table = std::map<std::string, std::vector<std::string>>;
/// Adds the last addresses that an earlier process has stored, for the names of which nothing is known yet.
void restore_last_addresses(const host_table& stored);
/// Calls `save` with the last addresses of all names, now and after each change. It may block, and its calls do not
/// overlap.
void keep_last_addresses(std::function<void(const host_table&)> save);

}  // namespace muster::os
