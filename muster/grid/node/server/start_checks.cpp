#include "muster/grid/node/server/start_checks.hpp"

#include "muster/grid/node/configuration.hpp"

namespace muster::grid::node {

void start_checks::begin(const protocol::check_start& command, const shared_plan& present, const caller& requester) {
  if (shared_.has_failing_disk) {
    return shared_.answer(requester, fail(errc::io_error, "the node's disk hangs or rejects writes"));
  }
  const auto plan = std::make_shared<catalog::descriptor::server_plan>(
      configure(command.plan, shared_.settings.server_configuration));
  const open_check check{requester, plan, /*needs_room=*/!present || present->communicators != plan->communicators};
  if (!shared_.settings.maps_users) return ask_host(check);
  by_ticket_.emplace(server_effects{plan->id, shared_}.call_remote(map_user{plan->user}), check);
}

void start_checks::ask_host(const open_check& check) {
  const server_effects effects{check.plan->id, shared_};
  by_ticket_.emplace(effects.send_to_host(check_spawn{check.plan, check.needs_room}), check);
}

bool start_checks::handle(const call_done& done) {
  const auto found = by_ticket_.extract(done.ticket);
  if (!found) return false;
  if (done.failure) {
    shared_.answer(found.mapped().requester, fail(*done.failure));
  } else {
    found.mapped().plan->user = done.text;
    ask_host(found.mapped());
  }
  return true;
}

bool start_checks::handle(const action_done& done) {
  const auto found = by_ticket_.extract(done.ticket);
  if (!found) return false;
  shared_.answer(found.mapped().requester, done.failure ? fail(*done.failure) : result<void>{});
  return true;
}

}  // namespace muster::grid::node
