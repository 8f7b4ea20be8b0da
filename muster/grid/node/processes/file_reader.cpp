#include "muster/grid/node/processes/file_reader.hpp"

#include <algorithm>

#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/configuration.hpp"
#include "muster/grid/node/processes/directory.hpp"
#include "muster/grid/node/processes/file_chunks.hpp"
#include "muster/grid/node/processes/file_user_guard.hpp"
#include "muster/grid/node/processes/output_journal.hpp"
#include "muster/grid/node/protocol/journal_format.hpp"

namespace muster::grid::node::processes {
namespace {

using protocol::file_kind;

constexpr std::size_t waiting_reads_max = 1000;

std::filesystem::path full_path(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::absolute(path, ignored);
}

std::string_view stream_property(file_kind kind) {
  return kind == file_kind::standard_output ? "Ice.StdOut" : "Ice.StdErr";
}

bool is_without_ice(const catalog::descriptor::server_plan& plan) {
  return !catalog::descriptor::read_program_traits(catalog::descriptor::properties_of(plan)).uses_ice;
}

std::string without_times(std::string_view journal) {
  std::string out;
  while (!journal.empty()) {
    if (protocol::read_journal_lead(journal)) journal.remove_prefix(protocol::journal_lead_bytes);
    const auto end = std::min(journal.find('\n'), journal.find(protocol::journal_break));
    if (end != 0) out.append(journal.substr(0, end)) += '\n';
    journal.remove_prefix(end == journal.npos ? journal.size() : end + 1);
  }
  return out;
}

/// As in IceGrid, the path of a log is relative to the node's working directory. The path of a standard stream is
/// relative to the server's working directory, because the server opens that file itself.
result<std::filesystem::path> file_of_server(const catalog::descriptor::server_plan& plan,
                                             const protocol::file_read& request) {
  if (request.kind == file_kind::log) {
    const auto requested = full_path(request.log).lexically_normal();
    for (const auto& log : plan.logs) {
      if (full_path(log).lexically_normal() == requested) return full_path(log);
    }
    if (auto journal = journal_path_of(plan); request.log == protocol::journal_log && !journal.empty()) {
      {
        return journal;
      }
    }
    return fail(errc::permission_denied, "server '{}' has no log '{}'; use a path from one of its <log> elements",
                plan.id, request.log);
  }
  const auto property = stream_property(request.kind);
  const auto path = plan.communicators.empty() ? "" : property_value(plan.communicators.front(), property);
  if (path.empty()) {
    return fail(errc::unavailable,
                "server '{}' does not write this output to a file; set its {}, or IceGrid.Node.Output", plan.id,
                property);
  }
  return full_path(std::filesystem::path{plan.working_directory} / path);
}

template <typename Read>
result<protocol::file_chunk> read_as(const result<std::optional<account>>& user, const std::filesystem::path& path,
                                     const Read& read) {
  if (!user) return fail(user.error());
  if (!*user) return read(path);  // the server runs under the node's account
  const file_user_guard guard{**user};
  if (!guard.is_active()) {
    return fail(errc::permission_denied, "cannot switch to the user '{}' to read '{}'", (*user)->name, path.string());
  }
  auto chunk = read(path);
  if (chunk || chunk.error().code != errc::unavailable) return chunk;
  return fail(errc::unavailable, "{} (the node reads the file as the server's user, '{}')", chunk.error().message,
              (*user)->name);
}

}  // namespace

void file_reader::read_own_file(const streams& own_streams, const protocol::file_read& request,
                                const protocol::inspection_done& done) {
  if (request.kind == file_kind::log) {
    return done(fail(errc::permission_denied,
                     "only servers have log files; for a node or a replica, read stdout or stderr instead"));
  }
  const auto& name = request.kind == file_kind::standard_output ? own_streams.output : own_streams.errors;
  if (name.empty()) {
    return done(fail(errc::unavailable, "the process does not write this output to a file; set its {}",
                     stream_property(request.kind)));
  }
  const auto path = full_path(name);
  auto read = [path, request] { return read_chunk(path, request); };
  post(path, std::move(read), done);
}

void file_reader::read_server_file(const catalog::descriptor::server_plan& plan, const server_accounts& accounts,
                                   const protocol::file_read& request, const protocol::inspection_done& done) {
  const auto file = file_of_server(plan, request);
  if (!file) return done(fail(file.error()));
  // Search the rotated file for the last lines only for a non-Ice program's output, because IceGrid's clients expect a
  // single file.
  const bool is_own_output = request.kind != file_kind::log || request.log == protocol::journal_log;
  const auto scope = is_own_output && is_without_ice(plan) ? last_lines_in::both_files : last_lines_in::file;
  const auto read = [request, scope](const std::filesystem::path& path) { return read_chunk(path, request, scope); };
  const auto watch_and_read = [=, this] {
    if (watcher_) watcher_->watch(plan.id, *file, request);
    return read_as(accounts.of(plan), *file, read);
  };
  post(*file, watch_and_read, done);
}

void file_reader::read_left_file(const catalog::descriptor::server_plan& plan, const server_accounts& accounts,
                                 const protocol::file_read& request, const protocol::inspection_done& done) {
  const auto file = check_file_name(plan.id).and_then([&] { return file_of_server(plan, request); });
  if (!file) return done(fail(file.error()));
  const auto read = [request](const auto& path) { return read_chunk(path, request, last_lines_in::both_files); };
  post(*file, [=] { return read_as(accounts.of_file(*file), *file, read); }, done);
}

void file_reader::read_error_output(const catalog::descriptor::server_plan& plan, const server_accounts& accounts,
                                    std::uint64_t not_before, const protocol::inspection_done& done) {
  const auto file = file_of_server(plan, {.kind = file_kind::standard_error});
  if (!file) return done(fail(file.error()));
  const auto read = [not_before, journal = journal_path_of(plan)](const std::filesystem::path& path) {
    auto lines = read_last_lines(journal, not_before);
    if (!lines) return read_last_lines(path, not_before);
    lines->text = without_times(lines->text);
    return lines;
  };
  post(*file, [=] { return read_as(accounts.of(plan), *file, read); }, done);
}

void file_reader::stop() {
  jobs_.stop();
  watcher_.reset();
}

void file_reader::post(const std::filesystem::path& path, chunk_source read, const protocol::inspection_done& done) {
  // The limit applies to each file, so that a file that hangs does not use up the reads of the others.
  if (jobs_.length_of(path) >= waiting_reads_max) {
    return done(fail(errc::limit_exceeded,
                     "{} reads are already waiting for this file, which is the limit; check for a hanging disk",
                     waiting_reads_max));
  }
  // Give each directory its own *lane* (a group of jobs that may occupy only a few threads), so that a directory on a
  // hanging file system cannot block all threads.
  jobs_.post(/*queue=*/path, /*lane=*/path.parent_path(), [read = std::move(read), done] {
    auto chunk = read();
    chunk ? done(protocol::inspection_result{*std::move(chunk)}) : done(fail(chunk.error()));
  });
}

}  // namespace muster::grid::node::processes
