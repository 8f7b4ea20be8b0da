#pragma once

#include <cstdint>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/grid/catalog/counted.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/catalog/hash.hpp"

namespace muster::grid::catalog {

/// A dynamic adapter: one that a server has registered and no application defines. It is one heap block: this object
/// (24 bytes), followed by the adapter's id, the id of its replica group and the encoded proxy.
class adapter final : public counted<adapter> {
 public:
  [[nodiscard]] static ref<adapter> make(std::string_view id, std::string_view replica_group, byte_view proxy,
                                         std::uint64_t row_key);
  static void destroy(const adapter* record) noexcept;

  [[nodiscard]] std::string_view id() const noexcept { return {content(), id_bytes_}; }
  /// Empty if the adapter is in no group.
  [[nodiscard]] std::string_view replica_group() const noexcept { return {content() + id_bytes_, group_bytes_}; }
  [[nodiscard]] byte_view proxy() const noexcept {
    return {reinterpret_cast<const std::uint8_t*>(content() + id_bytes_ + group_bytes_), proxy_bytes_};
  }
  /// The key of the adapter's database row: the serial number of the change that added the adapter.
  [[nodiscard]] std::uint64_t row_key() const noexcept { return row_key_; }

 private:
  adapter(std::uint32_t id_bytes, std::uint32_t group_bytes, std::uint32_t proxy_bytes, std::uint64_t row_key) noexcept
      : id_bytes_{id_bytes}, group_bytes_{group_bytes}, proxy_bytes_{proxy_bytes}, row_key_{row_key} {}
  ~adapter() = default;

  [[nodiscard]] const char* content() const noexcept { return reinterpret_cast<const char*>(this + 1); }

  std::uint32_t id_bytes_;
  std::uint32_t group_bytes_;
  std::uint32_t proxy_bytes_;
  std::uint64_t row_key_;
};

/// `persistent_map<by_id<Record>>` finds its records by their `id()`.
template <typename Record>
struct by_id {
  using record = Record;
  using key = std::string_view;
  [[nodiscard]] static key key_of(const Record& record) noexcept { return record.id(); }
  [[nodiscard]] static std::uint64_t hash(key id) noexcept { return hash_bytes(id); }
};

}  // namespace muster::grid::catalog
