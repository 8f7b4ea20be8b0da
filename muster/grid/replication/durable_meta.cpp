#include "muster/grid/replication/durable_meta.hpp"

#include <cstdint>
#include <string>

#include "muster/base/codec.hpp"

namespace muster::replication {

namespace {

// Version 2 adds `previous_terms` and `abandoned` at the end. If neither is set, `encode` writes version 1.
constexpr std::uint8_t meta_version = 2;

enum class role_byte : std::uint8_t { none = 0, master = 1, slave = 2 };

role_byte to_byte(const std::optional<role>& value) {
  if (!value) return role_byte::none;
  return *value == role::master ? role_byte::master : role_byte::slave;
}

}  // namespace

bytes encode(const durable_meta& meta) {
  byte_writer out;
  const bool needs_version_2 = meta.previous_terms || meta.abandoned;
  out.u8(needs_version_2 ? meta_version : 1);
  encode(out, meta.history);
  out.u8(static_cast<std::uint8_t>(to_byte(meta.last_role)));
  out.size(meta.known_replicas.size());
  for (const auto& replica : meta.known_replicas) {
    out.string(replica.name);
    out.blob(replica.endpoints);
  }
  if (needs_version_2) {
    encode(out, meta.previous_terms.value_or(lineage{}));
    const auto abandoned = meta.abandoned.value_or(abandoned_history{});
    out.size(abandoned.term);
    out.size(abandoned.last.value());
  }
  return std::move(out).take();
}

result<durable_meta> decode_meta(byte_view input) {
  byte_reader in{input};
  const std::uint8_t version = in.u8();
  if (!in.failed() && (version == 0 || version > meta_version)) {
    return fail(errc::incompatible,
                "the database's metadata has format {}, but this program reads only up to {}: a later version of "
                "muster wrote it, so use that version",
                version, meta_version);
  }
  durable_meta out;
  out.history = decode_history(in);
  switch (static_cast<role_byte>(in.u8())) {
    case role_byte::none: break;
    case role_byte::master: out.last_role = role::master; break;
    case role_byte::slave: out.last_role = role::slave; break;
    default: in.set_failed();
  }
  const std::size_t count = in.count(/*item_bytes_min=*/2);
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    replica_info replica;
    replica.name = std::string{in.string()};
    const byte_view endpoints = in.blob();
    replica.endpoints.assign(endpoints.begin(), endpoints.end());
    out.known_replicas.push_back(std::move(replica));
  }
  if (version > 1) {
    if (auto before = decode_lineage(in); !before.empty()) out.previous_terms = std::move(before);
    const abandoned_history abandoned{.term = in.size(), .last = serial{in.size()}};
    if (abandoned.term != 0) out.abandoned = abandoned;
  }
  if (auto finished = in.finish("the database's metadata"); !finished) return fail(finished.error());
  return out;
}

result<bytes> mark_restored(byte_view meta) {
  auto decoded = decode_meta(meta);
  if (!decoded) return fail(decoded.error());
  decoded->last_role.reset();
  return encode(*decoded);
}

}  // namespace muster::replication
