#include "muster/membership/participant.hpp"

#include <utility>

#include "muster/membership/protocol.hpp"

namespace muster::membership {

participant::participant(std::unique_ptr<protocol> impl) noexcept : protocol_{std::move(impl)} {}
participant::~participant() = default;

result<std::unique_ptr<participant>> participant::make(options options, prng& random, instant now) {
  if (auto ok = validate(options); !ok) return fail(std::move(ok).error());
  return std::unique_ptr<participant>{new participant{std::make_unique<protocol>(std::move(options), random, now)}};
}

void participant::handle_message(byte_view content, std::string_view authenticated_name, instant now) {
  protocol_->handle_message(content, authenticated_name, now);
}

void participant::handle_connection_lost(std::string_view address, instant now) {
  protocol_->handle_connection_lost(address, now);
}

void participant::handle_connection_refused(std::string_view address, instant now) {
  protocol_->handle_connection_refused(address, now);
}

void participant::set_may_form_cluster(bool is_allowed) noexcept { protocol_->set_may_form_cluster(is_allowed); }

void participant::handle_connection_accepted(std::string_view address, instant now) {
  protocol_->handle_connection_accepted(address, now);
}

void participant::handle_leave(instant now) { protocol_->handle_leave(now); }

void participant::handle_tick(instant now) { protocol_->handle_tick(now); }

bytes participant::introduction_to(const member& target) { return protocol_->introduction_to(target); }

ready participant::poll_ready(instant now) { return protocol_->poll_ready(now); }

instant participant::next_deadline() const { return protocol_->next_deadline(); }

instant participant::serves_until(instant now) const { return protocol_->serves_until(now); }

instant participant::supported_until(std::size_t count) const { return protocol_->supported_until(count); }

const member_ptr& participant::self() const noexcept { return protocol_->self(); }

std::shared_ptr<const member_list> participant::members() const { return protocol_->members(); }

member_ptr participant::find(std::string_view name) const {
  const auto index = protocol_->table().find_name(name);
  return index == member_table::none ? nullptr : protocol_->table().at(index).member;
}

member_ptr participant::find_at(std::string_view address) const {
  const auto index = protocol_->table().find_address(address);
  return index == member_table::none ? nullptr : protocol_->table().at(index).member;
}

std::optional<member_state> participant::state_of(std::string_view name, incarnation number) const {
  const auto index = protocol_->table().find(name, number);
  if (index == member_table::none) return std::nullopt;
  return protocol_->table().at(index).state == claim_state::unreachable ? member_state::unreachable : member_state::up;
}

bool participant::is_silenced(std::string_view name, incarnation number) const {
  const auto index = protocol_->table().find(name, number);
  return index != member_table::none && protocol_->is_silenced(index);
}

bool participant::is_removed(std::string_view name, incarnation number) const {
  return protocol_->departed_members().find(name, number) != nullptr;
}

membership::status participant::status() const { return protocol_->status(); }

}  // namespace muster::membership
