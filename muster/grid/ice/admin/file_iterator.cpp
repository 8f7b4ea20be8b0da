#include "muster/grid/ice/admin/file_iterator.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::ice {
namespace {

/// Splits a chunk into lines. The last element is the text after the last newline, and may be empty. The first element
/// of the next chunk continues that line.
Ice::StringSeq to_chunk_lines(std::string_view text) {
  Ice::StringSeq lines;
  if (text.empty()) return lines;
  for (auto end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  lines.emplace_back(text);
  return lines;
}

/// Returns how many bytes to read for a request of `size` bytes. Clients ask for as many bytes as their
/// Ice.MessageSizeMax allows, so the registry returns a little less, to leave room for the headers of the reply. A
/// `size` of up to 1 KB is unlikely to be such a limit, so it is used unchanged, and the chunks match IceGrid's.
std::uint32_t chunk_bytes_for(int size) {
  constexpr std::uint32_t exact_bytes_max = 1024;
  constexpr std::uint32_t header_bytes = 64;
  const auto requested_bytes = std::min(static_cast<std::uint32_t>(size), node::protocol::chunk_bytes_max);
  return requested_bytes <= exact_bytes_max ? requested_bytes : requested_bytes - header_bytes;
}

}  // namespace

file_iterator::file_iterator(std::shared_ptr<session_host> host, registry::process_name process,
                             node::protocol::file_read next_read, std::function<void()> on_destroy)
    : host_{std::move(host)},
      process_{std::move(process)},
      on_destroy_{std::move(on_destroy)},
      next_read_{std::move(next_read)} {}

void file_iterator::readAsync(int size, std::function<void(bool, const Ice::StringSeq&)> response,
                              session_host::exception_callback exception, const Ice::Current&) {
  const auto refuse = [exception = std::move(exception)](const std::string& reason) {
    exception(std::make_exception_ptr(IceGrid::FileNotAvailableException{reason}));
  };
  if (std::cmp_less(size, node::protocol::chunk_bytes_min)) {
    return refuse(
        fmt::format("cannot read {} bytes; the size must be at least {}", size, node::protocol::chunk_bytes_min));
  }
  if (is_reading_.exchange(true)) {
    return refuse("this iterator is still reading; wait for the previous read to return before you call read again");
  }
  next_read_.bytes_max = chunk_bytes_for(size);
  auto answer = [self = shared_from_this(), response = std::move(response),
                 refuse](const registry::admin_result<node::protocol::file_chunk>& chunk) {
    if (chunk) self->next_read_.from = chunk->next;
    self->is_reading_ = false;
    chunk ? response(chunk->is_at_end, to_chunk_lines(chunk->text)) : refuse(chunk.error().cause.message);
  };
  host_->administration().read_file(process_, next_read_, std::move(answer));
}

void file_iterator::destroyAsync(std::function<void()> response, session_host::exception_callback,
                                 const Ice::Current&) {
  on_destroy_();
  response();
}

}  // namespace muster::grid::ice
