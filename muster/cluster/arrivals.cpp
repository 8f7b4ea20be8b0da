#include "muster/cluster/arrivals.hpp"

#include <algorithm>
#include <exception>
#include <map>
#include <utility>
#include <variant>

#include "muster/actor/guarded.hpp"
#include "muster/actor/kernel_state.hpp"
#include "muster/actor/undecoded_message.hpp"

namespace muster::cluster {
namespace {

using actor_kernel::tell_outcome;

constexpr std::string_view decoder_actor_name = "cluster/decoder";
/// The codecs of the library's own messages are quick, and the node's actor runs them.
constexpr std::string_view library_prefix = "muster.";
constexpr std::size_t decodable_names_max = 65'536;

bool may_hold_reply_to(byte_view content) {
  const std::string_view text{reinterpret_cast<const char*>(content.data()), content.size()};
  return text.find(actor_kernel::ask_path_prefix) != std::string_view::npos;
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

class arrivals::message final : public actor_kernel::undecoded_message {
 public:
  message(std::shared_ptr<const arrivals> owner, inbound_codecs::decoder decode, delivery& incoming)
      : owner_{std::move(owner)},
        decode_{std::move(decode)},
        type_{type_named(incoming.message.name, decodable_names_max)},
        from_{incoming.from},
        to_{incoming.message.to},
        content_{std::move(incoming.message.content)} {}

  ~message() override {
    if (is_used_ || !may_hold_reply_to(content_)) return;
    // Without room the ask fails at its timeout.
    if (owner_->dead_bytes_->load(std::memory_order_relaxed) > owner_->state_->arrived_bytes_max) return;
    counted_bytes counted{owner_->dead_bytes_, content_.size()};
    auto release = [owner = owner_, decode = std::move(decode_), path = std::move(to_.path),
                    content = std::move(content_), counted = std::move(counted)] {
      const actor_kernel::decoding_scope scope{path};
      const actor_address no_actor{owner->kernel_->node(), "/", any_incarnation};
      (void)owner->run_codec([&] { return decode(owner->system_, no_actor, content); });
    };
    owner_->decoder_cell().signal(std::make_unique<function_signal<decltype(release)>>(std::move(release)));
  }

  [[nodiscard]] const actor_kernel::message_type& type() const noexcept override { return type_; }
  [[nodiscard]] byte_view content() const noexcept override { return content_; }
  void handle_passed_on() noexcept override { is_used_ = true; }

  void decode_for(const actor_kernel::endpoint& receiver) noexcept override {
    const actor_kernel::decoding_scope scope{to_.path};
    const auto failure = owner_->run_codec([&] { return decode_(owner_->system_, receiver.address(), content_); });
    is_used_ = failure != delivery_failure::unhandled;  // that is found before the content is read
    if (failure) (void)owner_->state_->tell(node_input::undelivered{from_, to_, std::string{type_.name}, *failure});
  }

 private:
  const std::shared_ptr<const arrivals> owner_;
  inbound_codecs::decoder decode_;
  const actor_kernel::message_type& type_;
  const actor_node from_;
  actor_key to_;
  bytes content_;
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
                       .with("cause", cause));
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

std::optional<delivery_failure> arrivals::deliver(const actor_node& self, delivery& incoming) const {
  return run_codec([&]() -> std::optional<delivery_failure> {
    const tell& told = incoming.message;
    const actor_incarnation incarnation{told.to.incarnation};
    auto decode = told.name.starts_with(library_prefix) ? inbound_codecs::decoder{} : codecs_->find(told.name);
    if (!decode) return codecs_->deliver(system_, {self, told.to.path, incarnation}, told.name, told.content);

    const auto receiver = kernel_->find(told.to.path, incarnation);
    std::unique_ptr<actor_kernel::undecoded_message> item =
        std::make_unique<message>(shared_from_this(), std::move(decode), incoming);
    switch (receiver ? receiver->offer_undecoded(item, decoder_cell()) : tell_outcome::stopped) {
      case tell_outcome::accepted: return std::nullopt;
      case tell_outcome::full: return delivery_failure::full;
      case tell_outcome::unsendable: return delivery_failure::unhandled;
      default: return delivery_failure::stopped;
    }
  });
}

}  // namespace muster::cluster
