#include "muster/grid/node/server/foreign_adapters.hpp"

#include <chrono>

#include "muster/base/duration_text.hpp"

namespace muster::grid::node {
namespace {

/// How long after the end of a process its registrations may still arrive. A replica holds back a registration while it
/// cannot reach the node, but for less than this time.
constexpr duration registration_delay_max = std::chrono::seconds{10};

}  // namespace

result<void> foreign_adapters::add(const protocol::register_adapter& command, bool starts_on_demand) {
  // Stale endpoints would prevent a start on demand, because the node starts a server only for an adapter without
  // endpoints.
  if (starts_on_demand) {
    return fail(errc::not_found,
                "the node did not start the process that registers adapter '{}'; to run server '{}' by hand, disable "
                "it or make its activation manual",
                command.adapter, effects_.id);
  }
  // If the last process's registration of this adapter has already arrived, the node assumes that this second one comes
  // from a new process.
  if (effects_.now() < late_registrations_until_ && !arrived_.contains(command.adapter)) {
    return fail(
        errc::not_found,
        "the registration of adapter '{}' was rejected, because it may come from the server's process that has just "
        "exited; to run server '{}' by hand, wait {}",
        command.adapter, effects_.id,
        to_duration_text(std::chrono::ceil<std::chrono::seconds>(late_registrations_until_ - effects_.now())));
  }
  proxies_[command.adapter] = command.proxy;
  return {};
}

void foreign_adapters::note_exit(const process_ended& ended, bool was_expected) noexcept {
  // A process that exited successfully without being asked to may have told a service manager to start the real server.
  late_registrations_until_ = effects_.now() + (was_expected || ended.has_failed ? registration_delay_max : duration{});
}

}  // namespace muster::grid::node
