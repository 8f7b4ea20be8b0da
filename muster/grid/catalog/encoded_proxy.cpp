#include "muster/grid/catalog/encoded_proxy.hpp"

#include <algorithm>
#include <array>
#include <unordered_set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/ice_encoding.hpp"

namespace muster::grid::catalog {

namespace {

// An endpoint consists of its type (two bytes) and an encapsulation. The encapsulation begins with its size (four
// bytes) and its encoding version (two bytes). The size includes these six bytes.
constexpr std::size_t type_bytes = 2;

/// The bytes that `reader` has consumed since `reader.rest()` was `start`. Empty if the reader has failed.
[[nodiscard]] byte_view read_since(byte_view start, const ice_reader& reader) noexcept {
  return start.first(reader.failed() ? 0 : start.size() - reader.rest().size());
}

/// Reads one endpoint and returns all its bytes.
byte_view read_endpoint(ice_reader& reader) noexcept {
  const byte_view start = reader.rest();
  reader.take(type_bytes);
  const std::int32_t encapsulation_bytes = reader.i32();
  if (std::cmp_less(encapsulation_bytes, encapsulation_header_bytes)) reader.set_failed();
  // Skip the rest of the encapsulation. Its size includes the four bytes that were just read.
  if (!reader.failed()) reader.take(static_cast<std::size_t>(encapsulation_bytes) - 4);
  return read_since(start, reader);
}

[[nodiscard]] std::size_t identity_bytes(identity_view id) noexcept {
  const auto encoded_size = [](std::string_view text) { return text.size() + (text.size() < 255 ? 1U : 5U); };
  return encoded_size(id.name) + encoded_size(id.category);
}

/// The endpoints of all proxies, in order and without duplicates.
[[nodiscard]] std::vector<byte_view> distinct_endpoints(std::span<const proxy_view> proxies) {
  constexpr std::size_t linear_search_max = 16;  // up to this many endpoints, a linear search is cheaper than hashing
  std::vector<byte_view> distinct;
  std::unordered_set<std::string_view> seen;
  const auto text_of = [](byte_view endpoint) {
    return std::string_view{reinterpret_cast<const char*>(endpoint.data()), endpoint.size()};
  };
  for (const auto& proxy : proxies) {
    ice_reader reader{proxy.endpoints};
    for (std::size_t i = 0; i != proxy.endpoint_count; ++i) {
      const auto endpoint = read_endpoint(reader);
      if (distinct.size() < linear_search_max) {
        if (std::ranges::none_of(distinct, [&](byte_view earlier) { return std::ranges::equal(earlier, endpoint); })) {
          distinct.push_back(endpoint);
        }
        continue;
      }
      if (seen.empty()) {
        for (const auto earlier : distinct) seen.insert(text_of(earlier));
      }
      if (seen.insert(text_of(endpoint)).second) distinct.push_back(endpoint);
    }
  }
  return distinct;
}

}  // namespace

result<proxy_view> parse_front(byte_view& input) {
  ice_reader reader{input, size_form::shortest};
  proxy_view view;
  view.identity.name = reader.string();
  view.identity.category = reader.string();
  if (!view.is_null()) {
    // For historical reasons Ice writes the facet as a sequence of strings. More than one string is invalid.
    const auto facet_count = reader.size();
    if (facet_count > 1) reader.set_failed();
    if (facet_count == 1) {
      view.facet = reader.string();
      if (view.facet.empty()) reader.set_failed();
    }
    const auto mode = reader.u8();
    if (mode > static_cast<std::uint8_t>(proxy_mode::batch_datagram)) reader.set_failed();
    view.mode = static_cast<proxy_mode>(mode);
    const auto secure = reader.u8();
    if (secure > 1) reader.set_failed();
    view.secure = secure == 1;
    view.protocol = {reader.u8(), reader.u8()};
    view.encoding = {reader.u8(), reader.u8()};
    view.header = read_since(input, reader);

    view.endpoint_count = reader.size();
    const byte_view endpoints_start = reader.rest();
    for (std::size_t i = 0; i != view.endpoint_count && !reader.failed(); ++i) read_endpoint(reader);
    view.endpoints = read_since(endpoints_start, reader);
    if (view.endpoint_count == 0) view.adapter_id = reader.string();
  }
  if (reader.failed()) {
    return fail(errc::corrupt, "cannot decode a proxy: the input of {} bytes is malformed or truncated", input.size());
  }
  view.encoded = read_since(input, reader);
  input = reader.rest();
  return view;
}

result<proxy_view> parse(byte_view input) {
  byte_view rest = input;
  auto view = parse_front(rest);
  if (view && !rest.empty()) {
    return fail(errc::corrupt, "cannot decode a proxy: the input has {} bytes too many", rest.size());
  }
  return view;
}

result<encoded_proxy> encoded_proxy::read(byte_view input) {
  if (const auto view = parse(input); !view) return fail(view.error());
  return encoded_proxy{bytes{input.begin(), input.end()}};
}

encoded_proxy encoded_proxy::indirect(identity_view identity, std::string_view adapter_id,
                                      const proxy_options& options) {
  if (identity.is_none()) return {};
  bytes out;
  out.reserve(identity_bytes(identity) + options.facet.size() + adapter_id.size() + 32);
  append_string(out, identity.name);
  append_string(out, identity.category);
  append_size(out, options.facet.empty() ? 0 : 1);
  if (!options.facet.empty()) append_string(out, options.facet);
  out.push_back(static_cast<std::uint8_t>(options.mode));
  out.push_back(options.secure ? 1 : 0);
  for (const auto byte :
       {options.protocol.major, options.protocol.minor, options.encoding.major, options.encoding.minor}) {
    out.push_back(byte);
  }
  append_size(out, 0);  // no endpoints
  append_string(out, adapter_id);
  return encoded_proxy{std::move(out)};
}

std::vector<ip_endpoint> ip_endpoints_of(const proxy_view& proxy) {
  constexpr std::array<std::string_view, 5> transports{"tcp", "ssl", "udp", "ws", "wss"};  // Ice numbers them from 1
  std::vector<ip_endpoint> out(proxy.endpoint_count);
  ice_reader reader{proxy.endpoints};
  for (auto& [type, transport, host, port] : out) {
    ice_reader endpoint{read_endpoint(reader)};
    type = endpoint.u16();
    endpoint.take(encapsulation_header_bytes);
    if (type == 0 || type > transports.size()) continue;
    transport = transports[type - 1U];
    host = endpoint.string();
    port = static_cast<std::uint32_t>(endpoint.i32());
  }
  return out;
}

std::string endpoints_text(const proxy_view& proxy) {
  std::string out;
  for (const auto& [type, transport, host, port] : ip_endpoints_of(proxy)) {
    if (!out.empty()) out += ':';
    out += transport.empty() ? fmt::format("an endpoint of type {}", type)
                             : fmt::format("{} -h {} -p {}", transport, host, port);
  }
  return out;
}

encoded_proxy encoded_proxy::merge_endpoints(const proxy_view& base, std::span<const proxy_view> proxies) {
  bytes out;
  append_merged(out, base, proxies);
  return encoded_proxy{std::move(out)};
}

encoded_proxy encoded_proxy::with_identity(identity_view identity) const {
  if (is_null() || identity.is_none()) return {};
  const auto rest = content().subspan(identity_bytes(trusted_identity(content_)));
  bytes out;
  out.reserve(identity_bytes(identity) + rest.size());
  append_string(out, identity.name);
  append_string(out, identity.category);
  append(out, rest);
  return encoded_proxy{std::move(out)};
}

proxy_view encoded_proxy::view() const noexcept { return trusted_view(content_); }

void append_merged(bytes& out, const proxy_view& base, std::span<const proxy_view> proxies) {
  std::size_t bytes_max = base.encoded.size() + 5;  // the endpoint count takes up to five bytes
  for (const auto& proxy : proxies) bytes_max += proxy.endpoints.size();
  out.reserve(out.size() + bytes_max);

  const auto endpoints = base.is_null() ? std::vector<byte_view>{} : distinct_endpoints(proxies);
  if (endpoints.empty()) {
    append(out, base.encoded);
    return;
  }
  append(out, base.header);
  append_size(out, endpoints.size());
  for (const auto endpoint : endpoints) append(out, endpoint);
}

proxy_view trusted_view(byte_view content) noexcept {
  const auto view = parse(content);
  MUSTER_INVARIANT(view.has_value(), "a proxy is checked before it is stored");
  return *view;
}

identity_view trusted_identity(byte_view content) noexcept {
  ice_reader reader{content};
  identity_view identity;
  identity.name = reader.string();
  identity.category = reader.string();
  return identity;
}

}  // namespace muster::grid::catalog
