#include "muster/message/remote_actor.hpp"
#include "muster/cluster/node_names.hpp"

#include <algorithm>

namespace muster::message {
namespace {

// The limits of an actor address on the wire (docs/internals/protocols/messages.md).
constexpr std::size_t node_name_bytes_max = 255;
constexpr std::size_t path_bytes_max = 4096;

/// The local stand-in for a remote actor whose message type is unknown. The stand-in accepts no messages.
class untyped_actor final : public actor_kernel::remote_target {
 public:
  untyped_actor(const std::shared_ptr<actor_kernel::kernel_state>& system, const actor_address& target_address)
      : remote_target{system, target_address} {}
  [[nodiscard]] actor_kernel::erased_acceptor find_acceptor(const actor_kernel::message_type&) const noexcept override {
    return nullptr;
  }
};

thread_local std::vector<actor_kernel::ref_target_ptr>* unsent_refs = nullptr;

}  // namespace

unsent_refs_scope::unsent_refs_scope(std::vector<actor_kernel::ref_target_ptr>& refs) noexcept
    : outer_{std::exchange(unsent_refs, &refs)} {}

unsent_refs_scope::~unsent_refs_scope() { unsent_refs = outer_; }

void write_ref(writer& into, const any_ref& ref) {
  if (!ref) return into.string({});
  // If `ref` is the `reply_to` of an ask, record that the node which receives the ref may answer the ask.
  const auto& target = actor_kernel::refs::target(ref);
  unsent_refs != nullptr ? unsent_refs->push_back(target) : target->handle_ref_sent();
  const actor_address address = ref.address();
  into.string(address.path);
  into.u64(address.incarnation.value());
  into.string(address.node.name);
  into.u64(address.node.incarnation.value());
}

actor_address read_address(reader& from) {
  actor_address out;
  out.path = from.string();
  if (out.path.empty()) return {};
  out.incarnation = actor_incarnation{from.u64()};
  out.node.name = from.string();
  out.node.incarnation = node_incarnation{from.u64()};
  if (!from.failed() && (out.path.front() != '/' || out.path.size() > path_bytes_max ||
                         !cluster::check_node_name("a node", out.node.name, node_name_bytes_max))) {
    from.set_failed("an actor ref has an invalid address");
  }
  return from.failed() ? actor_address{} : out;
}

const actor_system* system_of(reader& from) noexcept {
  if (from.system() == nullptr) from.set_failed("an actor ref cannot be read without an actor system");
  return from.system();
}

any_ref read_any_ref(reader& from) {
  const actor_address address = read_address(from);
  if (address.path.empty()) return {};
  const actor_system* const system = system_of(from);
  if (system == nullptr) return {};
  if (address.node != system->node()) {
    return actor_kernel::refs::any(actor_kernel::ref_target_ptr{new untyped_actor{system->kernel(), address}});
  }
  const auto resolved = system->resolve(address);
  if (!resolved) from.set_failed(resolved.error().message);
  return resolved ? *resolved : any_ref{};
}

}  // namespace muster::message
