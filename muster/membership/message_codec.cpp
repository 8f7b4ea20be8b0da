#include "muster/membership/message_codec.hpp"

#include <bit>
#include <limits>
#include <type_traits>
#include <utility>

#include "muster/base/codec.hpp"

namespace muster::membership {

namespace {

/// The second byte of a message, which says what type of body it has. Never reuse a number.
enum class kind : std::uint8_t {
  ping = 1,
  ack = 2,
  ping_request = 3,
  nack = 4,
  gossip = 5,
  hello = 6,
  refused = 7,
  digest = 8,
  records = 9,
  removed_notice = 10,
};

// A claim's first byte: the member's `claim_state` (alive, suspect and so on), and whether the member's address and
// metadata follow.
constexpr std::uint8_t state_bits = 0x07;
constexpr std::uint8_t address_bit = 0x08;
constexpr std::uint8_t search_tag = 's';
constexpr std::size_t claim_bytes_min = 1 + 2 + 8 + 1;  // first byte, name, incarnation, counter or ttl

bool is_handshake(kind value) {
  return value == kind::hello || value == kind::refused || value == kind::removed_notice;
}

bool carries_updates(kind value) { return value <= kind::gossip; }

std::size_t varint_bytes(std::uint64_t value) noexcept {
  return value == 0 ? 1 : (static_cast<std::size_t>(std::bit_width(value)) + 6) / 7;
}

std::size_t blob_bytes(std::size_t length) noexcept { return varint_bytes(length) + length; }

// --- reading fields and checking their limits (`in.size()` reads a varint, and `out.size(n)` writes one) ---

std::string_view get_text(byte_reader& in, std::size_t bytes_max, bool may_be_empty = false) {
  const std::string_view text = in.string();
  if (text.size() > bytes_max || (text.empty() && !may_be_empty)) {
    in.set_failed();
    return {};
  }
  return text;
}

byte_view get_meta(byte_reader& in) {
  const byte_view content = in.blob();
  if (content.size() > meta_bytes_max) {
    in.set_failed();
    return {};
  }
  return content;
}

std::uint32_t get_varint32(byte_reader& in) {
  const std::uint64_t value = in.size();
  if (value > std::numeric_limits<std::uint32_t>::max()) {
    in.set_failed();
    return 0;
  }
  return static_cast<std::uint32_t>(value);
}

incarnation get_incarnation(byte_reader& in, bool may_be_zero = false) {
  const incarnation value{in.u64()};
  if (value.value() == 0 && !may_be_zero) in.set_failed();
  return value;
}

// --- claims and `sender_info`, which several kinds of message contain ---

void put(byte_writer& out, const claim& claim) {
  const bool has_address = !is_final(claim.state) && !claim.address.empty();
  out.u8(static_cast<std::uint8_t>(static_cast<std::uint8_t>(claim.state) | (has_address ? address_bit : 0U)));
  out.string(claim.name);
  out.u64(claim.incarnation.value());
  if (is_final(claim.state)) {
    out.size(claim.ttl_s);
    return;
  }
  out.size(claim.counter);
  if (claim.state == claim_state::suspect) out.u64(claim.accuser.value());
  if (has_address) {
    out.string(claim.address);
    out.blob(claim.meta);
  }
}

claim get_claim(byte_reader& in) {
  claim out;
  const std::uint8_t flags = in.u8();
  const auto state = static_cast<std::uint8_t>(flags & state_bits);
  const bool has_address = (flags & address_bit) != 0;
  if ((flags & ~(state_bits | address_bit)) != 0 || state > static_cast<std::uint8_t>(claim_state::removed)) {
    in.set_failed();
    return out;
  }
  out.state = static_cast<claim_state>(state);
  out.name = get_text(in, name_bytes_max);
  out.incarnation = get_incarnation(in);
  if (is_final(out.state)) {
    out.ttl_s = get_varint32(in);
    if (has_address) in.set_failed();
    return out;
  }
  out.counter = get_varint32(in);
  if (out.state == claim_state::suspect) out.accuser = get_incarnation(in, /*may_be_zero=*/true);
  if (has_address) {
    out.address = get_text(in, address_bytes_max);
    out.meta = get_meta(in);
  }
  return out;
}

void put(byte_writer& out, const std::vector<claim>& claims) {
  out.size(claims.size());
  for (const auto& claim : claims) {
    put(out, claim);
  }
}

std::vector<claim> get_claims(byte_reader& in) {
  const std::size_t count = in.count(claim_bytes_min);
  std::vector<claim> out;
  out.reserve(count);
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    out.push_back(get_claim(in));
  }
  return out;
}

void put(byte_writer& out, const sender_info& sender) {
  out.string(sender.cluster);
  out.u8(sender.versions.min);
  out.u8(sender.versions.max);
  out.string(sender.address);
  out.blob(sender.meta);
  out.size(sender.counter);
}

sender_info get_sender_info(byte_reader& in) {
  sender_info out;
  out.cluster = get_text(in, cluster_bytes_max);
  out.versions.min = in.u8();
  out.versions.max = in.u8();
  out.address = get_text(in, address_bytes_max);
  out.meta = get_meta(in);
  out.counter = get_varint32(in);
  return out;
}

// --- bodies: each writer next to its reader ---

kind kind_of(const ping&) { return kind::ping; }
void put(byte_writer& out, const ping& ping) { out.size(ping.sequence); }
ping get_ping(byte_reader& in) { return {.sequence = in.size()}; }

kind kind_of(const ack&) { return kind::ack; }
void put(byte_writer& out, const ack& ack) { out.size(ack.sequence); }
ack get_ack(byte_reader& in) { return {.sequence = in.size()}; }

kind kind_of(const ping_request&) { return kind::ping_request; }
void put(byte_writer& out, const ping_request& request) {
  out.size(request.sequence);
  out.string(request.name);
  out.u64(request.incarnation.value());
}
ping_request get_ping_request(byte_reader& in) {
  ping_request out;
  out.sequence = in.size();
  out.name = get_text(in, name_bytes_max);
  out.incarnation = get_incarnation(in);
  return out;
}

kind kind_of(const nack&) { return kind::nack; }
void put(byte_writer& out, const nack& nack) {
  out.size(nack.sequence);
  out.u8(nack.refused ? 1 : 0);
}
nack get_nack(byte_reader& in) {
  nack out;
  out.sequence = in.size();
  out.refused = get_bool(in);
  return out;
}

kind kind_of(const gossip&) { return kind::gossip; }
void put(byte_writer&, const gossip&) {}

kind kind_of(const hello&) { return kind::hello; }
void put(byte_writer& out, const hello& hello) {
  out.u8(static_cast<std::uint8_t>(hello.purpose));
  out.size(hello.sequence);
  put(out, hello.sender);
  out.u64(hello.root);
  if (!hello.search) return;
  out.u8(search_tag);
  out.u64(hello.search->lost_key);
  out.u64(hello.search->lost_name);
  out.size(hello.search->seeds.size());
  for (const std::uint64_t seed : hello.search->seeds) out.u64(seed);
}
hello get_hello(byte_reader& in) {
  hello out;
  out.purpose = get_enum(in, /*last=*/hello_purpose::compare);
  out.sequence = in.size();
  out.sender = get_sender_info(in);
  out.root = in.u64();
  if (in.at_end() || in.u8() != search_tag) return out;
  out.search = {.lost_key = in.u64(), .lost_name = in.u64()};
  out.search->seeds.resize(in.count(/*item_bytes_min=*/8));
  for (std::uint64_t& seed : out.search->seeds) seed = in.u64();
  return out;
}

kind kind_of(const refused&) { return kind::refused; }
void put(byte_writer& out, const refused& answer) {
  out.size(answer.sequence);
  out.u8(static_cast<std::uint8_t>(answer.reason));
  put(out, answer.sender);
}
refused get_refused(byte_reader& in) {
  refused out;
  out.sequence = in.size();
  out.reason = get_enum(in, /*last=*/refusal::full);
  out.sender = get_sender_info(in);
  return out;
}

kind kind_of(const digest&) { return kind::digest; }
void put(byte_writer& out, const digest& digest) {
  out.size(digest.sequence);
  put(out, digest.sender);
  out.size(digest.buckets.size());
  for (const std::uint64_t value : digest.buckets) {
    out.u64(value);
  }
}
digest get_digest(byte_reader& in) {
  digest out;
  out.sequence = in.size();
  out.sender = get_sender_info(in);
  const std::size_t count = in.count(/*item_bytes_min=*/8);
  if (count > buckets_max || (count != 0 && !std::has_single_bit(count))) {
    in.set_failed();
    return out;
  }
  out.buckets.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    out.buckets.push_back(in.u64());
  }
  return out;
}

