#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <vector>
#include "muster/base/bytes.hpp"
#include "muster/config/ip_network.hpp"

/// Reads and writes DNS messages with the library ldns.
namespace muster::grid::front_end::dns {

enum class record_type : std::uint16_t { a = 1, ns = 2, cname = 5, soa = 6, ptr = 12, aaaa = 28, srv = 33, any = 255 };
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
inline constexpr std::uint16_t plain_datagram_bytes = 512;
inline constexpr std::uint16_t datagram_bytes_max = 8192;

struct question {
  response_code fault{response_code::no_error};
  std::uint8_t opcode{0};
  bool wants_recursion{false};
  std::optional<std::uint16_t> edns_bytes{};
  bool accepts_dnssec{false};
  bytes wire_name{};   ///< empty if the question cannot be read
  std::string name{};  ///< without escapes and the last dot
  record_type type{};
  std::uint16_t record_class{};
};

struct record {
  record_type type{};
  std::string target{};  ///< a name: the record's value, or for an SOA its zone
  /// The value of an A or AAAA record. For an SRV or NS record it is the target's address, which goes into the
  /// additional section.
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

  /// Whether the name is an alias, in which case all answers are CNAME records.
  [[nodiscard]] bool is_alias() const { return !answers.empty() && answers.front().type == record_type::cname; }

  friend bool operator==(const reply&, const reply&) = default;
};

/// The limits on the size and the number of records of a DNS reply.
struct reply_limits {
  std::size_t bytes_max{plain_datagram_bytes};
  /// Answers beyond these two limits are omitted without setting the truncation bit. The first answer is exempt.
  std::size_t selection_bytes_max{std::numeric_limits<std::size_t>::max()};
  std::size_t selection_answers_max{std::numeric_limits<std::size_t>::max()};
};

/// Parses a query, which must be at least `header_bytes` long. It is safe for untrusted input.
[[nodiscard]] question read_question(byte_view query);

/// Encodes a reply. It takes the answers starting at index `first`, and wraps around. It takes only one CNAME record,
/// because a name may not have more. Sets the truncation bit if the selection does not fit. Additional records get only
/// the room that remains, and never cause that bit (RFC 2181, section 9). The id is 0.
///
/// `aliases` is the CNAME chain from the question's name. `content` has the records of the chain's last name.
[[nodiscard]] bytes write_reply(const question& asked, const reply& content, const reply_limits& limits = {},
                                std::size_t first = 0, std::span<const std::string> aliases = {});

/// Returns the number of answer records. `message` must be at least `header_bytes` long.
[[nodiscard]] std::size_t answer_count(byte_view message);

}  // namespace muster::grid::front_end::dns
