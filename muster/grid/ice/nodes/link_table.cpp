#include "muster/grid/ice/nodes/link_table.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include <Muster/Node.h>

#include "muster/grid/ice/trust/local_peers.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {
namespace {

constexpr std::size_t fragment_bytes_max = std::size_t{32} << 10U;
/// The size limit of a link's first incoming message. It is low because the peer has not identified itself yet.
constexpr std::size_t first_message_bytes_max = std::size_t{1} << 20U;
constexpr std::size_t message_bytes_max = std::size_t{256} << 20U;

std::string describe_close(const Ice::ConnectionPtr& connection) {
  try {
    connection->throwException();
  } catch (const Ice::CloseConnectionException&) {
    // The peer closed the connection gracefully, so use the default text below.
  } catch (const Ice::LocalException&) {
    return muster::ice::to_text(std::current_exception());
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

  // `incoming` and `incoming_bytes_max` need no lock: only `receive` uses them, and Ice dispatches the requests of a
  // connection one at a time.
  bytes incoming;
  std::size_t incoming_bytes_max{first_message_bytes_max};
};

class link_table::servant final : public Muster::NodeLink {
 public:
  explicit servant(link_table& links) : links_{links} {}

  void deliverAsync(std::pair<const Ice::Byte*, const Ice::Byte*> content, bool is_last, std::function<void()> response,
                    std::function<void(std::exception_ptr)> /*exception*/, const Ice::Current& current) override {
    if (current.con) links_.receive(current, muster::ice::to_view(content), is_last);
    response();
  }

 private:
  link_table& links_;
};

link_table::link_table(const std::string& instance_name, handlers callbacks)
    : identity_{"MusterNodeLink", instance_name}, handlers_{std::move(callbacks)} {}

std::shared_ptr<Ice::Object> link_table::make_servant() { return std::make_shared<servant>(*this); }

void link_table::add(link_id id, const Ice::ConnectionPtr& connection) {
  const auto new_link = std::make_shared<link>();
  new_link->id = id;
  new_link->connection = connection;
  try {
    new_link->peer = Ice::uncheckedCast<Muster::NodeLinkPrx>(
        connection->createProxy(identity_)->ice_oneway()->ice_context(credentials_for(connection)));
    {
      const mutex_guard lock{mutex_};
      by_id_[id] = by_connection_[connection] = new_link;
    }
    // Turn off Ice's heartbeats and idle timeout, because nodes and replicas have their own pings and timeout.
    connection->setACM(Ice::nullopt, Ice::ACMClose::CloseOff, Ice::ACMHeartbeat::HeartbeatOff);
    connection->setCloseCallback([this](const Ice::ConnectionPtr& closed) { handle_closed(closed); });
  } catch (const Ice::CommunicatorDestroyedException&) {
    // Ignore the exception, because the process is shutting down.
  }
}

void link_table::send(link_id id, byte_view message) {
  const auto target = find(id);
  if (!target || target->is_closing) return;
  if (target->unsent_bytes > message_bytes_max) {
    return close(
        id, "the peer does not read its messages, so the send queue is full; check whether it hangs or is overloaded");
  }
  try {
    while (!message.empty()) {
      const auto fragment = message.first(std::min(message.size(), fragment_bytes_max));
      message = message.subspan(fragment.size());
      target->unsent_bytes += fragment.size();
      target->peer->deliverAsync(
          muster::ice::to_range(fragment), /*isLast=*/message.empty(), /*response=*/nullptr,
          [this, id](const std::exception_ptr& failure) { close(id, muster::ice::to_text(failure)); },
          [target, size = fragment.size()](bool) { target->unsent_bytes -= size; });
    }
  } catch (const Ice::LocalException&) {
    close(id, muster::ice::to_text(std::current_exception()));
  }
}

void link_table::close(link_id id, std::string reason) {
  const auto target = find(id);
  if (!target || target->is_closing.exchange(true)) return;
  {
    const mutex_guard lock{mutex_};
    target->close_reason = std::move(reason);
  }
  // A graceful close would wait until the peer has read all queued messages. So close forcefully if many bytes are
  // still queued; `first_message_bytes_max` just happens to be a suitable threshold.
  const bool is_stuck = target->unsent_bytes > first_message_bytes_max;
  target->connection->close(is_stuck ? Ice::ConnectionClose::Forcefully : Ice::ConnectionClose::Gracefully);
}

void link_table::receive(const Ice::Current& request, byte_view fragment, bool is_last) {
  auto sender = find(request.con);
  if (!sender && handlers_.accept) {
    add(handlers_.accept(), request.con);
    sender = find(request.con);
  }
  if (!sender || sender->is_closing) return;
  if (sender->incoming.size() + fragment.size() > sender->incoming_bytes_max) {
    return close(sender->id, fmt::format("the peer sent a message of more than {} bytes, which is the limit",
                                         sender->incoming_bytes_max));
  }
  sender->incoming.insert(sender->incoming.end(), fragment.begin(), fragment.end());
  if (!is_last) return;
  sender->incoming_bytes_max = message_bytes_max;
  handlers_.received(sender->id, request, std::exchange(sender->incoming, {}));
}

void link_table::handle_closed(const Ice::ConnectionPtr& connection) {
  mutex_lock lock{mutex_};
  const auto entry = by_connection_.extract(connection);
  if (!entry) return;
  const auto id = entry.mapped()->id;
  const auto reason = entry.mapped()->close_reason;
  by_id_.erase(id);
  lock.unlock();
  handlers_.closed(id, reason.empty() ? describe_close(connection) : reason);
}

std::shared_ptr<link_table::link> link_table::find(link_id id) const {
  const mutex_guard lock{mutex_};
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

std::shared_ptr<link_table::link> link_table::find(const Ice::ConnectionPtr& connection) const {
  const mutex_guard lock{mutex_};
  const auto found = by_connection_.find(connection);
  return found == by_connection_.end() ? nullptr : found->second;
}

}  // namespace muster::grid::ice
