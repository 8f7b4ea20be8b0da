#include "muster/cluster/messaging/link_arrivals.hpp"

#include <array>
#include <utility>
#include <vector>

#include <boost/container/static_vector.hpp>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/cluster/forwarder.hpp"
#include "muster/cluster/messaging/peer_link.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/link_notices.hpp"
#include "muster/cluster/wire/path_messages.hpp"
#include "muster/cluster/wire/request_header.hpp"
#include "muster/cluster/wire/shape_notice.hpp"
#include "muster/links/credit_window.hpp"
#include "muster/links/receiver.hpp"

namespace muster::cluster {
namespace {

/// A sender's request for more flow control credit (a *mark*), queued behind that sender's messages. When it leaves the
/// mailbox, for any reason, the sender gets the credit.
class mark_signal final : public actor_kernel::envelope {
 public:
  mark_signal(std::shared_ptr<peer_link> link, std::string_view path, links::progress mark)
      : link_{std::move(link)}, path_{path}, mark_{mark} {}
  ~mark_signal() override {
    if (mark_.capacity == 0 && link_->leads_to_guest()) mark_.capacity = links::credit_window::count_max;
    link_->send_notice({.path = path_, .name = link_notice::credit}, links::encode(mark_));
  }

  void deliver(actor_kernel::cell& to) override { mark_.capacity = to.admission().capacity(); }
  [[nodiscard]] bool waits_with_messages() const noexcept override { return true; }

 private:
  const std::shared_ptr<peer_link> link_;
  const std::string path_;
  links::progress mark_;
};

bool is_for_node(std::string_view name) {
  // The notice that a request stays unanswered takes the same route as the report of its rejection, through the node's
  // actor. That keeps them in order, so the asker learns the reason for the rejection first.
  return name == link_notice::control || name == link_notice::undelivered || name == path_question::message_name ||
         name == actor_kernel::unanswered_name || name == link_notice::guest;
}

/// True for the messages that a guest may not send. A guest may neither stop actors nor take part in their placement.
bool is_only_for_members(std::string_view name) {
  return name == link_notice::stop || name.starts_with("muster.placement.");
}

class batch_delivery {
 public:
  batch_delivery(const arrivals& incoming, const std::shared_ptr<peer_link>& link) : incoming_{incoming}, link_{link} {}

  peer_link::delivered deliver(byte_view batch, const std::shared_ptr<const bytes>& buffer) {
    peer_link::delivered out;
    // Most batches use only one slot, so a slot gets its element of `headers` when it is first used.
    boost::container::static_vector<resolved_header, links::slot_count> headers;
    std::array<resolved_header*, links::slot_count> slots{};
    links::batch_reader reader{batch};
    std::uint64_t position = 0;
    for (; auto entry = reader.next(); ++position) {
      entry->item.buffer = buffer;
      if (slots[entry->slot] == nullptr) slots[entry->slot] = &headers.emplace_back();
      resolved_header& header = *slots[entry->slot];
      if (entry->is_new_header) header = resolve(entry->item.to);
      const auto failure = header.to ? offer(header, entry->item) : deliver_without_turn(entry->item);
      if (failure) links::add_refusal(out.refusals, position, static_cast<std::uint8_t>(*failure));
      out.count += header.to || !entry->item.to.name.starts_with(link_notice::prefix) ? 1U : 0U;
      if (header.to && !header.is_answer) (is_of_request(entry->item.record) ? out.has_request : out.has_tell) = true;
    }
    if (reader.failed()) links::add_refusal(out.refusals, position, links::unreadable, links::batch_messages_max);
    return out;
  }

 private:
  struct resolved_header {
    std::shared_ptr<const arrivals::destination> to;  ///< null unless the message is decoded in its receiver's turn
    actor_kernel::ref_target_ptr receiver;
    bool is_incompatible{false};
    bool is_answer{false};
  };

  [[nodiscard]] actor_address address_of(const links::message_header& to) const {
    return {link_->settings().self, std::string{to.path}, actor_incarnation{to.incarnation}};
  }
  [[nodiscard]] actor_kernel::ref_target_ptr find(const links::message_header& to) const {
    return incoming_.kernel().find(to.path, actor_incarnation{to.incarnation});
  }
  [[nodiscard]] resolved_header resolve(const links::message_header& to) const {
    auto destination = incoming_.destination_of(address_of(to), to.name, link_);
    return destination ? resolved_header{std::move(destination), find(to), link_->is_incompatible(to.name),
                                         to.path.starts_with(actor_kernel::ask_path_prefix)}
                       : resolved_header{};
  }

  std::optional<delivery_failure> offer(const resolved_header& header, const links::message& item) {
    if (header.is_incompatible) return refuse_incompatible(header, item);
    if (arrival_ == instant_never) arrival_ = link_->settings().clock.now();
    auto message = arrivals::make_message(header.to, item, arrival_);
    if (!item.record.empty()) {
      const peer_link::setup& ends = link_->settings();
      auto [request, trace] = decode_record(item.record, /*sender=*/{link_, &ends.peer}, ends.self, arrival_);
      message->request = std::move(request);
      message->trace = std::move(trace);
    }
    const auto failure =
        is_too_late(item) ? delivery_failure::stopped : incoming_.offer(header.receiver.get(), message);
    if (!failure) return std::nullopt;
    // If the peer has forwarded this request for a third node, it will forward the rejection too. So mark the request
    // as passed on. Otherwise dropping its `reply_to` would fail the ask before the reason for the rejection arrives.
    if (message->request && message->request->origin.get() != &link_->settings().peer) message->handle_passed_on();
    refused_.push_back(std::move(message));
    return failure;
  }

