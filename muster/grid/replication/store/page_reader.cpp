#include "muster/grid/replication/store/page_reader.hpp"

#include <fcntl.h>
#include <lmdb.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <cstring>

namespace muster::grid::replication::lmdb {
namespace {

static_assert(MDB_VERSION_MAJOR == 0 && MDB_VERSION_MINOR == 9, "another version may have another format");
static_assert(std::endian::native == std::endian::little && sizeof(std::size_t) == sizeof(std::uint64_t));

struct page_header {
  std::uint64_t number;
  std::uint16_t unused;
  std::uint16_t kind;
  /// The bounds of the page's free space: the array of node offsets ends at `lower`, and the nodes begin at `upper`. In
  /// an overflow page, the two fields together hold the number of pages.
  std::uint16_t lower;
  std::uint16_t upper;
};

/// The header of a node. The key follows it. In a leaf, the value or the number of its first overflow page comes next.
struct node_header {
  std::uint32_t value_bytes;  ///< in a branch page, this field and `flags` together hold the child's page number
  std::uint16_t flags;
  std::uint16_t key_bytes;
};

constexpr std::uint16_t branch_page = 1;
constexpr std::uint16_t leaf_page = 2;
constexpr std::uint16_t overflow_page = 4;
constexpr std::uint16_t header_page = 8;
constexpr std::uint16_t overflow_node = 1;
constexpr std::uint16_t table_node = 2;

constexpr std::uint32_t lmdb_magic = 0xBEEFC0DE;
constexpr std::uint64_t no_page = ~std::uint64_t{0};
constexpr std::uint64_t header_pages = 2;
constexpr unsigned tree_flags_mask = 0x807e;
constexpr unsigned tree_depth_max = 32;
constexpr std::uint64_t page_bytes_min = 512;
constexpr std::uint64_t page_bytes_max = 32768;
/// How many pages may be missing at the end of an intact file. LMDB does not write a page that it allocates and frees
/// in the same commit.
constexpr std::uint64_t unwritten_pages_max = 1U << 17U;

/// Copies a `Fields` value from `source` at `offset`. `source` must be long enough.
template <typename Fields>
Fields fields_at(byte_view source, std::size_t offset = 0) noexcept {
  Fields out{};
  std::memcpy(&out, source.data() + offset, sizeof out);
  return out;
}

}  // namespace

bool page_reader::read_exactly(std::uint64_t offset, std::span<std::uint8_t> out) {
  while (reads_ && !out.empty()) {
    const ssize_t count = ::pread(file_.get(), out.data(), out.size(), static_cast<off_t>(offset));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) reads_ = fail(errc::io_error, "cannot read '{}': {}", path_.native(), os::system_message(errno));
    if (count <= 0) return false;
    offset += static_cast<std::uint64_t>(count);
    out = out.subspan(static_cast<std::size_t>(count));
  }
  return out.empty();
}

std::optional<commit_header> page_reader::read_commit_header(std::uint64_t offset) {
  std::array<std::uint8_t, sizeof(page_header) + sizeof(commit_header)> content{};
  // A writer may be changing the header, so read until two reads agree.
  for (auto before = content; true; before = content) {
    if (!read_exactly(offset, content)) return std::nullopt;
    if (content == before) break;
  }
  const auto out = fields_at<commit_header>(content, sizeof(page_header));
  const std::uint64_t page_bytes = out.free_list.page_bytes;
  const bool is_valid = fields_at<page_header>(content).kind == header_page && out.magic == lmdb_magic &&
                        out.version == 1 && std::has_single_bit(page_bytes) && page_bytes >= page_bytes_min &&
                        page_bytes <= page_bytes_max;
  return is_valid ? std::optional{out} : std::nullopt;
}

/// One pass through one tree, in the order of its keys.
class page_reader::tree_walk {
 public:
  tree_walk(page_reader& owner, const commit_header& commit, const tree& table, const record_visitor& visit)
      : owner_{owner},
        table_{table},
        visit_{visit},
        is_free_list_{&table == &commit.free_list},
        is_visited_(commit.last_page + 1) {}

