#include "muster/cluster/messaging/lost_messages.hpp"

#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/rejection.hpp"
#include "muster/cluster/messaging/arrivals.hpp"
#include "muster/cluster/wire/link_notices.hpp"
#include "muster/cluster/wire/path_messages.hpp"

namespace muster::cluster {
namespace {

constexpr std::size_t lost_names_max = 1024;

/// Represents a remote actor in a dead letter. It accepts no messages.
class dead_letter_target final : public actor_kernel::remote_target {
 public:
  dead_letter_target(std::shared_ptr<actor_kernel::kernel_state> kernel, const actor_address& address)
      : remote_target{std::move(kernel), address} {}
  [[nodiscard]] actor_kernel::erased_acceptor find_acceptor(const actor_kernel::message_type&) const noexcept override {
    return nullptr;
  }
};

/// True for control messages whose loss needs no report, because the node resends them or their sender times out.
bool is_sent_by_node(std::string_view name) {
  return name == actor_kernel::unanswered_name || name == path_question::message_name ||
         name == path_answer::message_name || name.starts_with(link_notice::prefix) ||
         name.starts_with("muster.proxy.");
}

}  // namespace

void report_lost(actor_system& system, const lost_message& message) {
  if (is_sent_by_node(message.name)) return;
  // A shutdown that abandons a link with the program's messages has dropped work.
  if (message.reason == dead_letter_reason::may_have_arrived && !message.name.starts_with("muster.")) {
    system.kernel()->handle_cut_off();
  }
  const actor_kernel::ref_target_ptr to{new dead_letter_target{system.kernel(), message.to}};
  system.dead_letters().publish(actor_kernel::refs::any(to), type_named(message.name, lost_names_max), message.reason,
                                message.cause);
  if (message.reason == dead_letter_reason::unsendable && !message.cause.empty()) {
    // If the oversized message was an answer, fail its ask from here. The asking node has dropped the answer unread, so
    // it does not know which ask to fail.
    to->try_fail_ask({errc::limit_exceeded, fmt::format("the answer was rejected: {}", message.cause)});
  }
  using actor_kernel::delivery_status;
  const auto status = message.reason == dead_letter_reason::may_have_arrived ? delivery_status::unknown
                                                                             : delivery_status::not_delivered;
  if (!message.request && message.asks.empty()) return;
  const error cause = actor_kernel::error_of(message.reason, *to, message.name, message.cause);
  if (message.request) return fail_request(*system.kernel(), *message.request, cause, status);
  for (const std::uint64_t number : message.asks) {
    if (const auto ask = system.kernel()->asks().find(number)) ask->handle_undelivered(message.to, cause, status);
  }
}

}  // namespace muster::cluster