kind kind_of(const records&) { return kind::records; }
void put(byte_writer& out, const records& part) {
  out.size(part.sequence);
  put(out, part.sender);
  out.u8(part.is_last ? 1 : 0);
  out.u8(part.bucket_count);
  if (part.bucket_count != 0) {
    // The two halves of a 128-bit mask, with a bit set for each bucket that the sender wants.
    out.u64(part.wanted_low);
    out.u64(part.wanted_high);
  }
  put(out, part.table);
}
records get_records(byte_reader& in) {
  records out;
  out.sequence = in.size();
  out.sender = get_sender_info(in);
  out.is_last = get_bool(in);
  out.bucket_count = in.u8();
  if (out.bucket_count != 0) {
    if (out.bucket_count > buckets_max || !std::has_single_bit(out.bucket_count)) in.set_failed();
    out.wanted_low = in.u64();
    out.wanted_high = in.u64();
  }
  out.table = get_claims(in);
  return out;
}

kind kind_of(const removed_notice&) { return kind::removed_notice; }
void put(byte_writer& out, const removed_notice& notice) {
  put(out, notice.sender);
  // The sender's side of a network partition: how many members it reaches, and the lowest address among them.
  out.size(notice.side_size);
  out.string(notice.side_lowest);
  out.u8(notice.is_answer ? 1 : 0);
  out.u64(notice.successor.value());
  if (notice.successor.value() != 0) {
    out.string(notice.successor_name);
    out.string(notice.successor_address);
  }
}
removed_notice get_removed_notice(byte_reader& in) {
  removed_notice out;
  out.sender = get_sender_info(in);
  out.side_size = in.size();
  out.side_lowest = get_text(in, address_bytes_max, /*may_be_empty=*/true);
  out.is_answer = get_bool(in);
  out.successor = get_incarnation(in, /*may_be_zero=*/true);
  if (out.successor.value() != 0) {
    out.successor_name = get_text(in, name_bytes_max);
    out.successor_address = get_text(in, address_bytes_max, /*may_be_empty=*/true);
  }
  return out;
}

