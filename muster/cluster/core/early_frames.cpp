#include "muster/cluster/core/early_frames.hpp"

#include <chrono>
#include <string>
#include <utility>

namespace muster::cluster {
namespace {

constexpr std::size_t bytes_max = std::size_t{1024} * 1024;
/// How long a frame waits for the update that its sender is a member. That update reaches every node within a second,
/// even among thousands of nodes.
constexpr duration wait_max = std::chrono::seconds{2};

std::size_t size_of(const early_frames::entry& entry) noexcept { return sizeof entry + entry.payload.size(); }

}  // namespace

bool early_frames::hold(const frame_view& frame, instant now) {
  entry held{.from = {std::string{frame.header.name}, node_incarnation{frame.header.incarnation}},
             .layer = frame.header.layer,
             .payload = {frame.payload.begin(), frame.payload.end()},
             .deadline = now + wait_max};
  if (bytes_ + size_of(held) > bytes_max) return false;
  bytes_ += size_of(held);
  waiting_.push_back(std::move(held));
  return true;
}

std::vector<early_frames::entry> early_frames::take(const actor_node& node) {
  std::vector<entry> out;
  std::erase_if(waiting_, [&](entry& entry) {
    if (entry.from != node) return false;
    bytes_ -= size_of(entry);
    out.push_back(std::move(entry));
    return true;
  });
  return out;
}

std::size_t early_frames::expire(instant now) {
  std::size_t dropped = 0;
  while (!waiting_.empty() && waiting_.front().deadline <= now) {
    bytes_ -= size_of(waiting_.front());
    waiting_.pop_front();
    ++dropped;
  }
  return dropped;
}

}  // namespace muster::cluster
