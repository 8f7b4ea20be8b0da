#pragma once

namespace muster {

/// Tells a singleton or an entity that it is about to stop, because it is idle, is being handed off, or its node shuts
/// down. An actor gets it only if this is one of its message types:
///
///     struct cart : muster::actor_of<add_item, muster::stop_notice> {
///       muster::awaitable<void> receive(context& self, muster::stop_notice) { co_await self.ask(store_, save{...}); }
///
/// The next instance starts, on any node, only when this handler has finished or `placement_options::handover_timeout`
/// has passed. It gets the messages that arrive meanwhile. See docs/reference/actor-guarantees.md.
struct stop_notice {};

}  // namespace muster
