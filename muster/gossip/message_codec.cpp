#include "muster/gossip/message_codec.hpp"

#include <limits>
#include <utility>

#include "muster/base/codec.hpp"
#include "muster/base/invariant.hpp"

namespace muster::gossip {

namespace {

// --- the fields of messages ---

// `out.size(n)` writes, and `in.size()` reads, any unsigned integer as LEB128.

/// Each operation starts with flags that say whether it is a removal, and which fields equal the previous operation's.
constexpr std::uint8_t flag_removes = 1U << 0U;
constexpr std::uint8_t flag_same_path = 1U << 1U;
constexpr std::uint8_t flag_same_incarnation = 1U << 2U;
constexpr std::uint8_t flag_same_type = 1U << 3U;
constexpr std::uint8_t flags_all = 0x0fU;

// Minimum encoded sizes. `in.count` uses them to reject a list length that the remaining input cannot hold.
constexpr std::size_t operation_bytes_min = 2;
constexpr std::size_t origin_bytes_min = 2;

shared_text get_text(byte_reader& in) {
  const std::string_view text = in.string();
  if (text.size() > wire_text_bytes_max) {
    in.set_failed();
    return {};
  }
  return shared_text{text};
}

void put(byte_writer& out, const origin_id& origin) {
  out.string(origin.node.view());
  out.size(origin.incarnation.value());
}

origin_id get_origin(byte_reader& in) {
  shared_text node = get_text(in);
  return {node_id{std::move(node)}, incarnation{in.size()}};
}

void put(byte_writer& out, const summary& summary) {
  out.size(summary.version.value());
  out.size(summary.count);
  out.u64(summary.checksum);
}

summary get_summary(byte_reader& in) {
  summary out;
  out.version = version{in.size()};
  out.count = in.size();
  out.checksum = in.u64();
  return out;
}

/// Writes a sequence of registrations, omitting each field that equals that of the previous registration.
class registration_writer {
 public:
  explicit registration_writer(byte_writer& out) noexcept : out_{out} {}

  void put(const registration& registration, bool removes) {
    const entry& current = registration.entry;
    const bool same_path = current.path == previous_.path;
    const bool same_incarnation = current.incarnation == previous_.incarnation;
    const bool same_type = current.type == previous_.type;
    out_.u8(static_cast<std::uint8_t>((removes ? flag_removes : 0U) | (same_path ? flag_same_path : 0U) |
                                      (same_incarnation ? flag_same_incarnation : 0U) |
                                      (same_type ? flag_same_type : 0U)));
    out_.string(registration.key.view());
    if (!same_path) out_.string(current.path.view());
    if (!same_incarnation) out_.size(current.incarnation);
    if (!same_type) out_.string(current.type.view());
    previous_ = current;
  }

 private:
  byte_writer& out_;
  entry previous_;
};

class registration_reader {
 public:
  explicit registration_reader(byte_reader& in) noexcept : in_{in} {}

  operation get() {
    const std::uint8_t flags = in_.u8();
    if ((flags & ~flags_all) != 0) in_.set_failed();
    operation out;
    out.removes = (flags & flag_removes) != 0;
    out.registration.key = get_text(in_);
    if ((flags & flag_same_path) == 0) previous_.path = get_text(in_);
    if ((flags & flag_same_incarnation) == 0) previous_.incarnation = in_.size();
    if ((flags & flag_same_type) == 0) previous_.type = get_text(in_);
    out.registration.entry = previous_;
    return out;
  }

 private:
  byte_reader& in_;
  entry previous_;
};

void put(byte_writer& out, const origin_update& part) {
  put(out, part.origin);
  out.u8(part.is_snapshot ? 1 : 0);
  // Write the final version of a snapshot, or the starting version (`base`) of a list of operations. Each operation
  // raises the version by one, so the reader can compute the list's final version.
  out.size(part.is_snapshot ? part.after.version.value() : part.base.value());
  out.size(part.after.count);
  out.u64(part.after.checksum);
  out.size(part.remaining);
  out.size(part.operations.size());
  registration_writer writer{out};
  for (const operation& operation : part.operations) {
    writer.put(operation.registration, operation.removes);
  }
}

origin_update get_origin_update(byte_reader& in) {
  origin_update out;
  out.origin = get_origin(in);
  out.is_snapshot = get_bool(in);
  const std::uint64_t encoded_version = in.size();
  out.after.count = in.size();
  out.after.checksum = in.u64();
  out.remaining = in.size();
  const std::size_t count = in.count(operation_bytes_min);
  if (!out.is_snapshot) {
    out.base = version{encoded_version};
    if (encoded_version > std::numeric_limits<std::uint64_t>::max() - count) in.set_failed();
  }
  out.after.version = version{out.is_snapshot ? encoded_version : encoded_version + count};
  registration_reader reader{in};
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    out.operations.push_back(reader.get());
    if (out.is_snapshot && out.operations.back().removes) in.set_failed();
  }
  return out;
}

// --- messages: each writer next to its reader ---

void put(byte_writer& out, const update& update) {
  out.u8(update.hops);
  out.size(update.parts.size());
  for (const origin_update& part : update.parts) {
    put(out, part);
  }
}

void get(byte_reader& in, update& out) {
  out.hops = in.u8();
  const std::size_t count = in.count(origin_bytes_min + 13);  // 13: the checksum, and five fields of a byte or more
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    out.parts.push_back(get_origin_update(in));
  }
}

