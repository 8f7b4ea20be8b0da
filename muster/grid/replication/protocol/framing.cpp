#include "muster/grid/replication/protocol/framing.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/codec.hpp"
#include "muster/base/invariant.hpp"

namespace muster::grid::replication {

namespace {

// A frame is either (0, the whole message) or (1, message number, number of parts, index of this part, this part).
constexpr std::uint8_t whole_frame = 0;
constexpr std::uint8_t part_frame = 1;
constexpr std::size_t partial_messages_max = 8;
constexpr std::uint64_t parts_max = 65'536;  // allows a message of 20 GiB, if each part has `frame_payload_bytes_max`

bytes make_part(byte_view content, std::uint64_t number, std::size_t count, std::size_t index) {
  byte_writer out;
  out.u8(part_frame);
  out.size(number);
  out.size(count);
  out.size(index);
  out.blob(content);
  return std::move(out).take();
}

}  // namespace

std::vector<bytes> to_frames(bytes encoded, std::uint64_t number, std::size_t payload_bytes_max) {
  MUSTER_INVARIANT(payload_bytes_max > 0, "a frame carries something");
  std::vector<bytes> out;
  if (encoded.size() <= payload_bytes_max) {
    encoded.insert(encoded.begin(), whole_frame);
    out.push_back(std::move(encoded));
    return out;
  }
  const byte_view content{encoded};
  const std::size_t count = (content.size() + payload_bytes_max - 1) / payload_bytes_max;
  for (std::size_t index = 0; index < count; ++index) {
    const std::size_t offset = index * payload_bytes_max;
    out.push_back(
        make_part(content.subspan(offset, std::min(payload_bytes_max, content.size() - offset)), number, count, index));
  }
  return out;
}

result<std::optional<bytes>> frame_assembly::add(byte_view frame) {
  byte_reader in{frame};
  const std::uint8_t kind = in.u8();
  if (!in.failed() && kind == whole_frame) return bytes{frame.begin() + 1, frame.end()};
  const std::uint64_t number = in.size();
  const std::uint64_t count = in.size();
  const std::uint64_t index = in.size();
  const byte_view content = in.blob();
  if (kind != part_frame || in.failed() || !in.at_end() || count < 2 || index >= count || content.empty()) {
    return fail(errc::corrupt, "a replication frame of {} bytes is malformed", frame.size());
  }
  // No part is empty, so a message cannot have more parts than bytes.
  if (count > std::min<std::uint64_t>(bytes_max_, parts_max) || content.size() > bytes_max_) {
    return fail(errc::limit_exceeded, "a replication message in {} frames exceeds the limit of {} bytes", count,
                bytes_max_);
  }

  auto found = partials_.find(number);
  if (found == partials_.end()) {
    if (partials_.size() >= partial_messages_max) {
      held_bytes_ -= partials_.begin()->second.held_bytes;
      partials_.erase(partials_.begin());
    }
    found = partials_.try_emplace(number).first;
    found->second.part_count = count;
  }
  partial_message& message = found->second;
  if (message.part_count != count) {
    return fail(errc::corrupt, "replication message {} is malformed: its frames state different frame counts", number);
  }
  if (!message.parts.try_emplace(index, content.begin(), content.end()).second) return std::optional<bytes>{};
  message.held_bytes += content.size();
  held_bytes_ += content.size();
  if (message.held_bytes > bytes_max_) {
    held_bytes_ -= message.held_bytes;
    partials_.erase(found);
    return fail(errc::limit_exceeded, "a replication message in {} frames exceeds the limit of {} bytes", count,
                bytes_max_);
  }
  if (message.parts.size() < count) {
    while (held_bytes_ > bytes_max_) {
      auto oldest = partials_.begin();
      if (oldest->first == number) ++oldest;
      held_bytes_ -= oldest->second.held_bytes;
      partials_.erase(oldest);
    }
    return std::optional<bytes>{};
  }

  bytes assembled;
  assembled.reserve(message.held_bytes);
  for (const auto& [part_index, part] : message.parts) {
    assembled.append_range(part);
  }
  held_bytes_ -= message.held_bytes;
  partials_.erase(found);
  return assembled;
}

}  // namespace muster::grid::replication
