#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/server_plan.hpp"

/// An *inspection* is an administrator's request to one process: a server, a node or a replica. The request calls a
/// facet of the process's `Ice.Admin` object, or reads one of the process's files. The order of the struct members and
/// variant alternatives in this file defines the wire format.
namespace muster::grid::node::protocol {

/// The timeout of a call to an admin facet. It is long, because the call may start an IceBox service.
inline constexpr std::chrono::seconds facet_call_timeout{60};

/// The mode of an Ice call. The values are in the order of `Ice::OperationMode`.
enum class call_mode : std::uint8_t { normal, nonmutating, idempotent };

struct facet_call {
  std::string facet{};
  std::string operation{};
  call_mode mode{call_mode::normal};
  std::vector<catalog::descriptor::property> context{};
  bytes parameters{};  ///< an Ice encapsulation
};

struct facet_reply {
  bool is_ok{true};  ///< false: `results` holds a user exception
  bytes results{};   ///< an Ice encapsulation
};

enum class file_kind : std::uint8_t { standard_output, standard_error, log };

/// Two built-in logs that a server has besides those in its descriptor. `journal_log` is the `output_journal` of a
/// non-Ice program. `last_lines_log` returns the last lines of the server's last process in one read.
inline constexpr std::string_view journal_log = "output";
inline constexpr std::string_view last_lines_log = "last-lines";

/// How far a file has been read. The requester keeps this position, so the process that reads the file has no state to
/// clean up.
struct file_position {
  bytes file{};  ///< identifies the file, even after it is renamed
  std::uint64_t offset{0};
  bytes preceding{};  ///< the last bytes before `offset`; if they change, the file was truncated
};

/// The administrator receives a file's lines as Ice strings. Ice needs up to this many bytes for the length of each.
inline constexpr std::uint32_t line_overhead_bytes = 5;
/// The bounds of `file_read::bytes_max`. Even the smallest chunk has room for one line break or one UTF-8 character, so
/// every read makes progress.
inline constexpr std::uint32_t chunk_bytes_min = 2 * line_overhead_bytes;
inline constexpr std::uint32_t chunk_bytes_max = 1U << 20U;

struct file_read {
  file_kind kind{};
  std::string log{};  ///< for `file_kind::log`: the path, which the server's descriptor must list
  /// Where to read. If it is not set, the answer has no text, and only tells where the last `last_lines` lines begin.
  std::optional<file_position> from{};
  std::int32_t last_lines{-1};  ///< how many lines before the end to begin; negative: the whole file
  std::uint32_t bytes_max{0};   ///< limits the chunk's size; each line counts as its length + `line_overhead_bytes`
};

struct file_chunk {
  std::string text{};    ///< UTF-8; it may begin and end within a line
  file_position next{};  ///< where the next read begins
  bool is_at_end{false};
};

using inspection = std::variant<facet_call, file_read>;
using inspection_result = std::variant<std::monostate, facet_reply, file_chunk>;

/// Receives the result of a file read or of a call to an admin facet. It is called once, on any thread, and must not
/// block.
using inspection_done = std::function<void(const result<inspection_result>&)>;

}  // namespace muster::grid::node::protocol
