#include "muster/grid/probes/service_prober.hpp"

#include <ifaddrs.h>
#include <netdb.h>
#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>
#include "muster/base/url.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::probes {
namespace {

using descriptor::check_protocol;

std::vector<config::ip_address> interface_addresses() {
  std::vector<config::ip_address> out;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return out;
  for (const auto* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr) continue;
    std::array<char, NI_MAXHOST> text{};
    const socklen_t size = one->ifa_addr->sa_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
    if (::getnameinfo(one->ifa_addr, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) continue;
    if (const auto address = config::parse_ip_address(text.data())) out.push_back(*address);
  }
  ::freeifaddrs(all);
  return out;
}

/// Without the query, which may hold a secret.
std::string url_of(const os::port_check& request) {
  return fmt::format("{}://{}{}", request.has_tls ? "https" : "http", catalog::authority_of(request.host, request.port),
                     request.path.substr(0, request.path.find('?')));
}

std::optional<descriptor::health_check> redirect_target(const os::port_check& request, const std::string& location) {
  const auto authority = catalog::authority_of(request.host, request.port);
  return descriptor::parse_check_target(resolve_location({request.has_tls, authority, request.path, ""}, location));
}

/// One probe on its way through redirects, and through the other endpoints of an adapter.
struct probe_run {
  os::port_checker& checker;
  services::probe wanted;
  std::function<void(services::probe_outcome)> done;
  os::port_check request;
  int redirects_left{10};

  void call(const descriptor::health_check& target) {
    request.host = target.host;
    request.port = target.port;
    request.path = target.path;
    request.has_tls = target.protocol == check_protocol::https;
    checker.ask(request, [next = *this, start = os::now()](const result<os::port_answer>& answer) mutable {
      answer ? next.judge(*answer, os::now() - start) : next.give_up(answer.error().message);
    });
  }

  void give_up(const std::string& failure) {
    wanted.targets.erase(wanted.targets.begin());
    wanted.targets.empty() ? done({.output = failure}) : call(wanted.targets.front());
  }

  void judge(const os::port_answer& answer, duration elapsed) {
    using enum catalog::health;
    if (request.path.empty()) {
      return done({passing, fmt::format("TCP connect {}: Success", catalog::authority_of(request.host, request.port)),
                   /*was_heard=*/true});
    }
    const bool redirects =
        answer.status / 100 == 3 && !answer.location.empty() && wanted.check.follows_redirects && redirects_left-- > 0;
    if (const auto target = redirects ? redirect_target(request, answer.location) : std::nullopt) {
      if (target->host != request.host) request.headers.clear();  // they may hold secrets
      if (answer.status <= 303 && request.method != "HEAD") request.method = request.body = "";
      request.timeout -= std::min<duration>(request.timeout, std::chrono::ceil<std::chrono::milliseconds>(elapsed));
      return call(*target);
    }
    const auto status = answer.status / 100 == 2 ? passing : answer.status == 429 ? warning : critical;
    done({status,
          fmt::format("HTTP {} {}: {} Output: {}", request.method.empty() ? "GET" : request.method, url_of(request),
                      answer.status, answer.body),
          /*was_heard=*/true});
  }
};

}  // namespace

std::shared_ptr<const services::machine> service_prober::own_machine() {
  if (const auto now = os::now(); now >= machine_expires_) {
    machine_expires_ = now + std::chrono::seconds{5};
    machine_ = std::make_shared<const services::machine>(services::machine{os::host_name(), interface_addresses()});
  }
  return machine_;
}

void service_prober::run(const services::probe& wanted, std::function<void(services::probe_outcome)> done) {
  if (!checker_) checker_.emplace();
  const auto& check = wanted.check;
  os::port_check request;
  request.timeout = std::chrono::milliseconds{check.timeout_ms};
  request.verifies_tls = check.verifies_tls;
  request.method = check.method;
  request.headers = check.headers;
  request.body = check.body;
  request.wanted_body_bytes = catalog::check_output_bytes_max;
  if (!wanted.is_of_adapter) {
    request.may_call = [this, origin = check.origin, own = own_machine()](const std::string& address) {
      return services::may_call(config::parse_ip_address(address).value(), origin, *own, settings_);
    };
  }
  probe_run{*checker_, wanted, std::move(done), std::move(request)}.call(wanted.targets.front());
}

}  // namespace muster::probes
