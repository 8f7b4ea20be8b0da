#include "muster/cluster/wire/guest_signals.hpp"

#include <memory>

#include "muster/base/record_codec.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/membership/bounds.hpp"

namespace muster::cluster::guests {
namespace {

/// The first payload byte of an actor frame that belongs to the guest protocol.
constexpr std::uint8_t signal_version = 3;

struct notice_writer : record_writer<notice_writer> {
  using record_writer::put;
  void put(node_incarnation number) { put(number.value()); }
  void put(const listed_member& listed) {
    const member& state = listed.state;
    const auto put_all = [this](const auto&... fields) { (this->put(fields), ...); };
    put_all(state.node, state.address, state.meta, state.roles, state.is_reachable, state.has_broken_link,
            listed.is_hidden, listed.is_old);
  }
};

struct notice_reader : record_reader<notice_reader> {
  using record_reader::get;
  using record_reader::record_reader;
  void get(node_incarnation& number) { number = node_incarnation{in_.size()}; }
  void get(request::verb& wanted) { wanted = get_enum(in_, request::verb::list_keys); }
  void get(part& kind) { kind = get_enum(in_, part::removed); }
  void get(listed_member& listed) {
    member& state = listed.state;
    const auto get_all = [this](auto&... fields) { (this->get(fields), ...); };
    get_all(state.node, state.address, state.meta, state.roles, state.is_reachable, state.has_broken_link,
            listed.is_hidden, listed.is_old);
  }
  [[nodiscard]] bool failed() const noexcept { return in_.failed(); }
};

}  // namespace

shared_frame encode_signal(std::uint64_t cluster, const actor_node& sender, const signal& content) {
  constexpr std::size_t numbers_bytes_max = 32;
  byte_writer out;
  out.reserve(numbers_bytes_max + content.guest.size() + content.member.size() + content.body.size());
  out.u8(signal_version);
  out.u8(static_cast<std::uint8_t>(content.kind));
  out.size(content.visit);
  out.string(content.guest);
  out.size(content.guest_incarnation);
  out.string(content.member);
  out.raw(content.body);
  return std::make_shared<const bytes>(
      encode_frame({channel::actors, cluster, sender.name, sender.incarnation.value()}, std::move(out).take()));
}

std::optional<received_signal> decode_signal(byte_view frame) {
  const auto decoded = decode_frame(frame);
  if (!decoded || decoded->header.layer != channel::actors) return std::nullopt;
  byte_reader in{decoded->payload};
  if (in.u8() != signal_version) return std::nullopt;
  // A braced list is evaluated from left to right, so the fields are read in order.
  const signal content{get_enum(in, signal_kind::bye), in.size(), in.string(), in.size(), in.string(), in.rest()};
  if (in.failed() || !is_guest_name(content.guest) || content.guest.size() > membership::name_bytes_max) {
    return std::nullopt;
  }
  return received_signal{decoded->header, content};
}

bytes encode_notice(std::uint64_t visit, const notice_content& content) {
  notice_writer out;
  out.put(visit);
  out.put(content);
  return std::move(out).take();
}

std::optional<notice> decode_notice(byte_view input) {
  notice_reader in{input};
  notice out;
  in.get(out.visit);
  in.get(out.content);
  // Ignore any trailing bytes, because a later release may append fields.
  return in.failed() ? std::nullopt : std::optional{std::move(out)};
}

}  // namespace muster::cluster::guests
