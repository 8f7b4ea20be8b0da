#include "muster/grid/replication/protocol/message_codec.hpp"

#include <algorithm>
#include <limits>
#include <string>
#include <type_traits>
#include <utility>

#include "muster/base/codec.hpp"
#include "muster/base/invariant.hpp"

namespace muster::grid::replication {

namespace {

// A message's kind byte is the index of its type in the variant `message`, so add new types only at the variant's end.
constexpr std::uint8_t last_handshake_kind = 3;
static_assert(std::is_same_v<std::variant_alternative_t<last_handshake_kind, message>, refused>);

/// Limits the memory that a malicious message can take. No real replica set is this large.
constexpr std::size_t replica_set_size_max = 2'048;

// The flags of an `append`.
constexpr unsigned active_bit = 0x01;
constexpr unsigned lacks_arbiter_bit = 0x02;

// --- parts of messages ---
// `out.size(n)` writes any number as a varint, and `in.size()` reads one.
// The second argument of `get_enum` is the enum's last value. A higher value in the input makes the reader fail.

void put(byte_writer& out, const replica_info& replica) {
  out.string(replica.name);
  out.blob(replica.report);
}

replica_info get_replica_info(byte_reader& in) {
  replica_info out;
  out.name = std::string{in.string()};
  const byte_view report = in.blob();
  out.report.assign(report.begin(), report.end());
  return out;
}

void put(byte_writer& out, const replica_set& replica_set) {
  out.size(replica_set.version);
  out.u8(replica_set.master_first ? 1 : 0);
  out.size(replica_set.replicas.size());
  for (const auto& replica : replica_set.replicas) {
    put(out, replica);
  }
}

replica_set get_replica_set(byte_reader& in) {
  replica_set out;
  out.version = in.size();
  out.master_first = get_bool(in);
  const std::size_t count = in.count(/*item_bytes_min=*/2);
  if (count > replica_set_size_max) in.set_failed();
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    out.replicas.push_back(get_replica_info(in));
  }
  return out;
}

void put(byte_writer& out, const self_description& replica) {
  out.u8(replica.versions.min);
  out.u8(replica.versions.max);
  out.string(replica.name);
  out.id(replica.incarnation);
  out.u8(static_cast<std::uint8_t>(replica.role));
  out.u8(static_cast<std::uint8_t>(replica.phase));
  lineage::encode(out, replica.history);
  out.blob(replica.report);
}

self_description get_self_description(byte_reader& in) {
  self_description out;
  out.versions.min = in.u8();
  out.versions.max = in.u8();
  out.name = std::string{in.string()};
  out.incarnation = in.id();
  out.role = get_enum(in, role::slave);
  out.phase = get_enum(in, phase::read_only);
  out.history = lineage::decode_history(in);
  const byte_view report = in.blob();
  out.report.assign(report.begin(), report.end());
  return out;
}

/// Writes consecutive changes without their serials. `previous` is the serial before the first change.
void put(byte_writer& out, const std::vector<log_entry>& entries, serial previous) {
  out.size(entries.size());
  for (const auto& entry : entries) {
    MUSTER_INVARIANT(entry.number == lineage::next(previous),
                     "the changes of a message follow each other without a gap");
    previous = entry.number;
    out.blob(entry.change.view());
  }
}

std::vector<log_entry> get_entries(byte_reader& in, serial previous) {
  const std::size_t count = in.count();
  if (count > message_entries_max || previous.value() > std::numeric_limits<std::uint64_t>::max() - count) {
    in.set_failed();
  }
  std::vector<log_entry> out;
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    previous = lineage::next(previous);
    out.push_back({previous, shared_bytes{in.blob()}});
  }
  return out;
}

// --- messages: `put` and `get` of each kind ---

void put(byte_writer& out, const describe& content) {
  out.size(content.round);
  put(out, content.from);
}

void get(byte_reader& in, describe& out) {
  out.round = in.size();
  out.from = get_self_description(in);
}

void put(byte_writer& out, const description& content) {
  out.size(content.round);
  put(out, content.from);
}

void get(byte_reader& in, description& out) {
  out.round = in.size();
  out.from = get_self_description(in);
}

void put(byte_writer& out, const open& content) {
  out.u64(content.attempt);
  out.u8(static_cast<std::uint8_t>(content.purpose));
  out.u8(content.wants_snapshot ? 1 : 0);
  put(out, content.from);
}

