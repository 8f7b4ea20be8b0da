#include "muster/grid/locator/replies.hpp"

#include <array>
#include <string_view>

#include "muster/base/invariant.hpp"
#include "muster/grid/locator/proxy_transcoding.hpp"

namespace muster::grid::locator {

namespace {

constexpr std::array<std::string_view, 5> exception_types{
    "::Ice::ObjectNotFoundException", "::Ice::AdapterNotFoundException", "::Ice::AdapterAlreadyActiveException",
    "::Ice::InvalidReplicaGroupIdException", "::Ice::ServerNotFoundException"};

// Encodes an exception that has no base and no members. In encoding 1.1 it uses Ice's compact format.
bytes make_exception(encoding version, std::string_view type) {
  bytes out;
  const std::size_t start = begin_encapsulation(out, version);
  out.push_back(0);  // encoding 1.1: the slice flags; encoding 1.0: "no class instances follow"
  append_string(out, type);
  if (version == encoding::v1_0) append_i32(out, 4);  // the size of the slice: only this 4-byte size field
  end_encapsulation(out, start);
  return out;
}

}  // namespace

void append_stored_proxy(encoding version, byte_view proxy, bytes& out) {
  if (version == encoding::v1_1) {
    append(out, proxy);
    return;
  }
  ice_reader in{proxy};
  const bool is_transcoded = transcode_proxy(in, encoding::v1_1, version, out).has_value();
  MUSTER_INVARIANT(is_transcoded && in.at_end(), "a proxy is checked before it is stored");
}

void append_proxy_reply(encoding version, byte_view proxy, bytes& out) {
  const std::size_t start = begin_encapsulation(out, version);
  append_stored_proxy(version, proxy, out);
  end_encapsulation(out, start);
}

void append_null_reply(encoding version, bytes& out) { append_proxy_reply(version, null_proxy, out); }

void append_proxies_reply(encoding version, std::span<const byte_view> proxies, bytes& out) {
  const std::size_t start = begin_encapsulation(out, version);
  append_size(out, proxies.size());
  for (const byte_view proxy : proxies) append_stored_proxy(version, proxy, out);
  end_encapsulation(out, start);
}

byte_view void_reply(encoding version) noexcept {
  // Empty encapsulations: the size (6) in four bytes, then the major and minor version of the encoding.
  static constexpr std::uint8_t replies[2][encapsulation_header_bytes]{{6, 0, 0, 0, 1, 0}, {6, 0, 0, 0, 1, 1}};
  return replies[static_cast<std::size_t>(version)];
}

byte_view exception_reply(encoding version, locator_exception exception) noexcept {
  using replies_in_one_encoding = std::array<bytes, exception_types.size()>;
  static const std::array<replies_in_one_encoding, 2> replies = [] {
    std::array<replies_in_one_encoding, 2> table;
    for (const encoding reply_version : {encoding::v1_0, encoding::v1_1}) {
      for (std::size_t i = 0; i < exception_types.size(); ++i) {
        table[static_cast<std::size_t>(reply_version)][i] = make_exception(reply_version, exception_types[i]);
      }
    }
    return table;
  }();
  return replies[static_cast<std::size_t>(version)][static_cast<std::size_t>(exception)];
}

}  // namespace muster::grid::locator
