#include "muster/grid/registry/replica/replica_trace.hpp"

#include <type_traits>
#include <utility>
#include <variant>

namespace muster::grid::registry {
namespace {

event trace_line(std::string_view action, message_direction direction, replication::peer_id peer) {
  return event{severity::info,
               direction == message_direction::sent ? "replica_message_sent" : "replica_message_received"}
      .with("what", action)
      .with("peer", peer);
}

}  // namespace

std::optional<event> trace_of(const replication::message& message, message_direction direction,
                              replication::peer_id peer, int level) {
  if (level < 2) return std::nullopt;
  return std::visit(
      [&]<typename Message>(const Message& content) -> std::optional<event> {
        if constexpr (std::is_same_v<Message, replication::open>) {
          return trace_line("asks for a session", direction, peer)
              .with("replica", content.from.name)
              .with("attempt", content.attempt);
        } else if constexpr (std::is_same_v<Message, replication::opened>) {
          return trace_line("gives a session", direction, peer)
              .with("replica", content.from.name)
              .with("attempt", content.attempt);
        } else if constexpr (std::is_same_v<Message, replication::refused>) {
          return trace_line("refuses a session", direction, peer)
              .with("replica", content.from.name)
              .with("attempt", content.attempt)
              .with("reason", to_string(content.reason));
        } else if constexpr (std::is_same_v<Message, replication::closed>) {
          return trace_line("ends the session", direction, peer).with("reason", to_string(content.reason));
        } else if constexpr (std::is_same_v<Message, replication::append>) {
          if (level < 3 || !content.entries.empty()) return std::nullopt;
          return trace_line("keeps the session alive", direction, peer).with("acknowledged", content.acknowledged);
        } else if constexpr (std::is_same_v<Message, replication::appended>) {
          if (level < 3) return std::nullopt;
          return trace_line("acknowledges", direction, peer).with("last", content.last);
        } else {
          return std::nullopt;
        }
      },
      message);
}

}  // namespace muster::grid::registry
