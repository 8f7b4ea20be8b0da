#include "tests/support/durable_shadow.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

namespace muster::tests {
namespace {

constexpr std::uint64_t sector_bytes = 512;

/// The random number generator Splitmix64. Muster's own generator is not available here, because this file belongs to
/// an LD_PRELOAD library that links none of Muster's libraries.
class random_bits {
 public:
  explicit random_bits(std::uint64_t seed) noexcept : state_{seed} {}
  std::uint64_t next() noexcept {
    state_ += 0x9e3779b97f4a7c15U;
    std::uint64_t z = state_;
    z = (z ^ (z >> 30U)) * 0xbf58476d1ce4e5b9U;
    z = (z ^ (z >> 27U)) * 0x94d049bb133111ebU;
    return z ^ (z >> 31U);
  }
  bool next_bool() noexcept { return (next() & 1U) != 0; }

 private:
  std::uint64_t state_;
};

// `read_file` and `write_file` make direct system calls, because power_cut.cpp replaces libc's open, write and close.

std::vector<std::uint8_t> read_file(const std::string& path) {
  std::vector<std::uint8_t> out;
  const auto fd = static_cast<int>(::syscall(SYS_openat, AT_FDCWD, path.c_str(), O_RDONLY | O_CLOEXEC, 0));
  if (fd < 0) return out;
  std::vector<std::uint8_t> buffer(1U << 16U);
  long bytes_read = 0;
  while ((bytes_read = ::syscall(SYS_read, fd, buffer.data(), buffer.size())) > 0) {
    out.insert(out.end(), buffer.begin(), buffer.begin() + bytes_read);
  }
  ::syscall(SYS_close, fd);
  return out;
}

void write_file(const std::string& path, std::span<const std::uint8_t> content) {
  const auto fd =
      static_cast<int>(::syscall(SYS_openat, AT_FDCWD, path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  while (fd >= 0 && !content.empty()) {
    const long written = ::syscall(SYS_write, fd, content.data(), content.size());
    if (written <= 0) break;
    content = content.subspan(static_cast<std::size_t>(written));
  }
  ::syscall(SYS_close, fd);
}

}  // namespace

shadow_file::shadow_file(std::vector<std::uint8_t> durable) : durable_{std::move(durable)} {
  mark_blocks_used(0, durable_.size());
}

void shadow_file::apply(const pending_change& operation, std::vector<std::uint8_t>& to) {
  if (operation.new_length) {
    if (!operation.only_grows || *operation.new_length > to.size()) to.resize(*operation.new_length);
    return;
  }
  const std::uint64_t end = operation.offset + operation.content.size();
  if (to.size() < end) to.resize(end);
  std::copy(operation.content.begin(), operation.content.end(),
            to.begin() + static_cast<std::ptrdiff_t>(operation.offset));
}

void shadow_file::write(std::uint64_t offset, std::span<const std::uint8_t> content) {
  mark_blocks_used(offset, content.size());
  pending_.push_back({.offset = offset, .content = {content.begin(), content.end()}, .new_length = {}});
}

void shadow_file::write_durably(std::uint64_t offset, std::span<const std::uint8_t> content) {
  // The next sync replays `pending_`, which may hold an older write to the same place. This write therefore goes into
  // `pending_` too, so that the older one does not undo it.
  write(offset, content);
  apply(pending_.back(), durable_);
}

void shadow_file::truncate(std::uint64_t length) {
  pending_.push_back({.content = {}, .new_length = length});
  const std::uint64_t kept_blocks = (length + block_bytes - 1) / block_bytes;
  for (std::uint64_t block = kept_blocks; block < has_block_.size(); ++block) {
    used_blocks_ -= has_block_[block] ? 1U : 0U;
  }
  has_block_.resize(std::min<std::uint64_t>(has_block_.size(), kept_blocks));
}

void shadow_file::allocate(std::uint64_t length, bool takes_blocks) {
  if (takes_blocks) mark_blocks_used(0, length);
  pending_.push_back({.content = {}, .new_length = length, .only_grows = true});
}

void shadow_file::sync() {
  for (const pending_change& operation : pending_) {
    apply(operation, durable_);
  }
  pending_.clear();
}

std::vector<std::uint8_t> shadow_file::after_power_cut(std::uint64_t seed) const {
  std::vector<std::uint8_t> out = durable_;
  if (seed == 0) return out;
  random_bits random{seed};
  for (const pending_change& operation : pending_) {
    if (operation.new_length) {
      if (random.next_bool()) apply(operation, out);
      continue;
    }
    for (std::uint64_t position = 0; position < operation.content.size();) {
      const std::uint64_t file_offset = operation.offset + position;
      const std::uint64_t size =
          std::min(sector_bytes - file_offset % sector_bytes, operation.content.size() - position);
      if (random.next_bool()) {
        const auto first = operation.content.begin() + static_cast<std::ptrdiff_t>(position);
        apply({.offset = file_offset, .content = {first, first + static_cast<std::ptrdiff_t>(size)}, .new_length = {}},
              out);
      }
      position += size;
    }
  }
  return out;
}

std::uint64_t shadow_file::new_blocks(std::uint64_t offset, std::uint64_t length) const noexcept {
  std::uint64_t count = 0;
  for (std::uint64_t block = offset / block_bytes; block * block_bytes < offset + length; ++block) {
    count += block < has_block_.size() && has_block_[block] ? 0U : 1U;
  }
  return count;
}

void shadow_file::mark_blocks_used(std::uint64_t offset, std::uint64_t length) {
  used_blocks_ += new_blocks(offset, length);
  const std::uint64_t end = (offset + length + block_bytes - 1) / block_bytes;
  if (has_block_.size() < end) has_block_.resize(end);
  for (std::uint64_t block = offset / block_bytes; block < end; ++block) {
    has_block_[block] = true;
  }
}

shadow_directory::shadow_directory(std::string path) : path_{std::move(path)} {
  DIR* const listing = ::opendir(path_.c_str());
  while (listing != nullptr) {
    const dirent* const entry = ::readdir(listing);
    if (entry == nullptr) {
      ::closedir(listing);
      break;
    }
    if (entry->d_type == DT_REG) {
      const std::string name = entry->d_name;
      current_[name] = std::make_shared<shadow_file>(read_file(path_ + "/" + name));
    }
  }
  durable_ = current_;
}

std::shared_ptr<shadow_file> shadow_directory::find(const std::string& name) const {
  const auto found = current_.find(name);
  return found == current_.end() ? nullptr : found->second;
}

void shadow_directory::record_change(name_change entry) {
  if (entry.file) {
    current_[entry.name] = entry.file;
  } else {
    current_.erase(entry.name);
  }
  pending_.push_back(std::move(entry));
}

std::shared_ptr<shadow_file> shadow_directory::create(const std::string& name) {
  auto file = std::make_shared<shadow_file>(std::vector<std::uint8_t>{});
  record_change({name, file});
  return file;
}

void shadow_directory::rename(const std::string& from, const std::string& to) {
  // A real file system renames in one atomic step, but this simulation records two changes. The new name comes first,
  // so a power cut between the two leaves the file with both names instead of none.
  record_change({to, find(from)});
  record_change({from, nullptr});
}

void shadow_directory::remove(const std::string& name) { record_change({name, nullptr}); }

void shadow_directory::sync() {
  durable_ = current_;
  pending_.clear();
}

std::uint64_t shadow_directory::blocks() const noexcept {
  std::uint64_t sum = 0;
  for (const auto& [name, file] : current_) {
    sum += file->blocks();
  }
  return sum;
}

void shadow_directory::write_after_power_cut(const std::string& to, std::uint64_t seed) const {
  name_map surviving = durable_;
  if (seed != 0) {
    const std::uint64_t surviving_changes = random_bits{seed}.next() % (pending_.size() + 1);
    for (std::uint64_t i = 0; i < surviving_changes; ++i) {
      if (pending_[i].file) {
        surviving[pending_[i].name] = pending_[i].file;
      } else {
        surviving.erase(pending_[i].name);
      }
    }
  }
  ::mkdir(to.c_str(), 0700);
  std::uint64_t number = 0;
  for (const auto& [name, file] : surviving) {
    std::string path = to;
    path.append("/").append(name);
    write_file(path, file->after_power_cut(seed == 0 ? 0 : seed + ++number));
  }
}

}  // namespace muster::tests
