#include "muster/ice/transport/cluster_servant.hpp"

#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/transport/node_certificate.hpp"

namespace muster::ice {

std::shared_ptr<const std::string> peer_names::name_of(const Ice::ConnectionPtr& connection) {
  {
    const reader_lock lock{mutex_};
    if (const auto found = by_connection_.find(connection.get()); found != by_connection_.end()) return found->second;
  }
  const auto parsed = node_name_in_certificate(connection);
  auto name = parsed ? std::make_shared<const std::string>(*parsed) : nullptr;
  {
    const mutex_guard lock{mutex_};
    by_connection_.insert_or_assign(connection.get(), name);
  }
  // Remove the cache entry when the connection closes, before another connection can get the same pointer value. If
  // the connection is already closed, Ice still calls the callback, from its thread pool.
  connection->setCloseCallback([weak = weak_from_this()](const Ice::ConnectionPtr& closed) {
    if (const auto self = weak.lock()) {
      const mutex_guard lock{self->mutex_};
      self->by_connection_.erase(closed.get());
    }
  });
  return name;
}

cluster_servant::cluster_servant(std::shared_ptr<net::link_context> context)
    : context_{std::move(context)}, names_{std::make_shared<peer_names>()} {}

void cluster_servant::deliver(std::pair<const Ice::Byte*, const Ice::Byte*> frame, const Ice::Current& current) {
  const byte_view content = to_view(frame);
  if (content.size() > context_->frame_bytes_max) {
    ++context_->counters.oversized;
    return;
  }
  if (!context_->is_secure) {
    context_->receiver.handle_frame({content.begin(), content.end()}, /*authenticated_name=*/{});
    return;
  }
  const auto name = current.con ? names_->name_of(current.con) : nullptr;
  if (name == nullptr) return context_->report_unnamed();
  context_->receiver.handle_frame({content.begin(), content.end()}, *name);
}

}  // namespace muster::ice
