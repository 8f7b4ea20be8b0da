#include "muster/grid/replication/journal/diverged_tail.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include <fmt/format.h>

#include "muster/base/codec.hpp"

namespace muster::grid::replication {

namespace {

constexpr std::string_view magic = "muster diverged tail\n";
constexpr std::uint8_t format_version = 1;
constexpr std::size_t checksum_bytes = 8;

/// FNV-1a with 64 bits (Fowler, Noll, Vo). It detects corrupt and edited files, but does not protect against attackers.
std::uint64_t checksum(byte_view content) {
  std::uint64_t hash = 0xcbf29ce484222325U;
  for (const std::uint8_t byte : content) {
    hash = (hash ^ byte) * 0x100000001b3U;
  }
  return hash;
}

}  // namespace

bool may_be_acknowledged(const diverged_tail& tail) noexcept {
  // Assume that any dropped change may have been acknowledged, because the stored `acknowledged` lags behind the
  // replies to callers. Trust that value only if the arbiter listed the new master as in sync, which guarantees that it
  // has every acknowledged change.
  return !tail.entries.empty() && (tail.master_term.origin() != lineage::term_origin::failover ||
                                   tail.entries.front().number <= tail.old_history.acknowledged);
}

bytes encode(const diverged_tail& tail) {
  byte_writer out;
  for (const char c : magic) {
    out.u8(static_cast<std::uint8_t>(c));
  }
  out.u8(format_version);
  out.string(tail.replica);
  lineage::encode(out, tail.old_history);
  lineage::encode(out, tail.master_term);
  out.size(tail.entries.size());
  for (const auto& entry : tail.entries) {
    out.size(entry.number.value());
    out.blob(entry.change.view());
  }
  bytes file = std::move(out).take();
  byte_writer trailer;
  trailer.u64(checksum(file));
  const bytes trailer_bytes = std::move(trailer).take();
  file.insert(file.end(), trailer_bytes.begin(), trailer_bytes.end());
  return file;
}

result<diverged_tail> decode_tail(byte_view file) {
  const auto has_magic =
      file.size() >= magic.size() &&
      std::ranges::equal(magic, file.first(magic.size()), {}, [](char c) { return static_cast<std::uint8_t>(c); });
  if (!has_magic || file.size() < magic.size() + 1 + checksum_bytes) {
    return fail(errc::corrupt,
                "this file does not contain diverged changes; expected a replica's diverged-*.tail file");
  }
  if (file[magic.size()] != format_version) {
    return fail(errc::incompatible,
                "the file of diverged changes has format {}, but this program reads {}: use a later version of muster",
                file[magic.size()], format_version);
  }
  const byte_view content = file.first(file.size() - checksum_bytes);
  byte_reader trailer{file.subspan(content.size())};
  if (trailer.u64() != checksum(content)) {
    return fail(errc::corrupt, "the file of diverged changes is corrupt: its checksum is wrong");
  }

  byte_reader in{content.subspan(magic.size() + 1)};
  diverged_tail out;
  out.replica = std::string{in.string()};
  out.old_history = lineage::decode_history(in);
  out.master_term = lineage::decode_term(in);
  const std::size_t count = in.count(/*item_bytes_min=*/2);
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    const serial number{in.size()};
    const byte_view change = in.blob();
    if (!out.entries.empty() && number != lineage::next(out.entries.back().number)) in.set_failed();
    out.entries.push_back({number, shared_bytes{change}});
  }
  if (auto finished = in.finish("the file of diverged changes"); !finished) return fail(finished.error());
  return out;
}

std::string tail_file_name(const diverged_tail& tail) {
  constexpr std::size_t name_length_max = 40;
  std::string safe_name;
  for (const char c : tail.replica) {
    const bool is_safe = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (safe_name.size() < name_length_max) safe_name.push_back(is_safe ? c : '-');
  }
  const serial first = tail.entries.empty() ? lineage::next(tail.old_history.last) : tail.entries.front().number;
  const term last_term = tail.old_history.terms.current();
  return fmt::format("diverged-{}-{}-{}-term{}-{}.tail", safe_name, first, tail.old_history.last, last_term.number,
                     last_term.id.str().substr(0, 8));
}

}  // namespace muster::grid::replication
