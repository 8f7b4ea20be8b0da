#include "muster/ice/nodes/link_table.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include <Muster/Node.h>

#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::ice {
namespace {

constexpr std::size_t fragment_bytes_max = std::size_t{32} << 10U;
/// The first message has a lower limit, because the peer has not identified itself yet.
constexpr std::size_t first_message_bytes_max = std::size_t{1} << 20U;
constexpr std::size_t message_bytes_max = std::size_t{256} << 20U;

std::string why_closed(const Ice::ConnectionPtr& connection) {
  try {
    connection->throwException();
  } catch (const Ice::CloseConnectionException&) {
    // The peer closed it cleanly.
  } catch (const Ice::LocalException&) {
    return to_text(std::current_exception());
  }
  return "the peer closed the connection";
}

}  // namespace

struct link_table::link {
  link_id id;
  Ice::ConnectionPtr connection;
  std::shared_ptr<Muster::NodeLinkPrx> peer;
  std::atomic<std::size_t> unsent_bytes{0};
  std::atomic<bool> is_closing{false};
  std::string close_reason;  ///< guarded by the table's mutex

  // Only the connection's requests use these two members, and Ice dispatches those one at a time.
  bytes incoming;
  std::size_t incoming_bytes_max{first_message_bytes_max};
};

class link_table::servant final : public Muster::NodeLink {
 public:
  explicit servant(link_table& links) : links_{links} {}

  void deliverAsync(std::pair<const Ice::Byte*, const Ice::Byte*> content, bool is_last, std::function<void()> response,
                    std::function<void(std::exception_ptr)> /*refuse*/, const Ice::Current& current) override {
    if (current.con) links_.receive(current.con, to_view(content), is_last);
    response();
  }

 private:
  link_table& links_;
};

link_table::link_table(const std::string& instance_name, handlers on)
    : identity_{"MusterNodeLink", instance_name}, on_{std::move(on)} {}

std::shared_ptr<Ice::Object> link_table::make_servant() { return std::make_shared<servant>(*this); }

void link_table::add(link_id id, const Ice::ConnectionPtr& connection) {
  const auto added = std::make_shared<link>();
  added->id = id;
  added->connection = connection;
  try {
    added->peer = Ice::uncheckedCast<Muster::NodeLinkPrx>(connection->createProxy(identity_)->ice_oneway());
    {
      const std::lock_guard lock{mutex_};
      by_id_[id] = by_connection_[connection] = added;
    }
    // Ice's connection management is off, because the session between node and replica has its own pings and timeout.
    connection->setACM(Ice::nullopt, Ice::ACMClose::CloseOff, Ice::ACMHeartbeat::HeartbeatOff);
    connection->setCloseCallback([this](const Ice::ConnectionPtr& closed) { forget(closed); });
  } catch (const Ice::CommunicatorDestroyedException&) {
    // The process is shutting down.
  }
}

void link_table::send(link_id id, byte_view message) {
  const auto to = find(id);
  if (!to || to->is_closing) return;
  if (to->unsent_bytes > message_bytes_max) return close(id, "the peer does not read its messages");
  try {
    while (!message.empty()) {
      const auto fragment = message.first(std::min(message.size(), fragment_bytes_max));
      message = message.subspan(fragment.size());
      to->unsent_bytes += fragment.size();
      to->peer->deliverAsync(
          to_range(fragment), message.empty(), nullptr,
          [this, id](const std::exception_ptr& failure) { close(id, to_text(failure)); },
          [to, size = fragment.size()](bool) { to->unsent_bytes -= size; });
    }
  } catch (const Ice::LocalException&) {
    close(id, to_text(std::current_exception()));
  }
}

void link_table::close(link_id id, std::string reason) {
  const auto closing = find(id);
  if (!closing || closing->is_closing.exchange(true)) return;
  {
    const std::lock_guard lock{mutex_};
    closing->close_reason = std::move(reason);
  }
  // A graceful close would wait until the peer has read all queued messages. So close forcefully if many bytes are
  // still queued.
  const bool is_stuck = closing->unsent_bytes > first_message_bytes_max;
  closing->connection->close(is_stuck ? Ice::ConnectionClose::Forcefully : Ice::ConnectionClose::Gracefully);
}

void link_table::receive(const Ice::ConnectionPtr& connection, byte_view fragment, bool is_last) {
  auto from = find(connection);
  if (!from && on_.accept) {
    add(on_.accept(), connection);
    from = find(connection);
  }
  if (!from || from->is_closing) return;
  if (from->incoming.size() + fragment.size() > from->incoming_bytes_max) {
    return close(from->id, fmt::format("the peer sent a message of more than {} bytes", from->incoming_bytes_max));
  }
  from->incoming.insert(from->incoming.end(), fragment.begin(), fragment.end());
  if (!is_last) return;
  from->incoming_bytes_max = message_bytes_max;
  on_.received(from->id, connection, std::exchange(from->incoming, {}));
}

void link_table::forget(const Ice::ConnectionPtr& connection) {
  std::unique_lock lock{mutex_};
  const auto gone = by_connection_.extract(connection);
  if (!gone) return;
  const auto id = gone.mapped()->id;
  const auto reason = gone.mapped()->close_reason;
  by_id_.erase(id);
  lock.unlock();
  on_.closed(id, reason.empty() ? why_closed(connection) : reason);
}

std::shared_ptr<link_table::link> link_table::find(link_id id) const {
  const std::lock_guard lock{mutex_};
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

std::shared_ptr<link_table::link> link_table::find(const Ice::ConnectionPtr& connection) const {
  const std::lock_guard lock{mutex_};
  const auto found = by_connection_.find(connection);
  return found == by_connection_.end() ? nullptr : found->second;
}

}  // namespace muster::ice
