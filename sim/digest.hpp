#pragma once

#include <cstdint>
#include <string_view>

#include "muster/base/bytes.hpp"

namespace muster::sim {

/// 64-bit FNV-1a (Fowler, Noll, Vo) with the final mix of splitmix64. Unlike std::hash, it gives the same value on
/// every machine. It detects accidental differences between two states; it is not a cryptographic hash.
class digest {
 public:
  void add(std::uint8_t octet) noexcept { value_ = (value_ ^ octet) * 0x100000001b3U; }
  void add(byte_view content) noexcept {
    for (const std::uint8_t octet : content) {
      add(octet);
    }
  }
  void add(std::string_view text) noexcept {
    for (const char c : text) {
      add(static_cast<std::uint8_t>(c));
    }
  }
  void add(std::uint64_t number) noexcept {
    for (int shift = 0; shift < 64; shift += 8) {
      add(static_cast<std::uint8_t>(number >> shift));
    }
  }

  [[nodiscard]] std::uint64_t value() const noexcept {
    std::uint64_t z = value_;
    z = (z ^ (z >> 30U)) * 0xbf58476d1ce4e5b9U;
    z = (z ^ (z >> 27U)) * 0x94d049bb133111ebU;
    return z ^ (z >> 31U);
  }

 private:
  std::uint64_t value_{0xcbf29ce484222325U};
};

[[nodiscard]] inline std::uint64_t digest_of(byte_view content) noexcept {
  digest hasher;
  hasher.add(content);
  return hasher.value();
}

/// The hash of one database row. Callers add up these hashes to get the digest of a whole database. A write updates
/// that sum in constant time, and the order of the writes does not matter.
[[nodiscard]] inline std::uint64_t digest_of_row(std::uint8_t table, std::uint64_t key, byte_view value) noexcept {
  digest hasher;
  hasher.add(table);
  hasher.add(key);
  hasher.add(value);
  return hasher.value();
}

}  // namespace muster::sim
