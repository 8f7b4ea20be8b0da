#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>
#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/grid/front_end/dns/content.hpp"
#include "muster/grid/front_end/dns/packet.hpp"
#include "muster/grid/front_end/dns/zone.hpp"
#include "muster/grid/services/wake.hpp"

namespace muster::grid::front_end::dns {

enum class carrier : std::uint8_t { udp, tcp };

/// The services and nodes on which the answer to a query depends. The names are in lower case, and need not exist.
struct lookups {
  std::set<std::string> services{};
  std::set<std::string> nodes{};
  /// Idle on-demand services. The answer has no instance until one of them has started.
  std::set<services::wake_request> asleep{};

  friend bool operator==(const lookups&, const lookups&) = default;
};

/// Makes a SERVFAIL reply, or no bytes if the input is not a query. It is thread-safe, and safe for untrusted input.
[[nodiscard]] bytes server_failure(byte_view query);

/// Whether the reply says that its name, or the target of its alias, does not exist (NXDOMAIN), or succeeds without any
/// answer record. A CNAME record counts as an answer, even if its target has no records of the wanted type.
[[nodiscard]] bool is_negative(byte_view reply);

/// Answers DNS queries from the `services::view`. It never recurses. Sans-IO, and owned by one thread.
///
/// It caches replies, and detects stale ones by a service's `index` and the view's `catalog_index`.
class responder {
 public:
  responder(daemon::service_settings settings, std::uint64_t seed) : settings_{std::move(settings)}, random_{seed} {}

  /// Returns the reply to a query. `view` is null if the replica or agent has no data to answer from, which gives
  /// SERVFAIL. Returns no bytes if the input is not a query. It is safe for untrusted input.
  [[nodiscard]] bytes answer(byte_view query, const config::ip_address& sender, carrier over,
                             const services::view* view);

  /// Returns the names that the answer needs, for a caller that fetches services on demand. A fetched service may have
  /// aliases, so repeat the call until the view covers the result, and then call `answer`.
  ///
  /// The result is empty for a refused or malformed query. It may have one name for each label, because tags and
  /// service names may both contain dots. It is valid until the next call of any function.
  [[nodiscard]] const lookups& lookups_of(byte_view query, const config::ip_address& sender,
                                          const services::view& view);

  /// Once a minute, evicts the cached replies that no query has used since the previous eviction. Call it before each
  /// query.
  void forget_unused(instant now);
  [[nodiscard]] std::size_t kept_count() const noexcept { return kept_.size() + queries_.size(); }

 private:
  /// A cached reply. Replies are cached because encoding one costs far more than sending it.
  struct kept_reply {
    zone_name name{};
    /// The change counters of the service and of the catalog when `content` was built, to detect a stale reply.
    std::pair<std::uint64_t, std::uint64_t> indexes{};
    reply content{};
    record_sources sources{};
    std::vector<bytes> by_first{};  ///< the encoded reply for each rotation of the answers; built on demand
    std::map<config::ip_address, std::size_t> progress_by_sender{};  ///< each client's position in the SRV rotation
    bool is_used{false};  ///< Whether a query has used this reply since `forget_unused` last evicted replies.
  };

  /// A cached parsed query, keyed by its bytes without the id. It is cached because parsing a query costs more than
  /// answering it.
  struct kept_query {
    question asked{};
    std::array<kept_reply*, 2> replies{};       ///< the cached replies for UDP and TCP; null until needed
    std::optional<std::uint64_t> view_index{};  ///< the index of the view from which `reads` was computed
    lookups reads{};
  };

  [[nodiscard]] kept_query& kept_query_for(byte_view query);
  [[nodiscard]] lookups find_lookups(const question& asked, const services::view& view);
  /// Returns the cached reply for `key`, after creating or refreshing it as needed.
  [[nodiscard]] kept_reply& kept_for(std::string key, std::string_view name, record_type type,
                                     const services::view& view);
  [[nodiscard]] const kept_reply& kept_for(std::string_view name, record_type type, const services::view& view);
  void refresh(kept_reply& kept, record_type type, const services::view& view);
  void limit_memory();

  [[nodiscard]] bytes reply_to(kept_query& query, const config::ip_address& sender, carrier over,
                               const services::view& view);
  [[nodiscard]] bytes follow_aliases(const question& asked, const reply& start, const reply_limits& limits,
                                     const services::view& view);
  [[nodiscard]] std::size_t first_for_sender(kept_reply& kept, const config::ip_address& sender);

  daemon::service_settings settings_;
  prng random_;
  std::unordered_map<std::string, kept_reply> kept_;
  std::unordered_map<std::string, kept_query> queries_;
  instant sweep_at_{};
  std::string query_key_;         ///< a buffer that is reused to avoid allocations
  std::size_t written_bytes_{0};  ///< an estimate of the bytes cached since both maps were last cleared
};

}  // namespace muster::grid::front_end::dns