  /// True if `item` is a request for a user actor, and must be rejected because this node is about to stop.
  [[nodiscard]] bool is_too_late(const links::message& item) const {
    return incoming_.kernel().is_draining() && item.to.path.starts_with("/user/") && is_of_request(item.record);
  }

  [[nodiscard]] delivery_failure refuse_incompatible(const resolved_header& header, const links::message& item) const {
    if (header.receiver) {
      header.receiver->try_fail_ask(
          {errc::incompatible, fmt::format("the answer's type '{}' has different fields on the node '{}'; give one "
                                           "version of the type a new message_name",
                                           item.to.name, link_->settings().peer.name)});
    }
    return delivery_failure::undecodable;
  }

  void learn_shape(byte_view content) const {
    const auto [name, shape] = decode_shape_notice(content);
    if (!link_->handle_shape(name, shape)) return;
    incoming_.kernel().write(event{severity::warning, "message_type_differs"}
                                 .with("node", link_->settings().self.name)
                                 .with("from", link_->settings().peer.name)
                                 .with("type", name)
                                 .with("what", "its members differ, so it is refused; give one version a new name")
                                 .with("message",
                                       "messages of this type are rejected, because the sender defines it differently; "
                                       "give one version of the type a new message_name"));
  }

  [[nodiscard]] std::optional<delivery_failure> deliver_without_turn(const links::message& item) const {
    const std::string_view name = item.to.name;
    if (link_->leads_to_guest() && is_only_for_members(name)) return delivery_failure::unhandled;
    if (name == link_notice::mark || name == link_notice::credit) {
      const auto progress = links::decode_progress(item.content);
      if (!progress) return delivery_failure::undecodable;
      name == link_notice::mark ? queue_mark(item.to, *progress) : take_credit(item.to, *progress);
    } else if (name == link_notice::shape) {
      learn_shape(item.content);
    } else if (name == link_notice::stop) {
      if (item.content.size() != 1) return delivery_failure::undecodable;
      incoming_.stop(address_of(item.to), item.content.front() == 0 ? stop_when::drained : stop_when::now);
    } else if (is_for_node(name)) {
      const node_state& state = incoming_.state();
      const std::size_t size = sizeof(node_input::link_message) + item.to.path.size() + item.content.size();
      (void)state.inbox.tell(node_input::link_message{link_,
                                                      {{std::string{item.to.path}, item.to.incarnation},
                                                       std::string{name},
                                                       {item.content.begin(), item.content.end()}},
                                                      state.inbox.reserve(size)});
    } else {
      return incoming_.decode_here(address_of(item.to), name, item.content);
    }
    return std::nullopt;
  }

  void take_credit(const links::message_header& from, const links::progress& credit) const {
    link_->handle_credit(from.path, credit);
    const auto local = incoming_.kernel().find(from.path, any_incarnation);
    if (auto* const proxy = dynamic_cast<forwarder*>(local.get())) proxy->handle_credit();
  }

  void queue_mark(const links::message_header& to, const links::progress& mark) const {
    const auto receiver = find(to);
    const auto owner = receiver ? receiver->mailbox_owner() : nullptr;
    if (auto* const proxy = link_->leads_to_guest() && !owner ? dynamic_cast<forwarder*>(receiver.get()) : nullptr) {
      return proxy->queue_mark(std::make_unique<mark_signal>(link_, to.path, mark));
    }
    // Messages for a singleton or an entity may be buffered outside a mailbox. While that buffer is full, ignore the
    // sender's request for flow control credit. The sender will repeat the request.
    if (receiver && !owner && !receiver->has_room()) return;
    auto signal = std::make_unique<mark_signal>(link_, to.path, mark);
    if (owner) static_cast<actor_kernel::cell&>(*owner).signal(std::move(signal));
  }

  const arrivals& incoming_;
  const std::shared_ptr<peer_link>& link_;
  instant arrival_{instant_never};
  /// Keeps the rejected messages alive until the link has recorded their rejection. Destroying a message earlier would
  /// release its `reply_to` too soon.
  std::vector<std::unique_ptr<actor_kernel::undecoded_message>> refused_;
};

}  // namespace

bool receive_packet(const arrivals& incoming, byte_view frame, std::string_view authenticated_name) {
  const auto decoded = decode_frame(frame);
  if (!decoded || decoded->header.layer != channel::actors) return false;
  if (!allows_name(authenticated_name, decoded->header.name)) return false;
  const auto link = incoming.state().link_to(std::string{decoded->header.name});
  const auto content = link ? link->packet_in(frame) : std::nullopt;
  if (!content) return false;
  const auto packet = links::decode_packet(*content);
  if (!packet) return false;
  // If the node's actor is overloaded, drop the packet without acknowledging it. The sender then pauses, and resends
  // it.
  if (!incoming.state().inbox.has_room()) return true;
  batch_delivery delivery{incoming, link};
  link->handle_packet(*packet,
                      [&delivery](byte_view batch, const auto& buffer) { return delivery.deliver(batch, buffer); });
  return true;
}

}  // namespace muster::cluster