void get(byte_reader& in, open& out) {
  out.attempt = in.u64();
  out.purpose = get_enum(in, open_purpose::copy);
  out.wants_snapshot = get_bool(in);
  out.from = get_self_description(in);
}

void put(byte_writer& out, const refused& content) {
  out.u64(content.attempt);
  out.u8(static_cast<std::uint8_t>(content.reason));
  out.string(content.message);
  put(out, content.from);
}

void get(byte_reader& in, refused& out) {
  out.attempt = in.u64();
  out.reason = get_enum(in, refusal::cannot_apply);
  out.message = std::string{in.string()};
  out.from = get_self_description(in);
}

void put(byte_writer& out, const opened& content) {
  out.u64(content.attempt);
  out.u64(content.session.value());
  out.u8(content.version);
  out.u8(static_cast<std::uint8_t>(content.plan));
  put(out, content.from);
  put(out, content.replicas);
}

void get(byte_reader& in, opened& out) {
  out.attempt = in.u64();
  out.session = session_id{in.u64()};
  out.version = in.u8();
  out.plan = get_enum(in, catch_up_plan::snapshot);
  out.from = get_self_description(in);
  out.replicas = get_replica_set(in);
}

void put(byte_writer& out, const append& content) {
  out.u64(content.session.value());
  lineage::encode(out, content.master_term);
  out.size(content.previous.value());
  out.size(content.acknowledged.value());
  out.u8(
      static_cast<std::uint8_t>((content.active ? active_bit : 0U) | (content.lacks_arbiter ? lacks_arbiter_bit : 0U)));
  out.size(content.replica_set_version);
  out.u8(content.replicas ? 1 : 0);
  if (content.replicas) put(out, *content.replicas);
  put(out, content.entries, content.previous);
}

void get(byte_reader& in, append& out) {
  out.session = session_id{in.u64()};
  out.master_term = lineage::decode_term(in);
  out.previous = serial{in.size()};
  out.acknowledged = serial{in.size()};
  const unsigned flags = in.u8();
  if (flags > (active_bit | lacks_arbiter_bit)) in.set_failed();
  out.active = (flags & active_bit) != 0;
  out.lacks_arbiter = (flags & lacks_arbiter_bit) != 0;
  out.replica_set_version = in.size();
  if (get_bool(in)) out.replicas = get_replica_set(in);
  out.entries = get_entries(in, out.previous);
}

void put(byte_writer& out, const appended& content) {
  out.u64(content.session.value());
  out.size(content.last.value());
  out.size(content.replica_set_version);
  out.u8(content.report ? 1 : 0);
  if (content.report) out.blob(*content.report);
}

void get(byte_reader& in, appended& out) {
  out.session = session_id{in.u64()};
  out.last = serial{in.size()};
  out.replica_set_version = in.size();
  if (get_bool(in)) {
    const byte_view report = in.blob();
    out.report.emplace(report.begin(), report.end());
  }
}

void put(byte_writer& out, const snapshot_chunk& content) {
  out.u64(content.session.value());
  out.size(content.index);
  out.u8(content.is_last ? 1 : 0);
  lineage::encode(out, content.history);
  out.blob(content.content.view());
  put(out, content.recent, content.history.acknowledged);
}

void get(byte_reader& in, snapshot_chunk& out) {
  out.session = session_id{in.u64()};
  out.index = in.size();
  out.is_last = get_bool(in);
  out.history = lineage::decode_history(in);
  out.content = shared_bytes{in.blob()};
  out.recent = get_entries(in, out.history.acknowledged);
}

void put(byte_writer& out, const snapshot_received& content) {
  out.u64(content.session.value());
  out.size(content.next_index);
}

void get(byte_reader& in, snapshot_received& out) {
  out.session = session_id{in.u64()};
  out.next_index = in.size();
}

void put(byte_writer& out, const closed& content) {
  out.u64(content.session.value());
  out.u8(static_cast<std::uint8_t>(content.reason));
  out.string(content.message);
}

void get(byte_reader& in, closed& out) {
  out.session = session_id{in.u64()};
  out.reason = get_enum(in, refusal::handed_over);
  out.message = std::string{in.string()};
}

void put(byte_writer& out, const rejoin& content) {
  out.id(content.id);
  out.u8(static_cast<std::uint8_t>(content.reached));
  out.string(content.text);
  put(out, content.from);
}

