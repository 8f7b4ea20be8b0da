#include "muster/actor/remote.hpp"

#include "muster/actor/kernel_state.hpp"
#include "muster/actor/undecoded_message.hpp"

namespace muster::actor_kernel {

remote_target::remote_target(std::shared_ptr<kernel_state> kernel, const actor_address& target_address)
    : endpoint{target_address.path, target_address.incarnation, std::hash<actor_address>{}(target_address)},
      kernel_{std::move(kernel)},
      node_{target_address.node} {}

namespace {

thread_local std::string_view decoding_path;

bool is_path_of_key(std::string_view path) noexcept {
  return path.starts_with("/system/singleton/") || path.starts_with("/system/entities/");
}

tell_outcome outcome_of(errc code) noexcept {
  switch (code) {
    case errc::limit_exceeded: return tell_outcome::full;
    case errc::invalid_argument: return tell_outcome::too_large;
    default: return tell_outcome::unreachable;
  }
}

}  // namespace

decoding_scope::decoding_scope(std::string_view path) noexcept { decoding_path = path; }

decoding_scope::~decoding_scope() { decoding_path = {}; }

bool remote_target::stands_for_key() const noexcept {
  return incarnation() == any_incarnation && is_path_of_key(path());
}

bool remote_target::has_room() const {
  const auto route = kernel_->route();
  return !route || route->has_room(node_);
}

void remote_target::handle_ref_received() {
  if (!path().starts_with(ask_path_prefix)) return;
  owes_answer_.store(true, std::memory_order_relaxed);
  if (is_path_of_key(decoding_path)) asked_path_ = decoding_path;
}

remote_target::~remote_target() {
  if (!owes_answer_.load(std::memory_order_relaxed)) return;
  class notice final : public outbound_message {  // NOLINT(cppcoreguidelines-virtual-class-destructor): is final
   public:
    explicit notice(std::string_view asked_path) noexcept : asked_path_{asked_path} {}
    [[nodiscard]] std::string_view name() const override { return unanswered_name; }
    void write(byte_writer& out) const override {
      if (!asked_path_.empty()) out.string(asked_path_);
    }

   private:
    const std::string_view asked_path_;
  };
  // A `reply_to` was dropped unanswered, so notify the asker. If the notice is lost, the ask fails at its timeout.
  if (const auto route = kernel_->route()) (void)route->tell({node_, path(), incarnation()}, notice{asked_path_});
}

tell_outcome remote_target::send(const outbound_message& message, const message_type& type, on_refusal refusal_mode) {
  owes_answer_.store(false, std::memory_order_relaxed);
  const auto route = kernel_->route();
  tell_outcome outcome = tell_outcome::unreachable;
  if (route) {
    const auto sent = route->tell(address(), message);
    if (sent) return tell_outcome::accepted;
    outcome = outcome_of(sent.error().code);
  }
  if (refusal_mode == on_refusal::dead_letter) {
    kernel_->dead_letter_sink().publish(refs::any(this), type, reason_of(outcome));
  }
  return outcome;
}

tell_outcome remote_target::refuse(const message_type& type, on_refusal refusal_mode) {
  if (refusal_mode == on_refusal::dead_letter) {
    kernel_->dead_letter_sink().publish(refs::any(this), type, dead_letter_reason::unsendable);
  }
  return tell_outcome::unsendable;
}

void remote_target::add_watcher(const endpoint_ptr& watcher) {
  const death_watch watch{this, watcher};
  if (const auto route = kernel_->route()) {
    route->watch(watch);
  } else {
    // Without a route, for example after this node has left the cluster, every remote actor counts as stopped.
    watch.notify_terminated();
  }
}

void remote_target::remove_watcher(const endpoint_ptr& watcher) {
  if (const auto route = kernel_->route()) route->unwatch({this, watcher});
}

void remote_target::handle_stop(stop_when stop_mode) {
  if (const auto route = kernel_->route()) route->stop(address(), stop_mode);
}

}  // namespace muster::actor_kernel
