#pragma once

#include "muster/actor/dead_letters.hpp"
#include "muster/actor/kernel/mailbox.hpp"
#include "muster/actor/kernel/ref_target.hpp"
#include "muster/actor/request_outcome.hpp"

/// Functions that notify the sender of a request that it will get no answer. They may run the sender's code, so do not
/// call them while holding a lock.
namespace muster::actor_kernel {

/// Returns a message's name as the user declared it, without the suffix "#c" or "#r" that marks an ask's request or
/// reply.
[[nodiscard]] std::string_view declared_part(std::string_view type_name) noexcept;

/// The error of an ask whose request for `to` has become a dead letter. `cause` is the receiving node's explanation.
[[nodiscard]] error error_of(dead_letter_reason reason, const ref_target& to, std::string_view type_name,
                             std::string_view cause = {});

/// The error for a cluster member whose release is too old for a link.
[[nodiscard]] error old_member_refusal(const actor_node& member);

/// Fails the request's ask, whether the asker is local or remote.
void fail_request(kernel_state& kernel, const request_record& request, const error& cause, delivery_status status);

/// Counts a message that this actor has rejected, and logs if the rejection begins an overload.
void record_refusal(cell& receiver, request_outcome reason);

/// Turns an undeliverable message for `to` into a dead letter. If the message is a request, its ask fails with an error
/// that is safe to retry.
void reject(kernel_state& kernel, ref_target& to, const envelope& item, dead_letter_reason reason);

}  // namespace muster::actor_kernel
