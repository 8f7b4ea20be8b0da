#include "muster/grid/local_locator/listener.hpp"

#include <string>
#include "muster/grid/local_locator/port_choice.hpp"
#include "muster/grid/node/processes/state_file.hpp"

namespace muster::local_locator {
namespace {

using boost::asio::ip::tcp;

result<tcp::acceptor> listen_at(boost::asio::io_context& context, const tcp::endpoint& endpoint,
                                os::passed_sockets& inherited) {
  try {
    auto socket = inherited.take_bound(SOCK_STREAM, endpoint.data(), endpoint.size());
    return socket ? tcp::acceptor{context, endpoint.protocol(), socket.release()} : tcp::acceptor{context, endpoint};
  } catch (const boost::system::system_error& failure) {
    return fail(errc::unavailable, "{}:{} cannot be opened ({})", endpoint.address().to_string(), endpoint.port(),
                failure.code().message());
  }
}

}  // namespace

result<tcp::acceptor> listen(boost::asio::io_context& context, const config::host_and_port& wanted,
                             const std::filesystem::path& file, os::passed_sockets& inherited, event_log& log) {
  const auto address = boost::asio::ip::make_address(wanted.host);
  const os::state_file choice{file, envelope::bare_form::text};
  const auto stored = choice.load(log);
  if (!stored) return fail(stored.error());
  const auto before = parse_port_choice(std::string{stored->content.begin(), stored->content.end()});
  const auto first = before.chosen != 0 && before.wanted == wanted.port ? before.chosen : wanted.port;
  auto acceptor = listen_at(context, {address, first}, inherited);
  if (!acceptor && first != wanted.port) acceptor = listen_at(context, {address, wanted.port}, inherited);
  if (!acceptor) acceptor = listen_at(context, {address, 0}, inherited);
  if (!acceptor) return acceptor;
  const auto port = acceptor->local_endpoint().port();
  if (port == first) return acceptor;
  const auto text = format_port_choice({.wanted = wanted.port, .chosen = port});
  const auto saved = choice.save(bytes{text.begin(), text.end()});
  if (first == 0 && saved) return acceptor;
  const auto reason = first == 0 ? "no port is configured" : fmt::format("the port {} is not free", first);
  log.write(event{severity::warning, "locator_port_changed"}.with(
      "message",
      fmt::format(
          "{}, so the local locator listens at {}{}", reason, port,
          saved ? "" : " until the next start, because the new port cannot be saved: " + saved.error().message)));
  return acceptor;
}

}  // namespace muster::local_locator
