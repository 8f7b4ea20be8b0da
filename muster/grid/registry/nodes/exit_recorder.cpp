#include "muster/grid/registry/nodes/exit_recorder.hpp"

#include <algorithm>

#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::registry {
namespace {

constexpr duration end_event_interval = std::chrono::minutes{10};
constexpr int end_events_in_a_row = 5;

}  // namespace

void exit_recorder::turn(const deployment::reported_server_map& reported, const catalog::state& stored, instant now) {
  if (!reported.is_same_as(reported_)) {
    deployment::observation::for_each_difference(reported_, reported, [&](const auto* before, const auto* server) {
      if (server != nullptr) note(*server, /*was_reported=*/before != nullptr);
    });
    reported_ = reported;
    std::erase_if(servers_, [&](const auto& entry) {
      return entry.second.unrecorded == 0 && stored.find_server(entry.first) == nullptr;
    });
  }
  while (next_deadline() <= now) record(due_.extract(due_.begin()).value().second, now);
}

void exit_recorder::note(const deployment::reported_server& server, bool was_reported) {
  const auto& [id, ends] = std::tie(server.status.id, server.status.ends);
  if (ends.count == 0 && !servers_.contains(id)) return;
  auto& known = servers_[id];
  if (ends.count == 0) known.seen.count = 0;  // a node counts exits from zero again after it restarts
  if (ends.count == 0 || ends == known.seen) return;
  const auto before = std::exchange(known.seen, ends);
  if (!was_reported && ends.last_time_ms < started_ms_) return;
  known.node = server.node;
  known.unrecorded += ends.count > before.count ? ends.count - before.count : ends.count;
  due_.emplace(known.allowed_at, id);
}

void exit_recorder::record(const std::string& id, instant now) {
  auto& known = servers_.at(id);
  auto detail = fmt::format("on node '{}' with {}", known.node, known.seen.last_cause);
  if (known.unrecorded > 1) {
    detail += fmt::format("; the server has exited {} times since this was last logged", known.unrecorded);
  }
  audit_.add({.action = "server_ended", .subject = id, .detail = std::move(detail)});
  known.unrecorded = 0;
  known.allowed_at =
      std::max(known.allowed_at, now - (end_events_in_a_row - 1) * end_event_interval) + end_event_interval;
}

}  // namespace muster::grid::registry
