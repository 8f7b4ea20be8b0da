#include "muster/grid/front_end/dns/server/datagram_batch.hpp"

#include <netinet/in.h>
#include <algorithm>
#include <cstring>

namespace muster::grid::front_end::dns {
namespace {

msghdr header_for(return_path& path, iovec& data) {
  msghdr message{};
  message.msg_name = path.sender.data();
  message.msg_namelen = static_cast<socklen_t>(path.sender.capacity());
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = path.own_address.data();
  message.msg_controllen = path.own_address_bytes;
  return message;
}

/// Clears the interface index in the control message, so that routing chooses the reply's interface. It may differ from
/// the one on which the query arrived.
void clear_interface(const msghdr& message) {
  auto* control = CMSG_FIRSTHDR(&message);
  if (control == nullptr) return;
  const auto offset =
      control->cmsg_level == IPPROTO_IP ? offsetof(in_pktinfo, ipi_ifindex) : offsetof(in6_pktinfo, ipi6_ifindex);
  std::memset(CMSG_DATA(control) + offset, 0, sizeof(int));
}

}  // namespace

std::size_t datagram_batch::receive(int socket) {
  std::array<iovec, size_max> data{};
  std::array<mmsghdr, size_max> messages{};
  for (std::size_t i = 0; i < size_max; ++i) {
    data[i] = {queries_[i].data(), queries_[i].size()};
    paths_[i].own_address_bytes = paths_[i].own_address.size();
    messages[i].msg_hdr = header_for(paths_[i], data[i]);
  }
  const auto count =
      static_cast<std::size_t>(std::max(0, ::recvmmsg(socket, messages.data(), size_max, MSG_DONTWAIT, nullptr)));
  for (std::size_t i = 0; i < count; ++i) {
    sizes_[i] = messages[i].msg_len;
    paths_[i].own_address_bytes = messages[i].msg_hdr.msg_controllen;
  }
  return count;
}

void datagram_batch::add_reply(const return_path& path, bytes reply) {
  if (!reply.empty()) replies_.emplace_back(path, std::move(reply));
}

void datagram_batch::send_replies(int socket) {
  std::array<iovec, size_max> data{};
  std::array<mmsghdr, size_max> messages{};
  const auto count = replies_.size();
  for (std::size_t i = 0; i < count; ++i) {
    auto& [path, reply] = replies_[i];
    data.at(i) = {reply.data(), reply.size()};
    messages[i].msg_hdr = header_for(path, data[i]);
    clear_interface(messages[i].msg_hdr);
  }
  // `sendmmsg` stops at a datagram that fails. The next call then sends nothing, and the loop skips that datagram.
  for (std::size_t next = 0; next < count;) {
    const int sent = ::sendmmsg(socket, &messages[next], static_cast<unsigned>(count - next), MSG_DONTWAIT);
    next += static_cast<std::size_t>(std::max(sent, 1));
  }
  replies_.clear();
}

}  // namespace muster::grid::front_end::dns
