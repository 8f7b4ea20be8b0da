#pragma once

#include <optional>
#include <string_view>

#include "muster/actor/actor_address.hpp"
#include "muster/actor/remote_ref.hpp"
#include "muster/base/codec.hpp"
#include "muster/cluster/wire/inbound_codecs.hpp"

/// How a node learns which actor lives at a path of another node. See "Paths" in docs/internals/protocols/cluster.md.
namespace muster::cluster {

/// The path of `node_actor`, the actor that speaks the cluster's protocols on each node.
inline constexpr std::string_view node_path = "/system/cluster/node";
inline constexpr std::string_view node_actor_name = "cluster/node";

/// Asks which actor lives at a path. The question is addressed to that path with `any_incarnation`, but the receiving
/// node answers it instead of the actor.
struct path_question {
  static constexpr std::string_view message_name = "muster.path.question";
  actor_address address;  ///< the address of the asking actor
};

struct path_answer {
  static constexpr std::string_view message_name = "muster.path.answer";
  static constexpr bool skips_dead_letter = true;
  actor_address address;  ///< the incarnation is `no_actor` if no actor lives at the path, or if the node is leaving
};
inline constexpr actor_incarnation no_actor{0};

/// To learn when a `path_answer` becomes stale, watch the address in it, with this prefix before the path:
/// "?/user/worker". The watcher is notified, as if the actor had stopped, once the node would answer differently.
inline constexpr std::string_view answer_prefix = "?";

template <typename Message>
struct path_codec {
  static std::string_view name(const Message&) { return Message::message_name; }
  static void write(const Message& message, byte_writer& writer) { write_address(writer, message.address); }
  static std::optional<Message> read(const actor_system&, byte_reader& reader) { return Message{read_address(reader)}; }
};

/// Returns a ref for sending a `path_question` to another node, or for watching whether the answer becomes stale.
[[nodiscard]] inline actor_ref<path_question> path_ref(std::shared_ptr<actor_kernel::kernel_state> kernel,
                                                       const actor_address& address) {
  using question_target = actor_kernel::typed_remote_target<path_question, path_codec<path_question>>;
  return actor_kernel::refs::typed<path_question>(new question_target{std::move(kernel), address},
                                                  &question_target::accept<path_question>);
}

}  // namespace muster::cluster
