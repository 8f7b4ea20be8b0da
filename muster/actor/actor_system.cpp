#include "muster/actor/actor_system.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/undecoded_message.hpp"

#include <utility>
#include <variant>

namespace muster {
namespace {

std::shared_ptr<actor_kernel::kernel_state> make_kernel(actor_system& owner, std::string name,
                                                        const actor_system_options& options) {
  if (auto checked = actor_kernel::check_name("the name of an actor system", name); !checked) {
    throw refused{std::move(checked).error()};
  }
  if (options.runs_on == nullptr) {
    throw refused{{errc::invalid_argument,
                   fmt::format("the actor system '{}' has no executor; set actor_system_options::runs_on", name)}};
  }
  if (options.batch_max == 0 || options.dead_letter_window <= duration{0} || options.shutdown_timeout < duration{0}) {
    throw refused{
        {errc::invalid_argument, fmt::format("the actor system '{}' has an invalid option: batch_max must be at least "
                                             "1, dead_letter_window above 0, and shutdown_timeout 0 or more",
                                             name)}};
  }
  actor_kernel::kernel_state::options kernel_options;
  kernel_options.node = options.node;
  if (kernel_options.node.name.empty()) kernel_options.node.name = name;
  kernel_options.name = std::move(name);
  kernel_options.owner = &owner;
  kernel_options.log = options.log;
  kernel_options.batch_max = options.batch_max;
  kernel_options.dead_letter_lines_max = options.dead_letter_lines_max;
  kernel_options.dead_letter_window = options.dead_letter_window;
  kernel_options.shutdown_timeout = options.shutdown_timeout;
  kernel_options.hooks = options.hooks;
  return std::make_shared<actor_kernel::kernel_state>(std::move(kernel_options), *options.runs_on);
}

}  // namespace

actor_system& actor_kernel::system_of(const cell& actor) {
  // Throw instead of returning a dangling reference: an actor that is still busy when the shutdown times out may
  // outlive its actor system.
  if (actor.kernel().has_stopped()) throw refused{actor.kernel().stopped_error()};
  return actor.kernel().owner();
}

actor_system::actor_system(std::string name, const actor_system_options& options)
    : executor_{options.runs_on}, kernel_{make_kernel(*this, std::move(name), options)} {}

actor_system::~actor_system() {
  if (kernel_->is_abandoned()) return;
  MUSTER_INVARIANT(kernel_->has_stopped() || kernel_->can_wait(),
                   "a running actor_system cannot be destroyed on a thread of its pool or in a step of its shutdown; "
                   "call begin_shutdown there, and destroy it on another thread");
  kernel_->discard_steps();
  // The result can be ignored: actors that did not stop in time have been logged.
  (void)kernel_->shutdown();
  kernel_->wait_for_log();
}

const std::string& actor_system::name() const noexcept { return kernel_->name(); }

instant actor_system::now() const { return kernel_->executor().now(); }

muster::dead_letters& actor_system::dead_letters() noexcept { return kernel_->dead_letter_sink(); }

void actor_system::write(const event& entry) { kernel_->write(entry); }

std::size_t actor_system::actor_count() const { return kernel_->actor_count(); }

any_ref actor_system::find(std::string_view path) const { return actor_kernel::refs::any(kernel_->find(path)); }

actor_node actor_system::node() const { return kernel_->node(); }

void actor_system::set_node(actor_node node) { kernel_->set_node(std::move(node)); }

void actor_system::set_route(std::shared_ptr<remote_route> route) { kernel_->set_route(std::move(route)); }

actor_kernel::spawn_location actor_system::here() const { return {.kernel = kernel_->share()}; }

void actor_system::begin_shutdown() { kernel_->begin_shutdown(); }

bool actor_system::has_stopped() const noexcept { return kernel_->has_stopped(); }

result<void> actor_system::shutdown(any_duration timeout) { return kernel_->shutdown(timeout); }

result<actor_kernel::ref_target_ptr> actor_system::find_on_this_node(const actor_address& address) const {
  if (auto* const receiver = actor_kernel::decoding_scope::receiver_at(address)) return receiver;
  if (address.node != kernel_->node()) {
    return fail(errc::invalid_argument, "cannot resolve {}: the address does not belong to this node ('{}')", address,
                kernel_->node().name);
  }
  return kernel_->find(address.path, address.incarnation);
}

std::unexpected<error> actor_system::wrong_type(const actor_address& address, const actor_kernel::message_type& type) {
  return fail(errc::incompatible, "{} does not accept messages of type '{}'", address, type.log_name);
}

result<any_ref> actor_system::resolve(const actor_address& address) const {
  auto target = find_on_this_node(address);
  if (!target) return fail(std::move(target).error());
  if (*target == nullptr) *target = new actor_kernel::typed_stopped_target<std::monostate>{kernel_, address};
  return actor_kernel::refs::any(*std::move(target));
}

}  // namespace muster
