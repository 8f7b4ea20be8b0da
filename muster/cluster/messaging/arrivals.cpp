#include "muster/cluster/messaging/arrivals.hpp"

#include <algorithm>
#include <exception>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/rejection.hpp"
#include "muster/cluster/messaging/peer_link.hpp"

namespace muster::cluster {
namespace {

using actor_kernel::tell_outcome;

constexpr std::string_view decoder_actor_name = "cluster/decoder";
constexpr std::string_view library_prefix = "muster.";
constexpr std::size_t decodable_names_max = 65'536;

byte_view as_bytes(std::string_view text) noexcept {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

std::string_view as_text(byte_view content) noexcept {
  return {reinterpret_cast<const char*>(content.data()), content.size()};
}

template <typename Function>
class function_signal final : public actor_kernel::envelope {
 public:
  explicit function_signal(Function function) : function_{std::move(function)} {}
  void deliver(actor_kernel::cell&) override { function_(); }

 private:
  Function function_;
};

}  // namespace

const actor_kernel::message_type& type_named(std::string_view name, std::size_t count_max) {
  static constexpr actor_kernel::message_type general{"a message between nodes", {}};
  static auto& known = *new actor_kernel::guarded<std::map<std::string, actor_kernel::message_type, std::less<>>>;
  return *known.with([&](auto& types) -> const actor_kernel::message_type* {
    if (const auto found = types.find(name); found != types.end()) return &found->second;
    if (name.empty() || types.size() >= count_max) return &general;
    auto& [kept_name, type] = *types.try_emplace(std::string{name}).first;
    type = {kept_name, kept_name};
    return &type;
  });
}

struct arrivals::destination {
  std::shared_ptr<const arrivals> owner;
  inbound_codecs::decoder decode;
  const actor_kernel::message_type& type;
  actor_address address;
  std::shared_ptr<peer_link> link;
};

class arrivals::message final : public actor_kernel::undecoded_message {
 public:
  message(std::shared_ptr<const destination> to, const links::message& item, instant arrival)
      : to_{std::move(to)},
        buffer_{item.may_keep_buffer() ? item.buffer : nullptr},
        copy_{buffer_ ? std::string_view{} : as_text(item.content)},
        content_{buffer_ ? as_text(item.content) : copy_},
        has_credit_{item.has_credit} {
    queued_at = arrival;
    if (guests::quota* const limit = quota()) limit->charge(held_bytes());
  }

  ~message() override {
    if (guests::quota* const limit = quota()) limit->release(held_bytes());
    if (is_used_ || !content_.contains(actor_kernel::ask_path_prefix)) return;
    const arrivals& owner = *to_->owner;
    // If the queue of dead letters is full, drop this one. Its ask then fails at the timeout.
    if (owner.dead_bytes_->load(std::memory_order_relaxed) > owner.state_->inbox.bytes_max()) return;
    counted_bytes counted{owner.dead_bytes_, content_.size()};
    auto release = [to = to_, content = std::string{content_}, counted = std::move(counted)] {
      const actor_kernel::decoding_scope scope{to->address.path};
      const actor_address no_actor{to->owner->kernel_->node(), "/", any_incarnation};
      (void)to->owner->run_codec([&] { return to->decode(to->owner->system_, no_actor, as_bytes(content)); });
    };
    owner.decoder_cell().signal(std::make_unique<function_signal<decltype(release)>>(std::move(release)));
  }

  [[nodiscard]] const actor_kernel::message_type* type() const noexcept override { return &to_->type; }
  [[nodiscard]] bool has_credit() const noexcept override { return has_credit_; }
  [[nodiscard]] byte_view content() const noexcept override { return as_bytes(content_); }
  [[nodiscard]] const actor_node& sender() const noexcept override { return to_->link->settings().peer; }
  void report_undelivered() const override {
    to_->link->report_late_failure(header(), /*asks=*/{}, delivery_failure::stopped);
  }
  void handle_passed_on() noexcept override { is_used_ = true; }

  std::string decode_for(actor_kernel::ref_target& receiver) noexcept override {
    // A message that was sent to a path or a key lacks its receiver's exact address, so get that from `receiver`.
    const actor_address& address =
        receiver.incarnation() == to_->address.incarnation ? to_->address : address_of(receiver);
    const actor_kernel::decoding_scope scope{to_->address.path, &address, &receiver, queued_at,
                                             request ? request->time.deadline : instant_never};
    const auto failure = to_->owner->run_codec([&] { return to_->decode(to_->owner->system_, address, content()); });
    is_used_ = failure != delivery_failure::unhandled;  // an `unhandled` message was rejected unread, so it is unused
    if (!failure) return {};
    if (failure == delivery_failure::undecodable && scope.failure().empty()) {
      actor_kernel::decoding_scope::set_failure("its decoder has rejected the content");
    }
    report(receiver, *failure, scope.failure());
    return scope.failure();
  }

 private:
  void report(actor_kernel::ref_target& receiver, delivery_failure failure, const std::string& cause) const {
    actor_kernel::kernel_state& kernel = *to_->owner->kernel_;
    const dead_letter_reason reason = reason_of(failure);
    std::vector<std::uint64_t> asks;
    if (request && request->origin && *request->origin == sender()) {
      asks = {request->ask};
    } else if (request) {  // the request comes from a third node, so notify that node directly
      fail_request(kernel, *request, error_of(reason, receiver, to_->type.name, cause),
                   actor_kernel::delivery_status::not_delivered);
    }
    if (to_->link->report_late_failure(header(), std::move(asks), failure, cause)) return;
    kernel.dead_letter_sink().publish(actor_kernel::refs::any(&receiver), to_->type, reason, cause);
  }

