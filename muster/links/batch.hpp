#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/base/codec.hpp"

/// A *link* carries messages between two nodes, once and in order, over a transport that may lose, repeat and reorder
/// frames. See docs/internals/protocols/links.md.
namespace muster::links {

inline constexpr std::size_t path_bytes_max = 4096;
inline constexpr std::size_t name_bytes_max = 1024;
/// How many message headers (receiver and type name) a batch caches, so that later messages can refer to them by slot
/// number.
inline constexpr std::size_t slot_count = 32;
inline constexpr std::size_t batch_messages_max = 1024;
/// A batch is full at this size. A message whose content is larger is sent in pieces.
inline constexpr std::size_t full_batch_bytes = std::size_t{16} * 1024;

/// The receiver of a message, and the name of the message's type.
struct message_header {
  std::string_view path;
  std::uint64_t incarnation{0};
  std::string_view name;

  friend bool operator==(const message_header&, const message_header&) = default;
};

struct message {
  message_header to;
  byte_view content;
  bool has_credit{false};  ///< sent within the flow control window (`credit_window`), so even a full mailbox accepts it
  byte_view record{};      ///< opaque metadata of a request or a trace; empty for other messages
  /// The buffer that contains `content`, if its owner shares it; otherwise null.
  std::shared_ptr<const bytes> buffer{};

  /// Whether a link or a mailbox may keep `buffer` instead of copying `content`. That requires the content to
  /// fill seven eighths of the buffer's capacity, so that a small message never keeps a large buffer alive.
  [[nodiscard]] bool may_keep_buffer() const noexcept {
    return buffer != nullptr && 8 * content.size() >= 7 * buffer->capacity();
  }
};

/// Encodes messages as a *batch*. A repeated `message_header` (receiver and type name) is replaced by its index in a
/// small cache. Each batch can be decoded on its own.
///
///     batch     message...                                        at most 1,024
///     message   tag (1) | header, if bit 5 is set | size n and record, if bit 7 is set | size n | content
///     tag       bits 0-4: a slot of the cache; bit 5: a header follows and fills that slot;
///               bit 6: the message has credit
///     header    actor's incarnation n | path | message name       each text begins with its size n
///
/// "n" is a number in LEB128. cluster/wire/request_header.hpp describes the record, and message/writer.hpp the content.
class batch_writer {
 public:
  /// Appends a message to the batch. Its path and type name must not exceed `path_bytes_max` and `name_bytes_max`.
  void add(const message& item);
  /// Like `add`, but leaves out the bytes of the content. The caller must `take` the batch next, and send the content
  /// directly behind it.
  void add_without_content(const message& item);
  /// Returns the batch, and begins the next.
  [[nodiscard]] bytes take();

  [[nodiscard]] std::size_t size_bytes() const noexcept { return out_.size(); }
  [[nodiscard]] std::size_t count() const noexcept { return count_; }
  [[nodiscard]] bool is_full() const noexcept {
    return count_ >= batch_messages_max || out_.size() >= full_batch_bytes;
  }

 private:
  /// Where a cached receiver path and type name are in `out_`. The name is stored after the path.
  struct slot {
    std::uint64_t incarnation{0};
    std::uint32_t path_offset{0};
    std::uint32_t name_offset{0};
    std::uint16_t path_bytes{0};
    std::uint16_t name_bytes{0};
  };

  [[nodiscard]] bool holds(std::size_t index, const message_header& to) const noexcept;
  void put_number(std::uint64_t value);
  /// Appends the text with a length prefix, and returns the offset of its first character in `out_`.
  std::uint32_t put_text(std::string_view text);

  bytes out_;
  std::size_t count_{0};
  std::uint32_t used_slots_{0};  // one bit for each cache slot, set if the slot is in use
  std::array<slot, slot_count> slots_{};
};

/// Decodes the messages of a batch. The results are views into the batch's bytes.
class batch_reader {
 public:
  struct entry {
    message item;
    std::size_t slot{0};
    bool is_new_header{false};  ///< if false, the message reuses the receiver and type name cached in `slot`
  };

  explicit batch_reader(byte_view batch) noexcept : in_{batch} {}

  /// Returns the next message. Returns nothing at the end of the batch, or once a malformed message has been found.
  [[nodiscard]] std::optional<entry> next() noexcept;
  [[nodiscard]] bool failed() const noexcept { return in_.failed(); }

  /// Returns the size that the first message of a batch claims to have, or 0 if `start` is too short to tell. `start`
  /// is the beginning of the batch. The size comes from the peer, so it is only a hint.
  [[nodiscard]] static std::size_t announced_bytes(byte_view start) noexcept;

 private:
  /// Reads a message up to, but not including, the size of its content.
  [[nodiscard]] entry read_without_content() noexcept;

  byte_reader in_;
  std::size_t count_{0};
  std::uint32_t used_slots_{0};
  std::array<message_header, slot_count> slots_{};
};

}  // namespace muster::links