void get(byte_reader& in, rejoin& out) {
  out.id = in.id();
  out.reached = get_enum(in, rejoin::step::failed);
  out.text = std::string{in.string()};
  out.from = get_self_description(in);
}

// A handshake message ends with optional fields, which older releases ignore. In order, they are the sender's disk id,
// the names of its known replicas (only in a `describe`), and its `evidence`.

template <typename Message>
concept handshake_message =
    requires(Message content) { content.from; } && !std::is_same_v<Message, opened> && !std::is_same_v<Message, rejoin>;

void put(byte_writer& out, const evidence& shown) {
  out.u8(shown.has_active_slaves ? 1 : 0);
  for (const auto& number : {shown.digest, shown.last_change}) {
    out.u8(number ? 1 : 0);
    if (number) out.u64(*number);
  }
}

evidence get_evidence(byte_reader& in) {
  evidence out{.has_active_slaves = get_bool(in)};
  for (auto* number : {&out.digest, &out.last_change}) {
    if (get_bool(in)) *number = in.u64();
  }
  return in.failed() ? evidence{} : out;
}

template <typename Message>
void put_optional_fields(byte_writer& out, const Message& content) {
  if constexpr (handshake_message<Message>) {
    const bool has_evidence = content.from.evidence != evidence{};
    bool has_later_fields = has_evidence;
    if constexpr (std::is_same_v<Message, describe>) has_later_fields |= !content.remembered.empty();
    if (has_later_fields || !content.from.disk.is_none()) out.id(content.from.disk);
    if constexpr (std::is_same_v<Message, describe>) {
      if (has_later_fields) out.size(content.remembered.size());
      for (const auto& name : content.remembered) out.string(name);
    }
    if (has_evidence) put(out, content.from.evidence);
  }
}

template <typename Message>
void get_optional_fields(byte_reader rest, Message& out) {
  if constexpr (handshake_message<Message>) {
    if (const uuid disk = rest.id(); !rest.failed()) out.from.disk = disk;
    if constexpr (std::is_same_v<Message, describe>) {
      for (auto left = std::min(rest.count(), replica_set_size_max); left != 0 && !rest.failed(); --left) {
        out.remembered.emplace_back(rest.string());
      }
      if (rest.failed()) out.remembered.clear();
    }
    out.from.evidence = get_evidence(rest);
  }
}

}  // namespace

bytes encode(const message& content, std::uint8_t session_version) {
  const auto kind = static_cast<std::uint8_t>(content.index());
  const bool is_handshake = kind <= last_handshake_kind;
  MUSTER_INVARIANT(is_handshake || session_version != handshake_version,
                   "session messages need the negotiated version");
  byte_writer out;
  out.u8(is_handshake ? handshake_version : session_version);
  out.u8(kind);
  std::visit(
      [&](const auto& fields) {
        put(out, fields);
        put_optional_fields(out, fields);
      },
      content);
  return std::move(out).take();
}

result<message> decode(byte_view input) {
  byte_reader in{input};
  const std::uint8_t version = in.u8();
  const std::uint8_t kind = in.u8();
  if (in.failed()) return fail(errc::corrupt, "a replication message of {} bytes is too short", input.size());
  const bool is_handshake = version == handshake_version;
  if (!is_handshake && (version < supported_versions.min || version > supported_versions.max)) {
    return fail(errc::incompatible,
                "a replication message has version {}; this program supports {} to {}, so upgrade the older replica",
                version, supported_versions.min, supported_versions.max);
  }
  if (is_handshake != (kind <= last_handshake_kind)) {
    return fail(errc::incompatible,
                "a replication message of kind {} in version {} is not supported by this version of Muster", kind,
                version);
  }
  message out;
  if (!get_alternative(in, kind, out, [](byte_reader& from, auto& fields) {
        get(from, fields);
        get_optional_fields(from, fields);
      })) {
    return fail(errc::incompatible,
                "a replication message of kind {} in version {} is not supported by this version of Muster", kind,
                version);
  }
  // A later version of the program may add fields at the end of a handshake message.
  if (in.failed() || !(is_handshake || in.at_end())) {
    return fail(errc::corrupt, "a replication message of kind {} and {} bytes is malformed", kind, input.size());
  }
  return out;
}

}  // namespace muster::grid::replication
