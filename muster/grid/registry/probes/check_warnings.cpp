#include "muster/grid/registry/probes/check_warnings.hpp"

#include <atomic>
#include <memory>

#include <chrono>
#include <string_view>
#include <vector>
#include "muster/grid/node/protocol/peer_texts.hpp"
#include "muster/grid/registry/probes/own_machine.hpp"

namespace muster::grid::registry::probes {
namespace {

void find_failing_redirect(check_runner& runner, const catalog::descriptor::health_check& passed,
                           const warning_done& done) {
  using enum catalog::descriptor::check_protocol;
  if (passed.protocol != http && passed.protocol != https) return done(std::string{});
  const services::probe wanted{
      .key = {},
      .check = {.timeout_ms = passed.timeout / std::chrono::milliseconds{1}, .verifies_tls = false},
      .targets = {passed}};
  const auto leads_elsewhere = std::make_shared<std::atomic<bool>>(false);
  const auto only_here = [leads_elsewhere](const config::ip_address& address, std::uint16_t /*port*/) {
    *leads_elsewhere = !own_machine()->has(address);
    return *leads_elsewhere ? fail(errc::permission_denied, "it is on another machine") : result<void>{};
  };
  runner.run(wanted, only_here, [done, leads_elsewhere](const services::probe_outcome& outcome) {
    const std::string_view output = outcome.output;
    const bool fails = outcome.status == catalog::health::critical && !*leads_elsewhere;
    if (!fails || !outcome.was_redirected) return done(std::string{});
    done(fmt::format("its check passes only because a redirect counts as success, but the redirect's target fails: {}",
                     output.substr(0, output.find(" Output: "))));
  });
}

catalog::descriptor::health_check connection_to(const std::string& host, std::uint16_t port, duration timeout) {
  return {.protocol = catalog::descriptor::check_protocol::tcp, .host = host, .port = port, .timeout = timeout};
}

/// Whether a connection to the server has failed. Running out of file descriptors does not count, because it says
/// nothing about the server.
bool is_refused(const result<void>& connected) { return !connected && connected.error().code != errc::limit_exceeded; }

/// Looks for a named port that listens only on loopback. Skips a port that is closed on loopback too, since it may open
/// later.
void find_loopback_port(check_runner& runner, const catalog::descriptor::health_check& passed, listing rest,
                        const warning_done& done) {
  if (rest.more_ports.empty()) return find_failing_redirect(runner, passed, done);
  const auto port = rest.more_ports.extract(rest.more_ports.begin());
  const auto as_caller = connection_to(rest.address, port.mapped(), passed.timeout);
  const auto warning = fmt::format("its port '{}' is listed at {}, but listens only on loopback", port.key(),
                                   catalog::authority_of(rest.address, port.mapped()));
  const auto go_on = [&runner, passed, rest, done] { find_loopback_port(runner, passed, rest, done); };
  runner.run(connection_to("localhost", port.mapped(), passed.timeout), [=, &runner](const result<void>& on_loopback) {
    if (!on_loopback) return go_on();
    runner.run(as_caller, [=](const result<void>& connected) { is_refused(connected) ? done(warning) : go_on(); });
  });
}

/// Reports a port that has refused a connection at its listed address, and names the last of the `candidates` at which
/// it answers.
void report_unreachable(check_runner& runner, duration timeout, const listing& listed,
                        std::vector<config::ip_address> candidates, const warning_done& done) {
  const auto report = [listed, done](const std::string& found_at, bool is_loopback) {
    const auto text =
        node::protocol::unreachable_text(catalog::authority_of(listed.address, listed.port), found_at, is_loopback);
    listed.is_binding ? done(fail(errc::unavailable, "{}", text)) : done(text);
  };
  if (candidates.empty()) return report(/*found_at=*/"", /*is_loopback=*/false);
  const auto next = candidates.back();
  candidates.pop_back();
  runner.run(connection_to(to_text(next), listed.port, timeout), [=, &runner](const result<void>& connected) {
    connected ? report(to_text(next), next.is_loopback())
              : report_unreachable(runner, timeout, listed, candidates, done);
  });
}

bool is_own_address(std::string_view text) {
  const auto address = config::parse_ip_address(text);
  return address && own_machine()->has(*address);
}

}  // namespace

void find_check_warning(check_runner& runner, const catalog::descriptor::health_check& passed, listing listed,
                        const warning_done& done) {
  if (!is_own_address(listed.address)) listed.address = listed.bound_address;
  if (!is_own_address(listed.address)) return find_failing_redirect(runner, passed, done);
  runner.run(connection_to(listed.address, listed.port, passed.timeout), [=, &runner](const result<void>& connected) {
    if (!is_refused(connected)) return find_loopback_port(runner, passed, listed, done);
    std::vector<config::ip_address> candidates;
    for (const std::string_view host : std::initializer_list<std::string_view>{passed.host, "::1", "127.0.0.1"}) {
      if (is_own_address(host)) candidates.push_back(config::parse_ip_address(host).value());
    }
    report_unreachable(runner, passed.timeout, listed, std::move(candidates), done);
  });
}

}  // namespace muster::grid::registry::probes
