#include "sim/whole_grid/network.hpp"

#include "muster/grid/locator/ice_encoding.hpp"

namespace muster::sim::whole_grid {
namespace {

constexpr std::int32_t replica_port = 4061;
constexpr duration retransmission_interval = milliseconds{400};
constexpr duration connection_timeout = seconds{15};
constexpr duration search_timeout = seconds{2};

}  // namespace

grid::catalog::encoded_proxy proxy_of(node_index machine) {
  const auto header = grid::catalog::encoded_proxy::indirect({"replica", ""}, /*adapter_id=*/"");
  bytes out{header.view().header.begin(), header.view().header.end()};
  out.insert(out.end(), {/*endpoints=*/1, /*tcp=*/1, 0});
  const auto start = grid::locator::begin_encapsulation(out, grid::locator::encoding::v1_1);
  grid::locator::append_string(out, machine_names.at(machine));
  grid::locator::append_i32(out, replica_port);
  constexpr std::int32_t timeout_ms = 60'000;
  grid::locator::append_i32(out, timeout_ms);
  out.push_back(/*compress=*/0);
  grid::locator::end_encapsulation(out, start);
  return grid::catalog::encoded_proxy::read(out).value();
}

node_index machine_at(const grid::catalog::encoded_proxy& proxy) {
  const auto host = grid::catalog::ip_endpoints_of(proxy.view()).at(0).host;
  return static_cast<node_index>(std::ranges::find(machine_names, host) - machine_names.begin());
}

std::string locator_address_of(node_index machine) {
  return fmt::format("{}:{}", machine_names.at(machine), replica_port);
}

/// Side 0 has called side 1.
struct network::connection {
  struct end {
    node_index machine{};
    grid::trust::credential certificate{};
    socket* owner{nullptr};
    std::deque<std::optional<packet>> inbox{};  ///< nothing stands for the other end's close
    bool is_due{false};
    instant waits_since{instant_never};

    void close() {
      // The callback may destroy the socket.
      if (auto* closing = std::exchange(owner, nullptr)) std::function{closing->on_closed}();
    }
  };
  std::array<end, 2> ends;
  std::optional<caller> unaccepted;
  bool is_broken{false};
};

network::socket::socket(network& net, std::shared_ptr<connection> line, std::size_t side)
    : network_{net}, line_{std::move(line)}, side_{side} {
  line_->ends.at(side_).owner = this;
}

network::socket::~socket() {
  if (std::exchange(line_->ends.at(side_).owner, nullptr) != nullptr) network_.enqueue(line_, 1 - side_, std::nullopt);
}

const grid::trust::credential& network::socket::peer_certificate() const {
  return line_->ends.at(1 - side_).certificate;
}

void network::socket::break_if_revoked(const grid::trust::revocations& list) {
  if (!grid::trust::is_revoked(list, peer_certificate()) || std::exchange(line_->is_broken, true)) return;
  for (const std::size_t side : {0U, 1U}) network_.enqueue(line_, side, std::nullopt);
}

network::network(run_state& run) : run_{run} {
  for (node_index machine = 0; machine < machine_names.size(); ++machine) renew_certificate(machine);
}

void network::renew_certificate(node_index machine) {
  is_revoked_.at(machine) = false;
  certificates_.at(machine) = {std::string{machine_names.at(machine)}, machine < server_count || machine == spare,
                               run_.wall_clock_ms()};
}

void network::set_cut(node_index one, node_index other, bool is_cut) {
  links_.set_cut(one, other, is_cut && one != other);
  links_.set_cut(other, one, is_cut && one != other);
}

bool network::is_cut(node_index from, node_index to) const {
  return links_.is_cut(from, to) || is_revoked(from) || is_revoked(to);
}

bool network::reaches(node_index from, node_index to) const { return carries(from, to) && !is_cut(from, to); }

bool network::carries(node_index from, node_index to) const {
  return has_power_.at(from) && has_power_.at(to) && !links_.is_cut(from, to);
}

network::socket_pointer network::connect(node_index from, node_index to, caller kind,
                                         const std::optional<grid::trust::credential>& stolen) {
  const connection line{{{{from, stolen.value_or(certificate_of(from))}, {to, certificate_of(to)}}}, kind};
  return std::make_unique<socket>(*this, std::make_shared<connection>(line), 0);
}

void network::enqueue(const std::shared_ptr<connection>& line, std::size_t side, std::optional<packet> content) {
  auto& receiver = line->ends.at(side);
  receiver.inbox.push_back(std::move(content));
  if (std::exchange(receiver.is_due, true)) return;
  run_.clock.after(links_.delay(), [this, line, side] { deliver(line, side); });
}

void network::deliver(const std::shared_ptr<connection>& line, std::size_t side) {
  auto& receiver = line->ends.at(side);
  auto& sender = line->ends.at(1 - side);
  if (!can_call(line->ends[0].machine, line->ends[1].machine, port::internal)) {
    if (!has_power_.at(sender.machine)) receiver.inbox = {std::nullopt};
    receiver.waits_since = std::min(receiver.waits_since, run_.now());
    if (run_.now() - receiver.waits_since < connection_timeout) {
      return run_.clock.after(retransmission_interval, [this, line, side] { deliver(line, side); });
    }
    sender.close();
    return receiver.close();
  }
  receiver.is_due = false;
  receiver.waits_since = instant_never;
  const auto& ports = listeners_.at(receiver.machine);
  if (const auto kind = side == 1 ? std::exchange(line->unaccepted, std::nullopt) : std::nullopt; kind && ports) {
    ports->accept(*kind, std::make_unique<socket>(*this, line, side));
  }
  for (auto& content : std::exchange(receiver.inbox, {})) {
    if (!content || line->is_broken) {
      receiver.close();
    } else if (receiver.owner != nullptr) {
      std::function{receiver.owner->on_packet}(*std::move(content));
    } else if (sender.owner != nullptr) {
      enqueue(line, 1 - side, std::nullopt);
    }
  }
}

void network::ask_locator(node_index from, node_index to, const std::function<void(const replica_list&)>& done) {
  if (!can_call(from, to, port::client)) return run_.clock.after(search_timeout, [done] { done(std::nullopt); });
  run_.clock.after(2 * links_.delay(),
                   [this, to, done] { done(listeners_.at(to) ? listeners_.at(to)->locate() : std::nullopt); });
}

}  // namespace muster::sim::whole_grid