void put(byte_writer& out, const root& message) { out.u64(message.hash); }

void get(byte_reader& in, root& out) { out.hash = in.u64(); }

void put(byte_writer& out, const buckets& message) {
  for (const std::uint64_t hash : message.hashes) {
    out.u64(hash);
  }
}

void get(byte_reader& in, buckets& out) {
  for (std::uint64_t& hash : out.hashes) {
    hash = in.u64();
  }
}

void put(byte_writer& out, const digest& digest) {
  out.u64(digest.first.value());
  out.u64(digest.last.value());
  out.size(digest.lines.size());
  for (const digest_line& line : digest.lines) {
    put(out, line.origin);
    // A removed incarnation (`is_forgotten`) is written as version 0. This is unambiguous, because a digest has no line
    // for a node whose version really is 0.
    out.size(line.is_forgotten ? 0 : line.version.value());
  }
}

void get(byte_reader& in, digest& out) {
  out.first = node_hash{in.u64()};
  out.last = node_hash{in.u64()};
  const std::size_t count = in.count(origin_bytes_min + 1);
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    digest_line line;
    line.origin = get_origin(in);
    line.version = version{in.size()};
    line.is_forgotten = line.version == version{0};
    out.lines.push_back(std::move(line));
  }
}

void put(byte_writer& out, const greeting& message) {
  put(out, message.own);
  out.u8(message.wants_reply ? 1 : 0);
}

void get(byte_reader& in, greeting& out) {
  out.own = get_summary(in);
  out.wants_reply = get_bool(in);
}

void put(byte_writer& out, const want& message) {
  out.size(message.lines.size());
  for (const want_line& line : message.lines) {
    put(out, line.origin);
    out.size(line.known_version.value());
  }
}

void get(byte_reader& in, want& out) {
  const std::size_t count = in.count(origin_bytes_min + 1);
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    want_line line;
    line.origin = get_origin(in);
    line.known_version = version{in.size()};
    out.lines.push_back(std::move(line));
  }
}

void put(byte_writer& out, const chunk& chunk) {
  put(out, chunk.origin);
  put(out, chunk.summary);
  out.size(chunk.index);
  out.size(chunk.count);
  out.size(chunk.content.size());
  registration_writer writer{out};
  for (const registration& registration : chunk.content) {
    writer.put(registration, /*removes=*/false);
  }
}

void get(byte_reader& in, chunk& out) {
  out.origin = get_origin(in);
  out.summary = get_summary(in);
  const std::uint64_t index = in.size();
  const std::uint64_t total = in.size();
  if (index >= total || total > wire_chunks_max) {
    in.set_failed();
    return;
  }
  out.index = static_cast<std::uint32_t>(index);
  out.count = static_cast<std::uint32_t>(total);
  const std::size_t count = in.count(operation_bytes_min);
  registration_reader reader{in};
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    operation operation = reader.get();
    if (operation.removes) in.set_failed();
    out.content.push_back(std::move(operation.registration));
  }
}

void put(byte_writer& out, const want_chunks& message) {
  put(out, message.origin);
  out.size(message.version.value());
  out.size(message.indexes.size());
  for (const std::uint32_t index : message.indexes) {
    out.size(index);
  }
}

void get(byte_reader& in, want_chunks& out) {
  out.origin = get_origin(in);
  out.version = version{in.size()};
  const std::size_t count = in.count();
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    const std::uint64_t index = in.size();
    if (index >= wire_chunks_max) in.set_failed();
    out.indexes.push_back(static_cast<std::uint32_t>(index));
  }
}

void put(byte_writer& out, const forgotten& message) { put(out, message.origin); }

void get(byte_reader& in, forgotten& out) { out.origin = get_origin(in); }

}  // namespace

bytes encode(const message& content) {
  constexpr std::size_t usual_bytes_max = 256;
  byte_writer out;
  out.reserve(usual_bytes_max);
  out.u8(wire_version);
  out.u8(static_cast<std::uint8_t>(content.index()));
  std::visit([&](const auto& item) { put(out, item); }, content);
  return std::move(out).take();
}

result<message> decode(byte_view input) {
  byte_reader in{input};
  const std::uint8_t sender_version = in.u8();
  const std::uint8_t kind = in.u8();
  if (in.failed()) return fail(errc::corrupt, "a gossip message of {} bytes is too short", input.size());
  if (sender_version != wire_version) {
    return fail(errc::incompatible,
                "a gossip message has protocol version {}, but this node supports only version {}; run compatible "
                "versions of Muster on all nodes",
                sender_version, wire_version);
  }
  message out;
  if (!get_alternative(in, kind, out, [](byte_reader& reader, auto& alternative) { get(reader, alternative); })) {
    return fail(errc::incompatible,
                "a gossip message has the unknown kind {}; its sender may run a newer version of Muster", kind);
  }
  if (in.failed() || !in.at_end()) {
    return fail(errc::corrupt, "a gossip message of kind {} and {} bytes is malformed", kind, input.size());
  }
  return out;
}

std::size_t encoded_bytes_max(const registration& registration) noexcept {
  // One byte of flags, three sizes of at most three bytes each, and an incarnation of at most ten bytes.
  return registration.key.size() + registration.entry.path.size() + registration.entry.type.size() + 1 + 9 + 10;
}

std::size_t encoded_bytes_max(const origin_id& origin) noexcept { return origin.node.value().size() + 3 + 10; }

}  // namespace muster::gossip
