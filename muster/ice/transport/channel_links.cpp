#include "muster/ice/transport/channel_links.hpp"

#include <utility>

namespace muster::ice {

using cluster::send_outcome;

channel_links::channel_links(std::shared_ptr<net::link_context> context, Ice::CommunicatorPtr communicator,
                             std::size_t in_flight_bytes_max)
    : context_{std::move(context)}, communicator_{std::move(communicator)}, in_flight_bytes_max_{in_flight_bytes_max} {}

send_outcome channel_links::send(const std::string& address, const cluster::shared_frame& frame) {
  while (true) {
    const auto link = find_or_make(address);
    if (!link) return send_outcome::accepted;  // unusable address: drop the frame, as a retry would not help
    switch (link->send(frame)) {
      case cluster_link::send_result::accepted: return send_outcome::accepted;
      case cluster_link::send_result::refused: ++context_->counters.refused; return send_outcome::refused;
      case cluster_link::send_result::retired: break;  // `handle_idle` has just removed the link; make a new one
    }
  }
}

std::size_t channel_links::in_flight_bytes(const std::string& address) const {
  const auto link = find(address);
  return link ? link->in_flight_bytes() : 0;
}

void channel_links::check_expected_node(const std::string& address) {
  if (const auto link = find(address)) link->check_expected_node();
}

void channel_links::connect(const std::string& address) {
  if (const auto link = find_or_make(address)) link->connect_if_idle();
}

void channel_links::disconnect(const std::string& address) {
  if (const auto link = find(address)) link->disconnect();
}

void channel_links::close() {
  for (const auto& link : all_links()) link->close();
}

void channel_links::abort() {
  for (const auto& link : all_links()) link->abort();
}

std::vector<std::shared_ptr<cluster_link>> channel_links::all_links() const {
  std::vector<std::shared_ptr<cluster_link>> out;
  const mutex_guard lock{mutex_};
  out.reserve(links_.size());
  for (const auto& [address, link] : links_) out.push_back(link);
  return out;
}

std::shared_ptr<cluster_link> channel_links::find(const std::string& address) const {
  const mutex_guard lock{mutex_};
  const auto found = links_.find(address);
  return found == links_.end() ? nullptr : found->second;
}

std::shared_ptr<cluster_link> channel_links::find_or_make(const std::string& address) {
  if (auto existing = find(address)) return existing;
  const auto parsed = context_->usable_address(address);
  if (!parsed) return nullptr;
  const mutex_guard lock{mutex_};
  auto& link = links_[address];
  if (!link) {
    link = std::make_shared<cluster_link>(context_, communicator_, address, parsed->text, in_flight_bytes_max_,
                                          [weak = weak_from_this()](const std::shared_ptr<cluster_link>& idle) {
                                            if (const auto self = weak.lock()) self->handle_idle(idle);
                                          });
  }
  return link;
}

void channel_links::handle_idle(const std::shared_ptr<cluster_link>& link) {
  const mutex_guard lock{mutex_};
  const auto found = links_.find(link->address());
  if (found != links_.end() && found->second == link && link->try_retire()) links_.erase(found);
}

}  // namespace muster::ice
