#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "muster/base/bytes.hpp"
#include "muster/config/ip_network.hpp"

/// DNS messages, through ldns.
namespace muster::dns {

enum class record_type : std::uint16_t { a = 1, cname = 5, soa = 6, aaaa = 28, srv = 33, any = 255 };
enum class response_code : std::uint8_t {
  no_error,
  format_error,
  server_failure,
  no_such_name,
  not_implemented,
  refused,
  bad_version = 16
};

inline constexpr std::size_t header_bytes = 12;
inline constexpr std::uint16_t datagram_bytes_max = 8192;

struct question {
  response_code fault{response_code::no_error};
  std::uint8_t opcode{0};
  bool wants_recursion{false};
  std::optional<std::uint16_t> edns_bytes{};
  bytes wire_name{};   ///< empty if the question cannot be read
  std::string name{};  ///< without escapes and the last dot
  record_type type{};
  std::uint16_t record_class{};
};

struct record {
  record_type type{};
  std::string target{};  ///< a name: the record's value, or for an SOA its zone
  /// For an SRV record, this goes into the additional section.
  std::optional<config::ip_address> address{};
  std::uint16_t port{0};
  std::uint16_t weight{0};

  friend auto operator<=>(const record&, const record&) = default;
};

struct reply {
  response_code code{response_code::no_error};
  std::string zone{};  ///< empty unless the reply is authoritative
  std::vector<record> answers{};
  std::uint32_t ttl_s{0};
};

/// `query` must have a whole header. Any such input is safe.
[[nodiscard]] question read_question(byte_view query);

/// Writes as many answers as fit, from number `first` on and around, and sets the truncation bit unless that is all. Of
/// CNAME records it writes one, because a name may not have more. The id is 0.
[[nodiscard]] bytes write_reply(const question& asked, const reply& content, std::size_t bytes_max,
                                std::size_t first = 0);

}  // namespace muster::dns
