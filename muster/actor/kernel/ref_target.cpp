#include "muster/actor/kernel/ref_target.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/rejection.hpp"
#include "muster/base/invariant.hpp"

namespace muster::actor_kernel {

bool is_same_actor(const ref_target& a, const ref_target& b) {
  if (&a == &b) return true;
  return a.incarnation() == b.incarnation() && a.hash() == b.hash() &&
         compare_actors(a, b) == std::strong_ordering::equal;
}

std::strong_ordering compare_actors(const ref_target& a, const ref_target& b) {
  if (&a == &b) return std::strong_ordering::equal;
  // Skip the lookup of the nodes in the usual case that both actors belong to the same local actor system.
  if (a.is_remote() || b.is_remote() || &a.kernel() != &b.kernel()) {
    if (const auto node_order = a.node() <=> b.node(); node_order != 0) return node_order;
  }
  if (const auto path_order = a.path() <=> b.path(); path_order != 0) return path_order;
  return a.incarnation() <=> b.incarnation();
}

error with_delivery_status(error cause, delivery_status status) noexcept {
  cause.has_reached_no_handler = status == delivery_status::not_delivered;
  return cause;
}

std::string cause_of(tell_outcome outcome, const ref_target& to) {
  switch (outcome) {
    case tell_outcome::full:
      return fmt::format("the send queue of the node '{}' has reached cluster.in-flight-bytes-max or 200,000 messages",
                         to.kernel().node().name);
    case tell_outcome::too_large:
      return fmt::format("it exceeds cluster.frame-bytes-max of the node '{}'", to.kernel().node().name);
    case tell_outcome::unsendable:
      return "its type needs a message_name and serialisable members; a member such as a JSON value needs a "
             "muster::codec";
    case tell_outcome::incompatible: return old_member_refusal(to.node()).message;
    default: return {};
  }
}

error full_mailbox_error(const ref_target& to) {
  return {errc::limit_exceeded,
          fmt::format("the queue of messages for {} is full (limited by {}); try again later", to.address(),
                      to.stands_for_key() ? "mailbox.capacity, waiting_max or waiting_bytes_max" : "mailbox.capacity"),
          /*has_reached_no_handler=*/true};
}

namespace {

std::unexpected<error> refusal_of(tell_outcome outcome, const ref_target& to) {
  switch (outcome) {
    case tell_outcome::accepted: break;
    case tell_outcome::full:
      if (!to.is_remote()) return fail(full_mailbox_error(to));
      return fail(errc::limit_exceeded, "the queue of messages for {} is full: {}; try again later", to.address(),
                  cause_of(outcome, to));
    case tell_outcome::stopped: return fail(errc::unavailable, "{} has stopped", to.address());
    case tell_outcome::unsendable:
      return fail(errc::unsupported, "this message cannot be sent to {} on another node: {}", to.address(),
                  cause_of(outcome, to));
    case tell_outcome::too_large:
      return fail(
          errc::limit_exceeded,
          "the message for {} is too large to send; shorten it or raise cluster.frame-bytes-max of the node '{}'",
          to.address(), to.kernel().node().name);
    case tell_outcome::overloaded:
      return fail(errc::limit_exceeded, "{} is overloaded and rejected the request; try again later", to.address());
    case tell_outcome::incompatible: return fail(old_member_refusal(to.node()));
    case tell_outcome::unreachable:
      return fail(errc::unavailable, "the node of {} cannot be reached now", to.address());
  }
  MUSTER_INVARIANT(false, "the switch handles every refusal");
}

}  // namespace

result<void> to_result(tell_outcome outcome, const ref_target& to) {
  if (outcome == tell_outcome::accepted) return {};
  if (to.kernel().is_inherited()) return fail(to.kernel().stopped_error());
  return fail(with_delivery_status(refusal_of(outcome, to).error(), delivery_status::not_delivered));
}

}  // namespace muster::actor_kernel
