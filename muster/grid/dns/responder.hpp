#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>
#include "muster/base/prng.hpp"
#include "muster/grid/dns/packet.hpp"
#include "muster/grid/dns/zone.hpp"

namespace muster::dns {

enum class carrier : std::uint8_t { udp, tcp };

/// Answers DNS queries from the `services::view`. It never recurses. Sans-IO, and owned by one thread.
class responder {
 public:
  responder(config::service_settings settings, std::uint64_t seed) : settings_{std::move(settings)}, random_{seed} {}

  /// `view` is null while the replica does not serve. Returns no bytes for what is no query. Any input is safe.
  [[nodiscard]] bytes answer(byte_view query, const config::ip_address& sender, carrier over,
                             const services::view* view);

 private:
  /// A question that was asked before. Writing a reply costs far more than sending it.
  struct kept_reply {
    zone_name name{};
    std::uint64_t index{0};  ///< of the service from which `content` was made
    reply content{};
    std::vector<bytes> by_first{};  ///< each answer comes first equally often; written on demand
  };

  [[nodiscard]] bytes reply_to(const question& asked, std::size_t bytes_max, const services::view& view);
  [[nodiscard]] reply content_of(const zone_name& name, record_type type, const service_choice& choice) const;

  config::service_settings settings_;
  prng random_;
  std::unordered_map<std::string, kept_reply> kept_;
  std::size_t written_bytes_{0};  ///< since `kept_` was cleared
};

}  // namespace muster::dns
