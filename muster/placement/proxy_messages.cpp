#include "muster/placement/proxy_messages.hpp"

#include <string>

#include "muster/placement/status.hpp"

namespace muster {
namespace {

void write_node(const actor_node& node, message::writer& into) {
  into.string(node.name);
  into.u64(node.incarnation.value());
}

actor_node read_node(message::reader& from) { return {std::string{from.string()}, node_incarnation{from.u64()}}; }

void write_nodes(const std::set<actor_node>& nodes, message::writer& into) {
  const message::writer::block list{into};
  for (const actor_node& node : nodes) write_node(node, into);
}

std::set<actor_node> read_nodes(message::reader& from) {
  const message::reader::block list{from};
  std::set<actor_node> nodes;
  while (!from.at_end() && !from.failed()) nodes.insert(read_node(from));
  return nodes;
}

}  // namespace

void codec<placement::proxy_request>::write(const placement::proxy_request& value, message::writer& into) {
  write_node(value.from, into);
  into.boolean(value.detaches);
}

placement::proxy_request codec<placement::proxy_request>::read(message::reader& from) {
  return {read_node(from), from.boolean()};
}

void codec<placement::proxy_status>::write(const placement::proxy_status& value, message::writer& into) {
  write_node(value.from, into);
  into.boolean(value.is_detached);
  write_nodes(value.hosts, into);
  write_nodes(value.reachable, into);
  write_nodes(value.dead, into);
  placement::write_slots(value.lossy, into);
  if (!value.outage.empty()) into.string(value.outage);
}

placement::proxy_status codec<placement::proxy_status>::read(message::reader& from) {
  return {read_node(from),
          from.boolean(),
          read_nodes(from),
          read_nodes(from),
          read_nodes(from),
          placement::read_slots(from),
          std::string{from.at_end() ? "" : from.string()}};
}

}  // namespace muster
