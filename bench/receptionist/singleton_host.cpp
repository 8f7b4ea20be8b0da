#include "bench/receptionist/singleton_host.hpp"

#include "bench/receptionist/followed_keys.hpp"
#include "muster/placement/singleton.hpp"

namespace muster::bench {
namespace {

class name_responder final : public actor<name_request> {
 public:
  void receive(context& self, name_request request) override { request.reply_to.tell(self.self().address().node.name); }
};

}  // namespace

actor_ref<name_request> host_singleton(muster_node& node) {
  const cluster::singleton responder{node.system(), node.node(), node.services(), service_key<name_request>{"teller"}};
  responder.host<name_responder>();
  return responder.ref();
}

std::int64_t await_singleton(muster_node& node, const actor_ref<name_request>& singleton, const std::string& host) {
  const auto make_request = [](const actor_ref<std::string>& reply_to) { return name_request{reply_to}; };
  while (node.system().ask<std::string>(singleton, make_request, std::chrono::milliseconds{2}).get() != host) {
  }
  return now_ns();
}

}  // namespace muster::bench
