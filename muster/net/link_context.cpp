#include "muster/net/link_context.hpp"

#include <algorithm>

#include "muster/cluster/node_names.hpp"
#include "muster/net/sockets.hpp"

namespace muster::net {
namespace {

/// True for a numeric address other than the wildcard.
bool is_specific_ip_address(const std::string& host) {
  if (is_wildcard(host)) return false;
  return host.contains(':') || host.find_first_not_of("0123456789.") == std::string::npos;
}

}  // namespace

void receiver_gate::open(std::shared_ptr<cluster::transport_receiver> receiver) {
  const mutex_guard lock{mutex_};
  receiver_ = std::move(receiver);
}

void receiver_gate::close() {
  std::shared_ptr<cluster::transport_receiver> released;
  mutex_lock lock{mutex_};
  released.swap(receiver_);
  while (running_calls_ != 0) calls_done_.wait(lock);
}

template <typename Function>
void receiver_gate::with_receiver(Function&& function) const {
  cluster::transport_receiver* receiver = nullptr;
  {
    const mutex_guard lock{mutex_};
    if (!receiver_) return;
    receiver = receiver_.get();
    ++running_calls_;
  }
  struct call_guard {
    const receiver_gate& gate;
    ~call_guard() {
      // Notify under the lock, because the thread that waits in `close` may destroy the gate as soon as it wakes.
      const mutex_guard lock{gate.mutex_};
      if (--gate.running_calls_ == 0) gate.calls_done_.notify_all();
    }
  };
  const call_guard guard{*this};
  function(*receiver);
}

void receiver_gate::handle_frame(bytes content, std::string_view authenticated_name) const {
  with_receiver(
      [&](cluster::transport_receiver& receiver) { receiver.handle_frame(std::move(content), authenticated_name); });
}

bool receiver_gate::handle_frames(std::vector<bytes> frames, std::string_view authenticated_name) const {
  if (frames.empty()) return false;
  bool wants_pause = false;
  with_receiver([&](cluster::transport_receiver& receiver) {
    wants_pause = receiver.wants_pause_after(frames.back());
    for (bytes& frame : frames) receiver.handle_frame(std::move(frame), authenticated_name);
  });
  return wants_pause;
}

void receiver_gate::handle_guest_connection_frames(std::string_view connection, std::vector<bytes> frames,
                                                   std::string_view authenticated_name) const {
  with_receiver([&](cluster::transport_receiver& receiver) {
    for (bytes& frame : frames)
      receiver.handle_guest_connection_frame(connection, std::move(frame), authenticated_name);
  });
}

void receiver_gate::handle_guest_connection_ended(std::string_view connection, std::string_view reason) const {
  with_receiver(
      [&](cluster::transport_receiver& receiver) { receiver.handle_guest_connection_ended(connection, reason); });
}

void receiver_gate::handle_connection_lost(std::string_view address) const {
  with_receiver([&](cluster::transport_receiver& receiver) { receiver.handle_connection_lost(address); });
}

void receiver_gate::handle_connection_refused(std::string_view address) const {
  with_receiver([&](cluster::transport_receiver& receiver) { receiver.handle_connection_refused(address); });
}

void receiver_gate::handle_connection_accepted(std::string_view address) const {
  with_receiver([&](cluster::transport_receiver& receiver) { receiver.handle_connection_accepted(address); });
}

std::string link_context::expected_name_at(const std::string& address) const {
  const mutex_guard lock{mutex_};
  const auto found = expected_names_.find(address);
  return found == expected_names_.end() ? std::string{} : found->second;
}

void link_context::expect(const std::string& address, std::string_view name) {
  constexpr std::size_t departed_max = 1024;
  const mutex_guard lock{mutex_};
  if (!name.empty()) {
    expected_names_[address] = name;
    departed_.erase(address);
  } else if (expected_names_.erase(address) != 0 && departed_.size() < departed_max) {
    departed_.insert(address);
  }
  // Remember which endpoints of a removed node have accepted connections, because that node may still be running. They
  // are cleared when another node takes the address.
  if (!departed_.contains(address)) accepted_endpoints_.erase(address);
}

bool link_context::has_departed(const std::string& address) const {
  const mutex_guard lock{mutex_};
  return departed_.contains(address);
}

cluster::dial_plan link_context::plan_dial(const std::string& address,
                                           const std::vector<config::endpoint_text>& endpoints) const {
  std::vector<cluster::dial_plan::endpoint> out(endpoints.size());
  if (endpoints.size() == 1) return cluster::dial_plan{std::move(out)};
  const std::vector<std::string> own_hosts = interface_addresses("::");
  const mutex_guard lock{mutex_};
  const auto accepted = accepted_endpoints_.find(address);
  for (std::size_t index = 0; index < endpoints.size(); ++index) {
    const config::endpoint_text& endpoint = endpoints[index];
    out[index].is_on_this_machine =
        endpoint.is_loopback() || std::ranges::contains(own_hosts, endpoint.host.value_or(""));
    out[index].has_accepted = accepted != accepted_endpoints_.end() && accepted->second.contains(index);
  }
  return cluster::dial_plan{std::move(out)};
}

void link_context::record_accepted(const std::string& address, std::size_t endpoint) {
  const mutex_guard lock{mutex_};
  if (expected_names_.contains(address) || departed_.contains(address)) accepted_endpoints_[address].insert(endpoint);
}

bool link_context::is_wrong_peer(const std::string& address, bool is_this_process, std::string_view peer_name) {
  const std::string expected = expected_name_at(address);
  // No particular node is expected here. That is normal for a seed, whose address may even be our own. But reject a
  // connection to ourselves at a removed node's address, because keeping it would prevent us from finding that node
  // again.
  if (expected.empty()) return is_this_process && has_departed(address);
  if (is_this_process) {
    report_own_address(address, expected);
    return true;
  }
  const bool is_misnamed = is_secure && peer_name != cluster::stem_of(expected);
  if (is_misnamed) report_misnamed(address, peer_name, expected);
  return is_misnamed;
}

void link_context::log_failure(std::string_view event_name, const std::string& address, std::string_view reason,
                               std::string_view message) {
  if (is_stopped) return;
  constexpr std::size_t logged_failures_max = 1024;
  {
    const mutex_guard lock{mutex_};
    if (logged_failures_.size() >= logged_failures_max || !logged_failures_.insert(address).second) return;
  }
  std::string line{reason};
  std::ranges::replace(line, '\n', ' ');
  log.write(event{severity::warning, event_name}.with("address", address).with("why", line).with("message", message));
}

void link_context::clear_failure(const std::string& address) {
  const mutex_guard lock{mutex_};
  logged_failures_.erase(address);
}

std::optional<cluster_address> link_context::usable_address(const std::string& address) {
  const auto parsed = parse_cluster_address(address);
  if (!parsed || parsed->is_encrypted != is_secure) {
    ++counters.unusable_addresses;
    log_failure("node_address_not_usable", address,
                !parsed     ? parsed.error().message
                : is_secure ? "this node uses only TLS"
                            : "this node cannot connect with TLS because it listens without it",
                "this node cannot use the address, and sends nothing to it; correct the address, and use TLS on all "
                "nodes or on none");
    return std::nullopt;
  }
  return *parsed;
}

bool link_context::leads_to_self(const listener& remote, const std::string& local_host) const {
  // Only one process can listen on a given address and port, so compare the remote end with where this process listens.
  // A listener with a wildcard or a host name is assumed to cover every address of this host. It matches if the port
  // is the same and the connection stays on this host, which means that the remote and local addresses are equal.
  return std::ranges::any_of(listeners, [&](const listener& own) {
    return own.port == remote.port && remote.host == (is_specific_ip_address(own.host) ? own.host : local_host);
  });
}

void link_context::report_own_address(const std::string& address, std::string_view expected_name) {
  log_failure("node_address_is_own", address,
              fmt::format("this address leads to this process, not to '{}': two hosts have this address; publish "
                          "one that is unique (cluster.published)",
                          expected_name),
              "another node publishes an address that this machine also has; if that node stays unreachable, set "
              "cluster.published there");
}

void link_context::report_misnamed(const std::string& address, std::string_view peer_name,
                                   std::string_view expected_name) {
  ++counters.misnamed;
  log_failure(
      "node_misnamed", address,
      fmt::format("the peer's certificate names '{}', but '{}' is expected at this address", peer_name, expected_name),
      "the connection was closed because the peer's certificate has the wrong name; give that node a certificate with "
      "its own name");
}

void link_context::report_unnamed() {
  if (++counters.unnamed == 1) {
    log.write(
        event{severity::warning, "node_unnamed"}
            .with("why",
                  "a peer's certificate has neither an alternative name 'URI:muster:NAME' nor a CN; its frames are "
                  "dropped")
            .with("message",
                  "this node ignores a peer whose certificate has no node name; give that peer a certificate with its "
                  "name"));
  }
}

void link_context::report_dialed(const std::string& address, const result<void>& outcome) const {
  if (join_guard && !is_stopped) join_guard->handle_dialed(address, outcome, now());
}

void link_context::check_own_certificate(ssl_ctx_st* context) {
  if (is_stopped) return;  // a stopped transport must not overwrite the status from its replacement
  certificate->use(context);
  auto status = certificate->status();
  if (join_guard) join_guard->set_own_certificate(std::move(status));
}

void link_context::add_connection() {
  const mutex_guard lock{mutex_};
  ++connection_count_;
}

void link_context::remove_connection() {
  {
    const mutex_guard lock{mutex_};
    --connection_count_;
  }
  idle_.notify_all();
}

bool link_context::wait_until_idle(std::chrono::milliseconds timeout) {
  mutex_lock lock{mutex_};
  return idle_.wait_for(lock, timeout, [&] MUSTER_REQUIRES(mutex_) { return connection_count_ == 0; });
}

}  // namespace muster::net
