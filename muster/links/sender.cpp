#include "muster/links/sender.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/invariant.hpp"

namespace muster::links {

void sender::add(const message& item, const ordering& order) {
  ++held_count_;
  if (bulk_.holds_back(item, order)) {
    held_bytes_ += bulk_.add(item, order);
    return;
  }
  const std::size_t bytes_before = open_.size_bytes();
  open_.add(item);
  held_bytes_ += open_.size_bytes() - bytes_before;
  if (open_.is_full()) seal();
}

bool sender::is_new_name(std::string_view name) { return !names_.contains(name) && names_.emplace(name).second; }

void sender::seal() {
  const std::size_t count = open_.count();
  if (count != 0) packets_.push_back({.kind = body_kind::batch, .whole = {open_.take(), count}});
}

void sender::queue_piece(instant now) {
  seal();  // queue the partly filled batch first, so that a large message does not overtake earlier ones
  window_.reset_if_idle(now);
  auto [content, whole] = bulk_.take_piece(window_.piece_bytes());
  window_.handle_queued(content.size());
  const body_kind kind = whole.count != 0 ? body_kind::last_piece : body_kind::piece;
  packets_.push_back({kind, content, std::move(whole)});
}

// --- sending ---

bool sender::has_packet() const noexcept {
  const bool has_body = has_unsent() || open_.count() != 0 || (!bulk_.empty() && window_.is_open());
  return (has_body && may_send()) || owes_probe_ || owes_oldest_;
}

packet sender::empty_packet() const noexcept {
  return {.epoch = epoch_, .round = round_, .oldest = oldest_, .number = next_};
}

std::optional<packet> sender::poll_packet(instant now) {
  MUSTER_INVARIANT(oldest_ <= next_ && next_ <= never_sent_, "sending skips no packet and repeats no released one");
  MUSTER_INVARIANT(never_sent_ - oldest_ <= packets_.size(), "each sent packet is held until it is acknowledged");
  packet out = empty_packet();
  if (may_send()) {
    if (!bulk_.empty() && window_.is_open()) queue_piece(now);
    // Turn the partly filled batch into a packet only when no other packet waits, so that it collects as many messages
    // as possible.
    if (!has_unsent()) seal();
  }
  if (may_send() && has_unsent()) {
    held_packet& held = packets_[next_ - oldest_];
    held.sent_at = now;
    out.kind = held.kind;
    out.body = held.body();
    // Request an immediate acknowledgement for a piece from the bulk queue, because the congestion window needs the
    // round-trip time.
    out.wants_ack = held.kind != body_kind::batch;
    if (next_ == never_sent_) bytes_in_flight_ += out.body.size();
    never_sent_ = std::max(never_sent_, ++next_);
  } else if (owes_probe_ || owes_oldest_) {
    out.wants_ack = std::exchange(owes_probe_, false);
  } else {
    return std::nullopt;
  }
  owes_oldest_ = false;
  return out;
}

void sender::handle_not_sent(const packet& refused) noexcept {
  if (refused.epoch == epoch_) next_ = std::clamp(refused.number, oldest_, next_);
}

// --- acknowledgements ---

void sender::handle_ack(const acknowledgement& ack, instant now) {
  if (ack.epoch != epoch_ || ack.next > never_sent_) return;
  if (ack.is_forgotten) return give_up();
  if (owner_ == owner::guest && waits_since_) waits_since_ = now;
  auto refused = ack.refusals.begin();
  while (oldest_ < ack.next) {
    std::vector<refusal> refusals;
    for (; refused != ack.refusals.end() && refused->packet <= oldest_; ++refused) {
      if (refused->packet == oldest_) refusals.push_back(*refused);
    }
    release_oldest(std::move(refusals), now);
  }
  owes_oldest_ = owes_oldest_ || !ack.refusals.empty();
  // Retransmit the unacknowledged packets if the receiver reports a missing one. Ignore a report from before the last
  // retransmission (an earlier `round_`), which has already been acted on.
  if (ack.gap_in_round == round_) {
    ++round_;
    next_ = oldest_;
  }
}

void sender::release_oldest(std::vector<refusal> refusals, instant now) {
  MUSTER_INVARIANT(!packets_.empty(), "an acknowledgement releases only packets that are held");
  held_packet& held = packets_.front();
  MUSTER_INVARIANT(lost_count_ + held.whole.count <= held_count_, "a message is released only once");
  bytes_in_flight_ -= held.body().size();
  if (held.kind != body_kind::batch) window_.handle_acknowledged(held.piece.size(), now - held.sent_at, now);
  if (refusals.empty()) {
    held_bytes_ -= held.whole.size_bytes();
    held_count_ -= held.whole.count;
  } else {
    add_loss(std::move(held.whole), std::move(refusals));
  }
  packets_.pop_front();
  next_ = std::max(next_, ++oldest_);
  waits_since_.reset();
  has_probed_ = false;
}

// --- timeouts and lost connections ---

void sender::handle_connection_lost() noexcept {
  // Probe at the next tick only if no probe has been scheduled since a packet was last acknowledged. Otherwise each
  // probe to a closed port would fail and trigger the next one.
  suspects_loss_ = !has_probed_ && !is_idle();
}

bool sender::handle_tick(instant now) {
  if (held_count_ == lost_count_) return false;
  if (!waits_since_) {
    waits_since_ = now;
    probe_at_ = now + probe_interval;
  }
  if (now - *waits_since_ >= timeout_) {
    give_up();
    return true;
  }
  if (std::exchange(suspects_loss_, false) || now >= probe_at_) {
    owes_probe_ = has_probed_ = true;
    probe_at_ = now + probe_interval;
  }
  return false;
}

void sender::give_up() {
  seal();
  for (held_packet& held : std::exchange(packets_, {})) add_loss(std::move(held.whole), {});
  for (bulk_queue::batch& held : bulk_.take_all()) add_loss(std::move(held), {});
  MUSTER_INVARIANT(held_count_ == lost_count_, "giving up turns each held message into a loss");
  if (never_sent_ != 0) ++epoch_;
  oldest_ = next_ = never_sent_ = 0;
  bytes_in_flight_ = 0;
  window_ = {};
  names_.clear();
  waits_since_.reset();
  has_probed_ = suspects_loss_ = owes_probe_ = owes_oldest_ = false;
}

void sender::add_loss(bulk_queue::batch lost, std::vector<refusal> refusals) {
  if (lost.count == 0) return;
  lost.content.insert(lost.content.end(), lost.tail.begin(), lost.tail.end());
  lost_bytes_ += lost.content.size();
  lost_count_ += lost.count;
  losses_.push_back({std::move(lost.content), std::move(refusals)});
}

std::vector<loss> sender::take_losses() {
  held_bytes_ -= std::exchange(lost_bytes_, 0);
  held_count_ -= std::exchange(lost_count_, 0);
  return std::exchange(losses_, {});
}

}  // namespace muster::links