  result<void> run(unsigned flags) {
    has_integer_keys_ = (flags & MDB_INTEGERKEY) != 0;
    if ((table_.flags & tree_flags_mask) != flags) note("a table's header has invalid flags");
    if (table_.root != no_page) {
      visit_page(table_.root, /*level=*/1);
    } else if (table_.depth != 0) {
      note("a table has no root page");
    }
    if (records_ != table_.records) note("a table has {} records instead of {}", records_, table_.records);
    // Check the number of overflow pages. If a record claimed too many, LMDB would later free another table's page.
    if (!is_free_list_ && overflow_pages_ != table_.overflow_pages) note("a large record has a wrong number of pages");
    if (!owner_.reads_) return owner_.reads_;
    return visitor_outcome_ ? damage_ : visitor_outcome_;
  }

 private:
  template <typename... Args>
  void note(fmt::format_string<Args...> text, Args&&... args) {
    if (damage_) damage_ = fail(errc::corrupt, text, std::forward<Args>(args)...);
  }

  /// Reads the first `size` bytes of the `count` pages from `first` on.
  bool load(std::uint64_t first, std::uint64_t count, std::size_t size, bytes& out) {
    if (first < header_pages || first >= is_visited_.size() || count > is_visited_.size() - first ||
        size > count * owner_.page_bytes()) {
      note("a table points to page {}, which does not exist", first);
      return false;
    }
    if (first * owner_.page_bytes() + size > owner_.file_bytes_) {
      note("it is truncated: it ends after {} bytes, before page {}", owner_.file_bytes_, first + count - 1);
      return false;
    }
    out.resize(size);
    if (!owner_.read_exactly(first * owner_.page_bytes(), out) || fields_at<page_header>(out).number != first) {
      note("page {} is unreadable", first);
      return false;
    }
    return true;
  }

  bool claim(std::uint64_t page) {
    if (page < owner_.is_free_.size() && owner_.is_free_[page]) owner_.met_free_page_ = page;
    if (is_visited_[page]) {
      note("page {} is used twice", page);
      return false;
    }
    is_visited_[page] = true;
    return true;
  }

  void visit_page(std::uint64_t number, unsigned level) {  // NOLINT(misc-no-recursion): see `tree_depth_max`
    bytes page;
    if (!load(number, /*count=*/1, owner_.page_bytes(), page) || !claim(number)) return;
    const auto header = fields_at<page_header>(page);
    const bool is_leaf = (header.kind & leaf_page) != 0;
    if (header.kind != (level == table_.depth ? leaf_page : branch_page)) {
      note("page {} has the wrong page type", number);
    }
    if (level > tree_depth_max || header.lower <= sizeof header || header.lower % 2 != 0 ||
        header.lower > header.upper || header.lower > page.size()) {
      return note("page {} is malformed", number);
    }
    std::size_t filled_bytes = 0;
    for (std::size_t slot = sizeof header; slot < header.lower && visitor_outcome_; slot += sizeof(std::uint16_t)) {
      const std::size_t offset = fields_at<std::uint16_t>(page, slot);
      const auto node = node_at(page, offset, is_leaf);
      if (!node || offset < header.upper || offset % 2 != 0) note("page {} has a malformed record", number);
      if (!node) continue;
      filled_bytes += node->size() + node->size() % 2;
      const auto fields = fields_at<node_header>(*node);
      const auto key = node->subspan(sizeof fields, fields.key_bytes);
      if (is_leaf) {
        visit_record(number, fields, key, node->subspan(sizeof fields + key.size()));
        continue;
      }
      if (slot != sizeof header) check_key_order(number, key, /*is_separator=*/true);
      visit_page(fields.value_bytes | (std::uint64_t{fields.flags} << 32U), level + 1);
    }
    if (filled_bytes + header.upper != page.size()) note("page {} is malformed", number);
  }

  static std::optional<byte_view> node_at(byte_view page, std::size_t offset, bool is_leaf) {
    if (offset + sizeof(node_header) > page.size()) return std::nullopt;
    const auto fields = fields_at<node_header>(page, offset);
    std::size_t size = sizeof fields + fields.key_bytes;
    if (is_leaf) size += fields.flags == overflow_node ? sizeof(std::uint64_t) : fields.value_bytes;
    return offset + size <= page.size() ? std::optional{page.subspan(offset, size)} : std::nullopt;
  }

