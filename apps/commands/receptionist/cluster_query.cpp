#include "apps/commands/receptionist/cluster_query.hpp"

#include <algorithm>
#include <future>

#include "apps/commands/receptionist/console_event.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/base/refused.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/os/clock.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/runtime/join.hpp"

namespace muster::apps {
namespace {

class cluster_query {
 public:
  cluster_query(std::shared_ptr<actor_executor> pool, config::property_map properties, event_log& log,
                std::optional<duration> timeout, bool writes_json)
      : system_{"muster", {.runs_on = std::move(pool), .log = &log}},
        guest_{system_, cluster::join(system_, {.properties = std::move(properties), .guest = true})},
        timeout_{timeout},
        writes_json_{writes_json} {}

  [[nodiscard]] result<std::string> find(const std::string& key) const {
    const auto found = listing_of(any_key{key});
    if (!found) return fail(found.error());
    std::string text;
    for (const auto& [ref, type, is_reachable] : found->entries()) {
      text += fmt::format("{}\t{}\t{}\n", printable(ref.address().node.name + ref.path()), printable(type),
                          is_reachable ? "up" : "unreachable");
    }
    return output({"listing", listing_fields(*found, {})}, std::move(text));
  }

  [[nodiscard]] result<std::string> keys(const std::string& prefix) const {
    auto found = await(guest_.cluster()->keys(prefix));
    if (!found) return fail(found.error());
    std::ranges::sort(*found, {}, &cluster::key_count::key);
    std::string text;
    boost::json::array entries;
    for (const auto& [key, count] : *found) {
      text += fmt::format("{}\t{}\n", printable(key), count);
      entries.push_back(
          boost::json::object{{"key", grid::front_end::api::to_json_text(key)}, {"registrations", count}});
    }
    return output({"keys", {{"count", found->size()}, {"keys", std::move(entries)}}}, std::move(text));
  }

  [[nodiscard]] result<std::string> members() const {
    // Request a dummy listing in order to wait for the member list, which a guest always receives before any listing.
    if (const auto found = listing_of(any_key{}); !found) return fail(found.error());
    const auto snapshot = guest_.cluster()->members();
    std::string text;
    boost::json::array entries;
    for (const cluster::member& known : snapshot->members) {
      const std::string_view status = known.is_reachable ? "up" : "unreachable";
      text += fmt::format("{}\t{}\t{}\n", printable(known.node.name), status, printable(known.address));
      entries.push_back(member_fields(status, known.node, known.address));
    }
    return output({"members", {{"members", std::move(entries)}}}, std::move(text));
  }

 private:
  /// Fetches the key's complete listing. Uses a tell instead of an ask, because the guest's shutdown would wait for an
  /// unanswered ask.
  [[nodiscard]] result<any_listing> listing_of(const any_key& key) const {
    const auto answer = std::make_shared<std::promise<any_listing>>();
    auto future = answer->get_future();
    const auto reader =
        guest_.spawn<any_listing>("reader", [answer](const any_listing& found) { answer->set_value(found); });
    guest_.receptionist().tell(receptionist::find{key, reader}.when_complete());
    return await(std::move(future));
  }

  template <typename Answer>
  [[nodiscard]] result<Answer> await(std::future<Answer> answer) const {
    const instant start = os::now();
    const duration limit = timeout_.value_or(default_ask_timeout);
    while (answer.wait_for(std::chrono::milliseconds{20}) != std::future_status::ready) {
      const std::string blocker = guest_.cluster()->members()->why_no_gateway;
      if (os::now() - start < limit && (blocker.empty() || timeout_)) continue;
      if (!blocker.empty()) return fail(errc::unavailable, "{}", blocker);
      return fail(errc::timed_out, "no seed has given a complete answer within {}; check --seed, or raise --timeout",
                  to_duration_text(limit));
    }
    return answer.get();
  }

  [[nodiscard]] std::string output(const console_event& as_json, std::string as_text) const {
    return writes_json_ ? to_json_line(as_json, os::now()) + '\n' : std::move(as_text);
  }

  actor_system system_;
  const service_host guest_;
  const std::optional<duration> timeout_;  // if unset, the query fails as soon as all seeds have failed
  const bool writes_json_;
};

}  // namespace

result<std::string> query_cluster(const receptionist_command_line& line, config::property_map properties,
                                  event_log& log) try {
  const auto timeout = parse_duration(line.timeout);
  if (timeout && *timeout > std::chrono::hours{24}) {
    return fail(errc::invalid_argument, "--timeout is '{}'; the limit is 24h", line.timeout);
  }
  // Do not open the HTTP port. The configuration may belong to a member on this machine, which already uses the port.
  properties.erase("cluster.http");
  auto pool = os::actor_pool::make({.threads = 1});
  if (!pool) return fail(std::move(pool).error());
  const cluster_query query{*std::move(pool), std::move(properties), log, timeout, line.writes_json};
  using action = receptionist_command_line::action;
  if (line.requested == action::members) return query.members();
  return line.requested == action::find ? query.find(line.key) : query.keys(line.key);
} catch (const refused& failure) {
  return fail(errc::invalid_argument, "{}", failure.what());
}

}  // namespace muster::apps
