#include "muster/grid/registry/probes/check_warnings.hpp"

#include <chrono>
#include <string_view>
#include "muster/grid/registry/probes/own_machine.hpp"

namespace muster::probes {
namespace {

constexpr std::string_view elsewhere_text = "it is on another machine";

void find_failing_redirect(check_runner& runner, const descriptor::health_check& passed, const warning_done& done) {
  using enum descriptor::check_protocol;
  if (passed.protocol != http && passed.protocol != https) return done(std::string{});
  const services::probe wanted{
      .key = {},
      .check = {.timeout_ms = passed.timeout / std::chrono::milliseconds{1}, .verifies_tls = false},
      .targets = {passed}};
  const auto only_here = [](const config::ip_address& address, std::uint16_t /*port*/) {
    return own_machine()->has(address) ? result<void>{} : fail(errc::permission_denied, "{}", elsewhere_text);
  };
  runner.run(wanted, only_here, [done](const services::probe_outcome& outcome) {
    const std::string_view output = outcome.output;
    const bool fails = outcome.status == catalog::health::critical && !output.ends_with(elsewhere_text);
    if (!fails || !outcome.was_redirected) return done(std::string{});
    done(fmt::format("its check passes only because a redirect counts as success, and that leads to a failure: {}",
                     output.substr(0, output.find(" Output: "))));
  });
}

}  // namespace

void find_check_warning(check_runner& runner, const descriptor::health_check& passed, const listing& listed,
                        const warning_done& done) {
  const auto address = config::parse_ip_address(listed.address);
  if (!address || !(address->is_loopback() || own_machine()->has(*address))) {
    return find_failing_redirect(runner, passed, done);
  }
  const descriptor::health_check as_caller{.protocol = descriptor::check_protocol::tcp,
                                           .host = listed.address,
                                           .port = listed.port,
                                           .timeout = passed.timeout};
  const char* const symptom = listed.port == passed.port && !address->is_loopback()
                                  ? "listens only on loopback, so other machines cannot call it"
                                  : "refuses callers there";
  runner.run(as_caller, [&runner, passed, listed, symptom, done](const result<void>& connected) {
    if (connected || connected.error().code == errc::limit_exceeded) return find_failing_redirect(runner, passed, done);
    const auto text =
        fmt::format("it is listed at {}, but {}", catalog::authority_of(listed.address, listed.port), symptom);
    listed.is_binding ? done(fail(errc::unavailable, "{}", text)) : done(text);
  });
}

}  // namespace muster::probes