  /// Checks that the keys are strictly ascending. The exception is the first key after a branch's separator key, which
  /// may equal the separator.
  void check_key_order(std::uint64_t page, byte_view key, bool is_separator) {
    if (key.empty() || (has_integer_keys_ && key.size() != sizeof(std::uint64_t))) {
      return note("page {} has a malformed key", page);
    }
    const auto is_less = [this](byte_view left, byte_view right) {
      return has_integer_keys_ ? fields_at<std::uint64_t>(left) < fields_at<std::uint64_t>(right)
                               : std::ranges::lexicographical_compare(left, right);
    };
    if (!last_key_.empty() && (is_after_separator_ ? is_less(key, last_key_) : !is_less(last_key_, key))) {
      note("page {} has keys out of order", page);
    }
    last_key_.assign(key.begin(), key.end());
    is_after_separator_ = is_separator;
  }

  void visit_record(std::uint64_t page, const node_header& fields, byte_view key, byte_view value) {
    check_key_order(page, key, /*is_separator=*/false);
    if (has_integer_keys_ && key.size() != sizeof(std::uint64_t)) return;
    record found{key, value, std::nullopt};
    if (fields.flags == overflow_node) {
      if (!load_overflow(fields_at<std::uint64_t>(value), fields.value_bytes)) return;
      found.value = byte_view{overflow_}.subspan(sizeof(page_header));
    } else if (fields.flags == table_node && value.size() == sizeof(tree) && !has_integer_keys_) {
      found.table = fields_at<tree>(value);
    } else if (fields.flags != 0) {
      note("page {} has a malformed record", page);
    }
    ++records_;
    visitor_outcome_ = visit_(found);
  }

  bool load_overflow(std::uint64_t first, std::size_t value_bytes) {
    if (!load(first, /*count=*/1, sizeof(page_header), overflow_)) return false;
    const auto header = fields_at<page_header>(overflow_);
    const std::uint64_t count = header.lower | (std::uint64_t{header.upper} << 16U);
    if (header.kind != overflow_page) note("page {} has the wrong page type", first);
    if (!load(first, count, sizeof header + value_bytes, overflow_)) return false;
    overflow_pages_ += count;
    for (std::uint64_t page = first; page < first + count; ++page) {
      if (!claim(page)) return false;
    }
    return true;
  }

  page_reader& owner_;
  const tree& table_;
  const record_visitor& visit_;
  const bool is_free_list_;
  std::vector<bool> is_visited_;
  bool has_integer_keys_{false};
  bytes last_key_;
  bool is_after_separator_{false};
  bytes overflow_;
  std::uint64_t records_{0};
  std::uint64_t overflow_pages_{0};
  result<void> damage_;
  result<void> visitor_outcome_;
};

result<void> page_reader::check_headers(const std::filesystem::path& file) { return page_reader{}.read_headers(file); }

result<page_reader> page_reader::open(const std::filesystem::path& file) {
  page_reader out;
  if (auto found = out.read_headers(file); !found) return fail(std::move(found).error());
  out.adopt_hidden_commit();
  out.free_list_state_ = out.read_free_list();
  if (!out.reads_) return fail(out.reads_.error());
  // Check the transaction number against the free list, because a corrupt number could make an older commit look like
  // the last. The free list must name the last transaction, because every commit except a file's first frees pages.
  const auto freed_by = out.last_freeing_transaction_;
  if (out.free_list_state_ && (freed_by ? freed_by != out.header_.transaction : out.previous_.main.records != 0)) {
    return fail(errc::corrupt, "its header pages do not show which commit is the last");
  }
  return out;
}

