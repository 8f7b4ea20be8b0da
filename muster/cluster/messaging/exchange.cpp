#include "muster/cluster/messaging/exchange.hpp"

#include <utility>

#include "muster/cluster/wire/link_notices.hpp"
#include "muster/cluster/wire/path_messages.hpp"

namespace muster::cluster {

exchange::exchange(actor_system& system, const std::shared_ptr<node_state>& state,
                   std::shared_ptr<const arrivals> incoming, link_driver::owner served)
    : system_{system},
      arrivals_{std::move(incoming)},
      owner_{std::move(served)},
      paths_{system.kernel(),
             [state](const std::string& path) { (void)state->inbox.tell(node_input::recheck_path{path}); }},
      links_{system, *state, owner_} {}

void exchange::handle(context& self, const node_input::flush_link& input) {
  if (links_.flush(input.link)) self.call_when_drained();
}

void exchange::handle(context&, const node_input::link_losses& input) { links_.report_losses(*input.link); }

void exchange::handle(context&, node_input::link_message& input) {
  links_.report_losses(*input.link);
  const actor_node& from = input.link->settings().peer;
  const auto& [to, name, content] = input.message;
  if (name == link_notice::control) return owner_.on_control(from, content);
  if (name == link_notice::undelivered) {
    if (auto failure = link_notice::decode_late_failure(content)) {
      owner_.on_lost({{from, to.path, actor_incarnation{to.incarnation}},
                      reason_of(failure->reason),
                      std::move(failure->name),
                      std::move(failure->asks),
                      /*request=*/nullptr,
                      std::move(failure->cause)});
    }
  } else if (const auto failure = deliver(from, input.message)) {
    input.link->report_late_failure({to.path, to.incarnation, name},
                                    /*asks=*/{}, *failure);
  }
}

void exchange::handle(context& self, const node_input::local_ended& input) {
  owner_.actors.handle_local_ended(input.target, self.now());
}

void exchange::handle(context& self, const node_input::recheck_path& input) {
  for (const actor_key& target : paths_.take_ended(input.path)) owner_.actors.handle_local_ended(target, self.now());
}

void exchange::apply(context& self, const ready& effects) {
  links_.handle_effects(effects);
  for (const local_watch& request : effects.watches) {
    set_watched(self, request);
  }
  for (const death_watch& watcher : effects.terminated) {
    watcher.notify_terminated();
  }
}

std::optional<delivery_failure> exchange::deliver(const actor_node& from, const tell& message) {
  if (message.name == path_question::message_name) return answer_path_question(from, message);
  return arrivals_->decode_here({owner_.self, message.to.path, actor_incarnation{message.to.incarnation}}, message.name,
                                message.content);
}

std::optional<delivery_failure> exchange::answer_path_question(const actor_node& from, const tell& question) {
  byte_reader reader{question.content};
  const actor_address asker = read_address(reader);
  if (reader.failed() || asker.node != from || asker.path.size() > path_bytes_max) return delivery_failure::undecodable;
  const std::string& path = question.to.path;
  byte_writer writer;
  path_codec<path_answer>::write({{owner_.self, path, paths_.answer(path)}}, writer);
  links_.tell(asker, path_answer::message_name, std::move(writer).take());
  return std::nullopt;
}

void exchange::set_watched(context& self, const local_watch& request) {
  if (local_paths::is_path_watch(request.target)) return paths_.set_watched(request.target, request.is_wanted);
  const auto target =
      system_.resolve({owner_.self, request.target.path, actor_incarnation{request.target.incarnation}});
  if (!target) return;
  if (request.is_wanted) {
    self.watch(*target, node_input::local_ended{request.target});
  } else {
    self.unwatch(*target);
  }
}

}  // namespace muster::cluster
