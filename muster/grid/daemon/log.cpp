#include "muster/grid/daemon/log.hpp"

#include <syslog.h>

#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <string>
#include <system_error>
#include <utility>

#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/sinks/syslog_sink.h>
#ifdef MUSTER_HAVE_SYSTEMD
#include <spdlog/sinks/systemd_sink.h>
#endif

#include "muster/base/log_line.hpp"
#include "muster/grid/daemon/log_file.hpp"

namespace muster::grid::daemon {
namespace {

constexpr const char* line_pattern = "time=%Y-%m-%dT%H:%M:%S.%eZ level=%^%l%$ %v";

spdlog::level::level_enum to_spdlog(severity level) {
  switch (level) {
    case severity::trace: return spdlog::level::trace;
    case severity::debug: return spdlog::level::debug;
    case severity::info: return spdlog::level::info;
    case severity::warning: return spdlog::level::warn;
    case severity::error: return spdlog::level::err;
  }
  return spdlog::level::err;
}

spdlog::sink_ptr standard_error_sink() {
  const char* no_color = std::getenv("NO_COLOR");
  const bool is_color_off = no_color != nullptr && *no_color != '\0';
  return std::make_shared<spdlog::sinks::stderr_color_sink_mt>(is_color_off ? spdlog::color_mode::never
                                                                            : spdlog::color_mode::automatic);
}

class log_file_sink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit log_file_sink(log_file file) : file_{std::move(file)} {}

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    const std::string line = formatted(message);
    const auto room = file_.make_room(line.size());
    if (!room && last_make_room_succeeded_) {
      const auto text = to_log_line(event{severity::error, "log_not_archived"}.with(
          "message",
          fmt::format("the log file cannot be archived, and keeps growing ({}); check the directory of Ice.LogFile",
                      room.error().message)));
      file_.append(formatted({message.logger_name, spdlog::level::err, text}));
    }
    last_make_room_succeeded_ = room.has_value();
    file_.append(line);
  }
  void flush_() override {}

  std::string formatted(const spdlog::details::log_msg& message) {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    return {line.data(), line.size()};
  }

  log_file file_;
  bool last_make_room_succeeded_{true};  ///< so that repeated failures to archive the file are logged only once
};

result<spdlog::sink_ptr> file_sink(const std::string& file, log_file::limits bounds) {
  const auto parent = std::filesystem::path{file}.parent_path();
  std::error_code ignored;
  if (!parent.empty() && !std::filesystem::is_directory(parent, ignored)) {
    return fail(errc::unavailable,
                "Ice.LogFile={}: the directory '{}' does not exist; expected a file in an existing directory", file,
                parent.string());
  }
  auto opened = log_file::open(file, bounds);
  if (opened) return std::make_shared<log_file_sink>(*std::move(opened));
  return fail(errc::unavailable, "Ice.LogFile={}: the file cannot be opened for writing ({})", file,
              opened.error().message);
}

result<spdlog::sink_ptr> make_sink(const log_settings& settings) {
  switch (settings.target) {
    case log_target::standard_error: return standard_error_sink();
    case log_target::file: return file_sink(settings.file, {settings.file_bytes_max, settings.archives_max});
    case log_target::syslog:
      // The LOG_* facilities of <syslog.h> are the numbers of RFC 5424, shifted by 3 bits.
      return std::make_shared<spdlog::sinks::syslog_sink_mt>(settings.program, LOG_PID, settings.syslog_facility << 3,
                                                             /*enable_formatting=*/true);
    case log_target::journal:
#ifdef MUSTER_HAVE_SYSTEMD
      return std::make_shared<spdlog::sinks::systemd_sink_mt>(settings.program, /*enable_formatting=*/true);
#else
      return fail(errc::unsupported, "Ice.UseSystemdJournal=1: this program was built without systemd; set it to 0");
#endif
  }
  return standard_error_sink();
}

bool writes_its_own_time(log_target target) { return target == log_target::syslog || target == log_target::journal; }

}  // namespace

result<std::unique_ptr<log>> log::open(const log_settings& settings) {
  auto sink = make_sink(settings);
  if (!sink) return fail(sink.error());
  auto logger = std::make_shared<spdlog::logger>(settings.program, std::move(*sink));
  logger->set_pattern(writes_its_own_time(settings.target) ? "%v" : line_pattern, spdlog::pattern_time_type::utc);
  logger->set_level(to_spdlog(settings.level));
  // Flush each line immediately, because an operator may need the last lines after a crash.
  logger->flush_on(spdlog::level::trace);
  return std::unique_ptr<log>{new log{settings.level, std::move(logger)}};
}

log::~log() = default;

void log::write(const event& entry) {
  if (!wants(entry.level)) return;
  logger_->log(to_spdlog(entry.level), spdlog::string_view_t{to_log_line(entry)});
}

}  // namespace muster::grid::daemon
