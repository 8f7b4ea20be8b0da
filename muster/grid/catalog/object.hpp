#pragma once

#include <cstdint>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/grid/catalog/counted.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/catalog/hash.hpp"
#include "muster/grid/catalog/interned.hpp"

namespace muster::grid::catalog {

/// A well-known object: one that clients look up by its identity. It is one heap block: a header of 24 bytes, followed
/// by the encoded proxy, which begins with the identity.
class object final : public counted<object> {
 public:
  /// An object that was registered directly, not by an application. `row_key` is the serial number of the change that
  /// added it.
  [[nodiscard]] static ref<object> make(ref<interned> type, byte_view proxy, std::uint64_t row_key);
  /// An object that an application defines. It has no database row of its own.
  [[nodiscard]] static ref<object> make_deployed(ref<interned> type, byte_view proxy, ref<interned> application);
  static void destroy(const object* record) noexcept;

  [[nodiscard]] identity_view identity() const noexcept { return trusted_identity(proxy()); }
  [[nodiscard]] std::string_view type() const noexcept { return type_->text(); }
  [[nodiscard]] const ref<interned>& type_ref() const noexcept { return type_; }
  /// The encoded proxy, as Ice writes it.
  [[nodiscard]] byte_view proxy() const noexcept {
    return {reinterpret_cast<const std::uint8_t*>(this + 1), proxy_size_and_flag_ & ~deployed_flag};
  }

  [[nodiscard]] bool is_deployed() const noexcept { return (proxy_size_and_flag_ & deployed_flag) != 0; }
  /// The application that the object belongs to; empty if there is none.
  [[nodiscard]] std::string_view application() const noexcept {
    return is_deployed() ? owner_.application->text() : "";
  }
  /// The key of the database row; 0 if an application defines the object.
  [[nodiscard]] std::uint64_t row_key() const noexcept { return is_deployed() ? 0 : owner_.row_key; }

 private:
  static constexpr std::uint32_t deployed_flag = 0x80000000U;

  /// `application` is the active member if `deployed_flag` is set in `proxy_size_and_flag_`.
  union owner {
    std::uint64_t row_key;
    const interned* application;  // holds one reference, which `destroy` releases
  };

  object(ref<interned> type, std::uint32_t proxy_size, std::uint64_t row_key) noexcept
      : proxy_size_and_flag_{proxy_size}, type_{std::move(type)}, owner_{.row_key = row_key} {}
  object(ref<interned> type, std::uint32_t proxy_size, const interned* application) noexcept
      : proxy_size_and_flag_{proxy_size | deployed_flag}, type_{std::move(type)}, owner_{.application = application} {}
  ~object() = default;

  std::uint32_t proxy_size_and_flag_;
  ref<interned> type_;
  owner owner_;
};

struct by_identity {
  using record = object;
  using key = identity_view;
  [[nodiscard]] static key key_of(const object& record) noexcept { return record.identity(); }
  [[nodiscard]] static std::uint64_t hash(key id) noexcept { return hash_bytes(id.name, hash_bytes(id.category)); }
};

}  // namespace muster::grid::catalog
