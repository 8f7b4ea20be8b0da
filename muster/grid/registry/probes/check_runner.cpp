#include "muster/grid/registry/probes/check_runner.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include "muster/base/url.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/daemon/http/grpc_health.hpp"
#include "muster/grid/daemon/http/redirect.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::registry::probes {
namespace {

using catalog::descriptor::check_protocol;

constexpr int redirects_max = 10;

bool is_grpc(const catalog::descriptor::health_check& target) {
  return target.protocol == check_protocol::grpc || target.protocol == check_protocol::grpcs;
}

void aim_at(const catalog::descriptor::health_check& target, daemon::port_check& request) {
  request.host = target.host;
  request.port = target.port;
  request.path = target.path;
  request.has_tls = target.protocol == check_protocol::https || target.protocol == check_protocol::grpcs;
  if (is_grpc(target)) daemon::ask_for_grpc_health(target.path, request);
}

/// The state of one probe while it follows redirects, or tries the endpoints of an adapter in turn.
struct probe_run {
  daemon::port_checker& checker;
  services::probe wanted;
  address_guard guard;
  std::function<void(services::probe_outcome)> done;
  daemon::port_check request;
  int redirects_left{redirects_max};

  void call(const catalog::descriptor::health_check& target) {
    aim_at(target, request);
    request.has_tls |= wanted.check.at_agent.has_tls_over_tcp;
    if (guard) {
      request.may_call = [guard = guard, port = target.port](const std::string& text) -> result<void> {
        const auto address = config::parse_ip_address(text);
        return address ? guard(*address, port) : fail(errc::invalid_argument, "'{}' is not an IP address", text);
      };
    }
    checker.ask(request, [next = *this, start = os::now()](const result<daemon::port_answer>& answer) mutable {
      answer ? next.judge(*answer, os::now() - start) : next.give_up(answer.error());
    });
  }

  void give_up(const error& cause) {
    if (cause.code == errc::limit_exceeded) return done({.output = cause.message, .is_own_failure = true});
    wanted.targets.erase(wanted.targets.begin());
    if (!wanted.targets.empty()) return call(wanted.targets.front());
    done({.output = cause.message, .was_redirected = redirects_left != redirects_max});
  }

  void judge(const daemon::port_answer& answer, duration elapsed) {
    using enum catalog::health;
    const auto& target = wanted.targets.front();
    if (target.protocol == check_protocol::tcp) {
      return done({passing, fmt::format("TCP connect {}: Success", authority()), /*was_heard=*/true});
    }
    if (is_grpc(target)) {
      const auto serves = daemon::read_grpc_health(answer);
      return done({serves ? passing : critical,
                   fmt::format("gRPC check {}{}{}: {}", authority(), target.path.empty() ? "" : "/", target.path,
                               serves ? "success" : serves.error().message),
                   /*was_heard=*/true});
    }
    if (follow_redirect(answer, elapsed)) return;
    auto status = answer.status / 100 == 2 ? passing : critical;
    if (answer.status == 429) status = warning;
    done({status,
          fmt::format("HTTP {} {}: {} Output: {}", request.method.empty() ? "GET" : request.method, url(),
                      answer.status, answer.body),
          /*was_heard=*/true, /*is_own_failure=*/false, /*was_redirected=*/redirects_left != redirects_max});
  }

  /// Follows an HTTP redirect. Returns false if the answer is not a redirect that should be followed.
  bool follow_redirect(const daemon::port_answer& answer, duration elapsed) {
    if (answer.status / 100 != 3 || answer.location.empty()) return false;
    if (!wanted.check.follows_redirects || redirects_left-- == 0) return false;
    std::vector<std::string> login;
    const auto current = target_at("", login);
    auto target = target_at(answer.location, login);
    if (!current || !target) return false;
    // Compare two hosts that libcurl has normalized, and keep the check's own spelling for the same host.
    if (target->host == current->host) {
      target->host = request.host;
    } else {
      request.headers = std::move(login);  // do not send the check's headers to another host: they may hold secrets
      request.tls_server_name.clear();
    }
    if (answer.status <= 303 && request.method != "HEAD") request.method = request.body = "";
    request.timeout -= std::min<duration>(request.timeout, std::chrono::ceil<std::chrono::milliseconds>(elapsed));
    call(*target);
    return true;
  }

  /// Returns where `location` leads from the current request. A login in it becomes a header in `login`.
  [[nodiscard]] std::optional<catalog::descriptor::health_check> target_at(std::string_view location,
                                                                           std::vector<std::string>& login) const {
    auto resolved = daemon::resolve_location(origin() + request.path, location).value_or("");
    catalog::descriptor::move_login_to_header(resolved, login);
    // Require an HTTP URL, because `parse_check_target` alone would also accept other protocols.
    return split_url(resolved) ? catalog::descriptor::parse_check_target(resolved) : std::nullopt;
  }

  [[nodiscard]] std::string authority() const { return catalog::authority_of(request.host, request.port); }

  [[nodiscard]] std::string origin() const { return (request.has_tls ? "https://" : "http://") + authority(); }

  /// Returns the request's URL without the query string, which may hold a secret.
  [[nodiscard]] std::string url() const { return origin() + request.path.substr(0, request.path.find('?')); }
};

}  // namespace

void check_runner::run(const services::probe& wanted, address_guard guard,
                       std::function<void(services::probe_outcome)> done) {
  const auto started = checker();
  if (!started) return done({.output = started.error().message, .is_own_failure = true});
  const auto& check = wanted.check;
  daemon::port_check request;
  request.timeout = std::chrono::milliseconds{check.timeout_ms};
  request.verifies_tls = check.verifies_tls;
  request.tls_server_name = check.at_agent.tls_server_name;
  request.method = check.method;
  request.headers = check.headers;
  request.body = check.body;
  request.wanted_body_bytes = catalog::check_output_bytes_max;
  probe_run{**started, wanted, std::move(guard), std::move(done), std::move(request)}.call(wanted.targets.front());
}

void check_runner::run(const catalog::descriptor::health_check& check, std::function<void(const result<void>&)> done) {
  const auto started = checker();
  if (!started) return done(fail(started.error()));
  daemon::port_check request;
  request.timeout = check.timeout;
  aim_at(check, request);
  if (!is_grpc(check)) return (*started)->run(std::move(request), std::move(done));
  auto judge = [authority = catalog::authority_of(check.host, check.port),
                done = std::move(done)](const result<daemon::port_answer>& answer) {
    if (!answer) return done(fail(answer.error()));
    const auto serves = daemon::read_grpc_health(*answer);
    done(serves ? serves : fail(errc::unavailable, "{}: {}", authority, serves.error().message));
  };
  (*started)->ask(std::move(request), std::move(judge));
}

result<daemon::port_checker*> check_runner::checker() {
  const mutex_guard lock{start_mutex_};
  try {
    if (started_ == nullptr) started_ = &checker_.emplace();
  } catch (const std::runtime_error& failure) {
    return fail(errc::limit_exceeded, "cannot start the health checker: {}", std::string_view{failure.what()});
  }
  return started_;
}

}  // namespace muster::grid::registry::probes
