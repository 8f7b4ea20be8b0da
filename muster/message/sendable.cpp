#include "muster/message/sendable.hpp"

#include <chrono>

#include "muster/actor/kernel/timer_key.hpp"
#include "muster/actor/kernel/undecoded_message.hpp"

namespace muster {

void codec<error>::write(const error& value, message::writer& into) {
  message::write(into, value.code);
  message::write(into, value.message);
}

error codec<error>::read(message::reader& from) {
  return {message::read<errc>(from), message::read<std::string>(from)};
}

void message::write_request_time(writer& into, const actor_kernel::request_time& time) {
  // The nodes' clocks differ, so send the timeout instead of the deadline. No elapsed time is subtracted, because a
  // request is encoded as soon as its ask starts.
  if (time.deadline != instant_never) write(into, time.deadline - time.start);
}

actor_kernel::request_time message::read_request_time(reader& from) {
  const instant arrival = actor_kernel::decoding_scope::arrival();
  // Set no deadline if the arrival time is unknown, or if the request has no timeout.
  if (from.at_end() || arrival == instant_never) return {};
  return {arrival, actor_kernel::deadline_after(arrival, read<duration>(from))};
}

void message::write_queued_time(writer& into, duration time) {
  if (time >= std::chrono::milliseconds{1}) write(into, time);
}

duration message::read_queued_time(reader& from) { return from.at_end() ? duration{0} : read<duration>(from); }

}  // namespace muster
