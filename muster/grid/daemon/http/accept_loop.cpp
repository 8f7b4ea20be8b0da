#include "muster/grid/daemon/http/accept_loop.hpp"

#include <utility>

#include "muster/grid/daemon/http/asio_sockets.hpp"
#include "muster/net/sockets.hpp"

namespace muster::grid::daemon {

accept_loop::accept_loop(boost::asio::io_context& context, std::vector<os::file_descriptor> sockets,
                         handler on_accepted)
    : on_accepted_{std::move(on_accepted)} {
  for (auto& socket : sockets) {
    accept(listeners_.emplace_back(to_asio<boost::asio::ip::tcp::acceptor>(context, std::move(socket))));
  }
}

std::vector<os::file_descriptor> accept_loop::release() {
  std::vector<os::file_descriptor> out;
  for (auto& one : listeners_) {
    one.retry_timer.cancel();
    if (one.acceptor.is_open()) out.emplace_back(one.acceptor.release());
  }
  return out;
}

void accept_loop::accept(listener& one) {
  // An error code does not always show a release, because that cannot cancel an operation that has already completed.
  if (!is_open()) return;
  one.acceptor.async_accept([this, &one](boost::system::error_code failure, boost::asio::ip::tcp::socket socket) {
    if (!failure) on_accepted_(std::move(socket));
    if (!failure || !is_open()) return accept(one);
    one.retry_timer.expires_after(net::accept_pause);
    one.retry_timer.async_wait([this, &one](boost::system::error_code) { accept(one); });
  });
}

}  // namespace muster::grid::daemon