  [[nodiscard]] std::size_t held_bytes() const noexcept { return buffer_ ? buffer_->capacity() : copy_.size(); }
  [[nodiscard]] guests::quota* quota() const noexcept { return to_->link->settings().quota.get(); }
  [[nodiscard]] links::message_header header() const noexcept {
    return {to_->address.path, to_->address.incarnation.value(), to_->type.name};
  }

  /// Returns the address of `receiver`, which is valid until this thread's next call. The object is reused to avoid
  /// allocating its strings.
  [[nodiscard]] const actor_address& address_of(const actor_kernel::ref_target& receiver) const {
    thread_local actor_address address;
    address.node = to_->address.node;
    address.path = receiver.path();
    address.incarnation = receiver.incarnation();
    return address;
  }

  const std::shared_ptr<const destination> to_;
  const std::shared_ptr<const bytes> buffer_;  // null if the content was copied
  const std::string copy_;                     // a `std::string`, so that short content needs no allocation
  const std::string_view content_;             // points into `buffer_` or `copy_`
  const bool has_credit_;
  bool is_used_{false};
};

result<std::shared_ptr<arrivals>> arrivals::make(actor_system& system, std::shared_ptr<node_state> state,
                                                 std::shared_ptr<const inbound_codecs> codecs) {
  any_ref decoder_actor = system.find(fmt::format("/system/{}", decoder_actor_name));
  if (!decoder_actor) {
    auto spawned =
        system.try_spawn_system<std::monostate>({.name = std::string{decoder_actor_name}}, [](std::monostate) {});
    if (!spawned) return fail(std::move(spawned).error());
    decoder_actor = *spawned;
  }
  if (codecs == nullptr) codecs = std::make_shared<inbound_codecs>();
  return std::shared_ptr<arrivals>{new arrivals{system, std::move(state), std::move(codecs), std::move(decoder_actor)}};
}

arrivals::arrivals(actor_system& system, std::shared_ptr<node_state> state,
                   std::shared_ptr<const inbound_codecs> codecs, any_ref decoder_actor)
    : system_{system},
      kernel_{system.kernel()},
      state_{std::move(state)},
      codecs_{std::move(codecs)},
      decoder_actor_{std::move(decoder_actor)},
      dead_bytes_{std::make_shared<std::atomic<std::size_t>>(0)} {}

actor_kernel::cell& arrivals::decoder_cell() const noexcept {
  return static_cast<actor_kernel::cell&>(*actor_kernel::refs::target(decoder_actor_));
}

template <typename Decode>
std::optional<delivery_failure> arrivals::run_codec(const Decode& decode) const noexcept {
  const auto report = [&](std::string_view cause) {
    kernel_->write(event{severity::error, "function_of_user_failed"}
                       .with("node", kernel_->node().name)
                       .with("doing", "reading a message")
                       .with("cause", cause)
                       .with("message",
                             "the program's codec threw an exception while decoding a message from another node; the "
                             "node keeps running, but the codec needs a fix"));
    actor_kernel::decoding_scope::set_failure(cause);
    return delivery_failure::undecodable;
  };
  try {
    return decode();
  } catch (const std::exception& exception) {
    return report(exception.what());
  } catch (...) {
    return report("an exception that is not a std::exception");
  }
}

std::shared_ptr<const arrivals::destination> arrivals::destination_of(actor_address to, std::string_view name,
                                                                      std::shared_ptr<peer_link> link) const {
  if (name.starts_with(library_prefix)) return nullptr;
  inbound_codecs::decoder decode;
  (void)run_codec([&]() -> std::optional<delivery_failure> {
    decode = codecs_->find(name);
    return std::nullopt;
  });
  if (!decode) return nullptr;
  return std::make_shared<const destination>(destination{
      shared_from_this(), std::move(decode), type_named(name, decodable_names_max), std::move(to), std::move(link)});
}

std::unique_ptr<actor_kernel::undecoded_message> arrivals::make_message(std::shared_ptr<const destination> to,
                                                                        const links::message& item, instant arrival) {
  return std::make_unique<message>(std::move(to), item, arrival);
}

std::optional<delivery_failure> arrivals::offer(actor_kernel::ref_target* receiver,
                                                std::unique_ptr<actor_kernel::undecoded_message>& item) const {
  switch (receiver != nullptr ? receiver->offer_undecoded(item, decoder_cell()) : tell_outcome::stopped) {
    case tell_outcome::accepted: return std::nullopt;
    case tell_outcome::full: return delivery_failure::full;
    case tell_outcome::unsendable: return delivery_failure::unhandled;
    default: return delivery_failure::stopped;
  }
}

std::optional<delivery_failure> arrivals::decode_here(const actor_address& to, std::string_view name,
                                                      byte_view content) const {
  return run_codec([&] { return codecs_->deliver(system_, to, name, content); });
}

void arrivals::stop(const actor_address& target, stop_when when) const {
  if (!target.path.starts_with("/user/")) return;  // another node must not stop system actors
  if (const auto found = system_.resolve(target)) system_.stop(*found, when);
}

}  // namespace muster::cluster
