#include "muster/grid/locator/proxy_transcoding.hpp"

namespace muster::grid::locator {

namespace {

// Endpoint types of Ice 3.7 (Ice/EndpointTypes.ice).
constexpr std::uint16_t type_tcp = 1;
constexpr std::uint16_t type_udp = 3;
constexpr std::uint16_t type_ws = 4;
constexpr std::uint16_t type_wss = 5;

// The smallest endpoint has only its type (two bytes) and the header of an empty encapsulation.
constexpr std::size_t endpoint_bytes_min = 2 + encapsulation_header_bytes;

// In encoding 1.0, a udp endpoint contains a protocol version and an encoding version. Ice writes 1.0 for both, and
// ignores them when it reads the endpoint.
constexpr std::uint8_t udp_versions_1_0[]{1, 0, 1, 0};

struct endpoint {
  std::uint16_t type{};
  std::uint8_t major{};
  std::uint8_t minor{};
  byte_view content;
};

endpoint read_endpoint(ice_reader& in) {
  endpoint parsed;
  parsed.type = in.u16();
  const std::int32_t size = in.i32();
  if (size < static_cast<std::int32_t>(encapsulation_header_bytes)) in.set_failed();
  parsed.major = in.u8();
  parsed.minor = in.u8();
  if (!in.failed()) parsed.content = in.take(static_cast<std::size_t>(size) - encapsulation_header_bytes);
  return parsed;
}

bool is_known_type(std::uint16_t type) { return type >= type_tcp && type <= type_wss; }

// Appends the content of a udp endpoint, converted between the encodings. False if the content is malformed.
bool append_udp(byte_view content, encoding from, encoding to, bytes& out) {
  ice_reader in{content};
  (void)in.string();  // host
  (void)in.i32();     // port
  if (in.failed()) return false;
  append(out, content.first(content.size() - in.rest().size()));
  if (from == encoding::v1_0) (void)in.take(sizeof udp_versions_1_0);
  const std::uint8_t compress = in.u8();
  if (in.failed() || !in.at_end()) return false;
  if (to == encoding::v1_0) append(out, udp_versions_1_0);
  out.push_back(compress);
  return true;
}

bool is_valid_stream_endpoint(std::uint16_t type, byte_view content) {
  ice_reader in{content};
  (void)in.string();                                           // host
  (void)in.take(4 + 4 + 1);                                    // port, timeout, compress
  if (type == type_ws || type == type_wss) (void)in.string();  // resource
  return !in.failed() && in.at_end();
}

void append_endpoint(const endpoint& source, encoding to, bytes& out) {
  out.push_back(static_cast<std::uint8_t>(source.type));
  out.push_back(static_cast<std::uint8_t>(source.type >> 8U));
  const bool is_known_version = source.major == 1 && source.minor <= 1;
  const std::size_t start = begin_encapsulation(out, to);
  if (is_known_version && is_known_type(source.type)) {
    if (source.type == type_udp) {
      if (append_udp(source.content, static_cast<encoding>(source.minor), to, out)) {
        return end_encapsulation(out, start);
      }
    } else if (is_valid_stream_endpoint(source.type, source.content)) {
      append(out, source.content);
      return end_encapsulation(out, start);
    }
  }
  // The endpoint is malformed, or its type or encoding is unknown. Copy it unchanged, with its original version.
  out.resize(start + encapsulation_header_bytes);
  out[start + 4] = source.major;
  out[start + 5] = source.minor;
  append(out, source.content);
  end_encapsulation(out, start);
}

void append_proxy(ice_reader& in, encoding from, encoding to, bytes& out) {
  const std::string_view name = in.string();
  const std::string_view category = in.string();
  if (name.empty()) {
    append_string(out, {});
    append_string(out, {});
    return;
  }
  append_string(out, name);
  append_string(out, category);

  const std::size_t facet_count = in.count(/*item_bytes_min=*/1);
  if (facet_count > 1) in.set_failed();
  append_size(out, facet_count);
  if (facet_count == 1) append_string(out, in.string());

  append(out, in.take(2));  // mode, secure
  constexpr std::uint8_t versions_1_0[]{1, 0, 1, 0};
  const byte_view versions = from == encoding::v1_1 ? in.take(4) : byte_view{versions_1_0};
  if (to == encoding::v1_1) append(out, versions);

  const std::size_t endpoint_count = in.count(endpoint_bytes_min);
  append_size(out, endpoint_count);
  if (endpoint_count == 0) append_string(out, in.string());  // adapter id
  for (std::size_t i = 0; i < endpoint_count && !in.failed(); ++i) {
    const endpoint source = read_endpoint(in);
    if (!in.failed()) append_endpoint(source, to, out);
  }
}

}  // namespace

result<void> transcode_proxy(ice_reader& in, encoding from, encoding to, bytes& out) {
  const std::size_t original_size = out.size();
  append_proxy(in, from, to, out);
  if (in.failed()) {
    out.resize(original_size);
    return fail(errc::corrupt, "the bytes are not a proxy in encoding 1.{}", static_cast<int>(from));
  }
  return {};
}

}  // namespace muster::grid::locator