result<body> get_body(byte_reader& in, kind message_kind) {
  switch (message_kind) {
    case kind::ping: return get_ping(in);
    case kind::ack: return get_ack(in);
    case kind::ping_request: return get_ping_request(in);
    case kind::nack: return get_nack(in);
    case kind::gossip: return gossip{};
    case kind::hello: return get_hello(in);
    case kind::refused: return get_refused(in);
    case kind::digest: return get_digest(in);
    case kind::records: return get_records(in);
    case kind::removed_notice: return get_removed_notice(in);
  }
  return fail(errc::incompatible,
              "a membership message is of the unknown kind {}; its sender may run a newer version of Muster",
              static_cast<unsigned>(message_kind));
}

}  // namespace

bytes encode(const message& message) {
  byte_writer out;
  std::visit(
      [&](const auto& content) {
        const kind message_kind = kind_of(content);
        out.u8(is_handshake(message_kind) ? handshake_version : supported_versions.min);
        out.u8(static_cast<std::uint8_t>(message_kind));
        out.string(message.from.name);
        out.u64(message.from.incarnation.value());
        out.u64(message.from.to.value());  // `from` is the whole header; `to` is the receiver's incarnation
        put(out, content);
        if (carries_updates(message_kind)) put(out, message.updates);
      },
      message.body);
  return std::move(out).take();
}

std::size_t encoded_bytes(const claim& claim) noexcept {
  std::size_t out = 1 + blob_bytes(claim.name.size()) + 8;
  if (is_final(claim.state)) return out + varint_bytes(claim.ttl_s);
  out += varint_bytes(claim.counter);
  if (claim.state == claim_state::suspect) out += 8;
  if (!claim.address.empty()) out += blob_bytes(claim.address.size()) + blob_bytes(claim.meta.size());
  return out;
}

result<message> decode(byte_view input) {
  if (input.size() > any_message_bytes_max) {
    return fail(errc::corrupt, "a membership message has {} bytes; up to {} are allowed", input.size(),
                any_message_bytes_max);
  }
  byte_reader in{input};
  const std::uint8_t version = in.u8();
  const auto message_kind = static_cast<kind>(in.u8());
  if (in.failed()) {
    return fail(errc::corrupt, "a membership message of {} bytes is too short to hold a header", input.size());
  }
  if (version != handshake_version && (version < supported_versions.min || version > supported_versions.max)) {
    return fail(errc::incompatible,
                "a membership message has version {}, but this node supports only protocol versions {} to {}", version,
                supported_versions.min, supported_versions.max);
  }
  if ((version == handshake_version) != is_handshake(message_kind)) {
    return fail(errc::incompatible, "a membership message of version {} has the unknown kind {}", version,
                static_cast<unsigned>(message_kind));
  }
  message out;
  out.from.name = get_text(in, name_bytes_max);
  out.from.incarnation = get_incarnation(in);
  out.from.to = get_incarnation(in, /*may_be_zero=*/true);
  auto content = get_body(in, message_kind);
  if (!content) return fail(std::move(content).error());
  out.body = *std::move(content);
  if (carries_updates(message_kind)) out.updates = get_claims(in);
  if (version == handshake_version && !in.failed()) {
    return out;  // ignore any remaining bytes: a newer build may have appended fields
  }
  if (auto finished = in.finish("a membership message"); !finished) return fail(std::move(finished).error());
  return out;
}

}  // namespace muster::membership
