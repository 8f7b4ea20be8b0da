#include "muster/grid/node/processes/start_records.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <set>
#include <sstream>

#include "muster/os/native_address.hpp"

namespace muster::grid::node::processes {
namespace {

/// The range from which the node chooses ports. It is below both the ephemeral ports and Kubernetes' NodePort range.
constexpr std::size_t first_chosen_port = 20'000;
constexpr std::size_t chosen_ports = 10'000;

bool can_bind(const std::string& host, std::uint16_t port) {
  const auto address = os::native_address::parse(host, port).value();
  const os::file_descriptor socket{::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0)};
  if (!socket) return errno == EAFNOSUPPORT;
  // Set SO_REUSEADDR, so that this test fails only if the program itself could not bind the port again. Connections in
  // TIME_WAIT block a port for a minute, unless both the old and the new socket have that option.
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  return ::bind(socket.get(), address.data(), address.size()) == 0 || errno != EADDRINUSE;
}

bool is_free_port(std::uint16_t port) { return can_bind("0.0.0.0", port) && can_bind("::", port); }

}  // namespace

bool is_taken_on_loopback(std::uint16_t port) { return !can_bind("127.0.0.1", port) || !can_bind("::1", port); }

result<void> start_records::load() {
  const auto servers = record_dir_.names();
  if (!servers) return fail(servers.error());
  for (const auto& server : *servers) {
    const auto text = record_dir_.read(server, /*bytes_max=*/2048);
    if (!text) return fail(text.error());
    start_facts facts;
    std::istringstream line{text->substr(0, text->find('\n'))};
    if (!(line >> facts.port >> facts.error_offset)) continue;
    for (std::string name; line >> name;) line >> facts.more_ports[name];
    const mutex_guard lock{mutex_};
    by_server_[server] = facts;
  }
  return {};
}

start_facts start_records::last_of(const std::string& server) const {
  const mutex_guard lock{mutex_};
  const auto found = by_server_.find(server);
  return found != by_server_.end() ? found->second : start_facts{};
}

result<start_facts> start_records::choose_ports(const std::string& server,
                                                const catalog::descriptor::program_traits& wanted) {
  const mutex_guard lock{mutex_};
  auto& own = by_server_[server];
  if (!wanted.has_chosen_port) own.port = 0;
  std::erase_if(own.more_ports, [&](const auto& named) { return !wanted.more_ports.contains(named.first); });
  auto outcome = wanted.has_chosen_port ? renew(server, own.port) : result<void>{};
  for (const auto& name : wanted.more_ports) {
    if (outcome) outcome = renew(server, own.more_ports[name]);
  }
  return outcome.transform([&] { return own; });
}

result<void> start_records::renew(const std::string& server, std::uint16_t& own) {
  if (own != 0 && is_free_port(own)) return {};
  std::set<std::uint16_t> taken;
  for (const auto& [id, facts] : by_server_) {
    taken.insert(facts.port);
    for (const auto& [name, number] : facts.more_ports) taken.insert(number);
  }
  // The path is part of the hash, so that two nodes on one machine begin at different ports.
  const auto start = std::hash<std::string>{}(record_dir_.path_of(server)) % chosen_ports;
  for (std::size_t step = 0; step < chosen_ports; ++step) {
    const auto port = static_cast<std::uint16_t>(first_chosen_port + (start + step) % chosen_ports);
    if (taken.contains(port) || !is_free_port(port)) continue;
    own = port;
    return {};
  }
  return fail(errc::unavailable, "cannot choose a port for the server, because no port from {} to {} is free",
              first_chosen_port, first_chosen_port + chosen_ports - 1);
}

void start_records::store(const std::string& server, const start_facts& facts) {
  if (facts == start_facts{}) {
    ::unlinkat(record_dir_.fd(), server.c_str(), 0);
    const mutex_guard lock{mutex_};
    by_server_.erase(server);
    return;
  }
  auto text = fmt::format("{} {}", facts.port, facts.error_offset);
  for (const auto& [name, number] : facts.more_ports) text += fmt::format(" {} {}", name, number);
  text += '\n';
  const auto record = record_dir_.open_file(server, O_WRONLY | O_CREAT);
  // The file is not truncated, so a full disk cannot lose the record. Old bytes after the line break are ignored.
  if (record) std::ignore = ::write(record.get(), text.data(), text.size());
  const mutex_guard lock{mutex_};
  by_server_[server] = facts;
}

}  // namespace muster::grid::node::processes
