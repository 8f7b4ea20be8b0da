#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/proxy_options.hpp"
#include "muster/grid/catalog/identity.hpp"

namespace muster::grid::catalog {

using descriptor::proxy_mode;
using descriptor::proxy_options;

/// A view of one encoded proxy; it does not own the bytes. The bytes are in Ice's encoding 1.1 (Ice manual,
/// "Data Encoding for Proxies"):
///
///     identity {name, category}; nothing more if both are empty (the null proxy)
///     facet (a sequence of 0 or 1 strings), mode, secure, protocol version, encoding version
///     endpoint count; the endpoints {type, encapsulation}, or the adapter id if the count is 0
struct proxy_view {
  identity_view identity;
  std::string_view facet;  ///< empty for the default facet
  proxy_mode mode{proxy_mode::twoway};
  bool secure{false};
  descriptor::version protocol;
  descriptor::version encoding;
  std::size_t endpoint_count{0};
  byte_view endpoints;          ///< the bytes of all endpoints
  std::string_view adapter_id;  ///< empty if the proxy has endpoints or names a well-known object
  byte_view header;             ///< everything before the endpoint count
  byte_view encoded;            ///< the whole proxy

  [[nodiscard]] bool is_null() const noexcept { return identity.is_none(); }
  [[nodiscard]] bool has_endpoints() const noexcept { return endpoint_count != 0; }
  [[nodiscard]] bool is_indirect() const noexcept { return !is_null() && endpoint_count == 0; }
};

/// Reads one proxy. Fails with `corrupt` unless the input is exactly one proxy. Any input is safe. Allocates nothing.
[[nodiscard]] result<proxy_view> parse(byte_view input);

struct ip_endpoint {
  std::uint16_t type{0};
  std::string_view transport{};  ///< such as "tcp"; for an unknown type, `transport`, `host` and `port` are not set
  std::string_view host{};
  std::uint32_t port{0};

  [[nodiscard]] bool uses_tcp() const noexcept { return !transport.empty() && transport != "udp" && !host.empty(); }
};

[[nodiscard]] std::vector<ip_endpoint> ip_endpoints_of(const proxy_view& proxy);

/// The endpoints as text: "tcp -h host -p 4061:ssl -h host -p 4062".
[[nodiscard]] std::string endpoints_text(const proxy_view& proxy);

/// Reads the proxy at the front of `input` and removes its bytes from `input`.
[[nodiscard]] result<proxy_view> parse_front(byte_view& input);

/// Owns the bytes of one well-formed proxy. Ice writes equal proxies as equal bytes, so comparing the bytes compares
/// the proxies.
class encoded_proxy {
 public:
  /// The null proxy.
  encoded_proxy() : content_{0, 0} {}

  /// Copies `input`. Fails with `corrupt` unless it is exactly one proxy.
  [[nodiscard]] static result<encoded_proxy> read(byte_view input);

  /// A proxy that the locator resolves: `identity @ adapter_id`, or a well-known object if `adapter_id` is empty.
  [[nodiscard]] static encoded_proxy indirect(identity_view identity, std::string_view adapter_id,
                                              const proxy_options& options = {});

  /// Returns a copy of `base` whose endpoints are those of all `proxies`, in order and without duplicates. `proxies`
  /// may contain `base`. If none of `proxies` has endpoints, or `base` is null, the result equals `base`.
  [[nodiscard]] static encoded_proxy merge_endpoints(const proxy_view& base, std::span<const proxy_view> proxies);

  /// The same proxy under another identity.
  [[nodiscard]] encoded_proxy with_identity(identity_view identity) const;

  [[nodiscard]] proxy_view view() const noexcept;
  [[nodiscard]] byte_view content() const noexcept { return content_; }
  [[nodiscard]] bool is_null() const noexcept { return content_.size() == 2; }
  [[nodiscard]] bool is_indirect() const noexcept { return view().is_indirect(); }
  [[nodiscard]] bool has_endpoints() const noexcept { return view().has_endpoints(); }

  friend bool operator==(const encoded_proxy&, const encoded_proxy&) = default;

 private:
  explicit encoded_proxy(bytes content) noexcept : content_{std::move(content)} {}

  bytes content_;
};

/// Appends the result of `merge_endpoints` directly to `out`, without a temporary value.
void append_merged(bytes& out, const proxy_view& base, std::span<const proxy_view> proxies);

/// Views bytes that come from an `encoded_proxy` and are therefore well formed. Aborts if they are not.
[[nodiscard]] proxy_view trusted_view(byte_view content) noexcept;

/// Reads only the identity from the bytes of an `encoded_proxy`.
[[nodiscard]] identity_view trusted_identity(byte_view content) noexcept;

}  // namespace muster::grid::catalog