result<void> page_reader::read_headers(const std::filesystem::path& file) {
  path_ = file;
  file_ = os::file_descriptor{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!file_) {
    const auto code = errno == ENOENT ? errc::not_found : errno == EACCES ? errc::permission_denied : errc::io_error;
    return fail(code, "cannot open '{}': {}", file.string(), os::system_message(errno));
  }
  const auto first = read_commit_header(/*offset=*/0);
  const auto second = first ? read_commit_header(first->free_list.page_bytes) : std::nullopt;
  if (!reads_) return reads_;
  struct stat status{};
  if (::fstat(file_.get(), &status) != 0) {
    return os::storage_failure(errno, fmt::format("cannot read '{}'", file.string()));
  }
  file_bytes_ = static_cast<std::uint64_t>(status.st_size);
  if (file_bytes_ == 0) return fail(errc::corrupt, "it is empty");
  if (!second || second->free_list.page_bytes != first->free_list.page_bytes) {
    return fail(errc::corrupt, "it does not begin like an LMDB file");
  }
  const bool is_second_newer = second->transaction > first->transaction;
  header_ = is_second_newer ? *second : *first;
  previous_ = is_second_newer ? *first : *second;
  if (header_.transaction % 2 != (is_second_newer ? 1U : 0U) || header_.last_page + 1 < header_pages) {
    return fail(errc::corrupt, "its header pages contradict each other");
  }
  if (file_bytes_ < header_pages * page_bytes() ||
      header_.last_page > file_bytes_ / page_bytes() + unwritten_pages_max) {
    return fail(errc::corrupt, "it is truncated: it ends after {} bytes, before page {}", file_bytes_,
                header_.last_page);
  }
  return {};
}

result<void> page_reader::read(const tree& table, unsigned flags, const record_visitor& visit) {
  return tree_walk{*this, header_, table, visit}.run(flags);
}

/// Reads and checks the list of free pages. A record's key is the transaction that freed some pages. Its value is their
/// count, followed by their numbers in descending order.
result<void> page_reader::read_free_list() {
  constexpr std::size_t word_bytes = sizeof(std::uint64_t);
  const auto malformed = fail(errc::corrupt, "its list of free pages is malformed");
  std::vector<bool> is_free(header_.last_page + 1);
  auto listed = read(header_.free_list, MDB_INTEGERKEY, [&](const record& freed) -> result<void> {
    last_freeing_transaction_ = fields_at<std::uint64_t>(freed.key);
    if (freed.value.size() < word_bytes) return malformed;
    const auto count = fields_at<std::uint64_t>(freed.value);
    if (count >= freed.value.size() / word_bytes) return malformed;
    std::uint64_t bound = is_free.size();
    for (std::size_t index = 1; index <= count; ++index) {
      const auto page = fields_at<std::uint64_t>(freed.value, index * word_bytes);
      if (page < header_pages || page >= std::exchange(bound, page) || is_free[page]) return malformed;
      is_free[page] = true;
    }
    free_pages_ += count;
    return {};
  });
  if (!listed) return listed;
  is_free_ = std::move(is_free);
  for (std::uint64_t page = file_bytes_ / page_bytes(); page < is_free_.size(); ++page) {
    if (!is_free_[page]) return fail(errc::corrupt, "it is truncated: it ends before page {}", page);
  }
  // Check that the pages which store the free list are not themselves listed as free.
  const auto own_pages = read(header_.free_list, MDB_INTEGERKEY, [](const record&) { return result<void>{}; });
  return own_pages && !std::exchange(met_free_page_, std::nullopt) ? result<void>{} : malformed;
}

/// Switches to the other of LMDB's two header pages if it describes a later commit under a lower transaction number.
/// Either that number is corrupt, or writing the header failed, after which LMDB resets only the number and the last
/// page. In both cases the later commit is intact.
void page_reader::adopt_hidden_commit() {
  auto other = previous_;
  other.last_page = std::max(header_.last_page, file_bytes_ / page_bytes() - 1);
  if (previous_.last_page <= other.last_page + unwritten_pages_max) {
    other.last_page = std::max(other.last_page, previous_.last_page);
  }
  const record_visitor note_key = [&](const record& freed) {
    other.transaction = fields_at<std::uint64_t>(freed.key);
    return result<void>{};
  };
  const auto walked = tree_walk{*this, other, other.free_list, note_key}.run(MDB_INTEGERKEY);
  has_hidden_commit_ = walked && other.transaction == header_.transaction + 1;
  if (has_hidden_commit_) previous_ = std::exchange(header_, other);
}

result<void> page_reader::check_free_list() const {
  if (!reads_) return reads_;
  if (!met_free_page_) return free_list_state_;
  return fail(errc::corrupt, "page {} is both used and free", *met_free_page_);
}

}  // namespace muster::grid::replication::lmdb
