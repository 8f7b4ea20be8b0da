#include "apps/receptionist/console_output.hpp"

#include <utility>

#include <fmt/format.h>

#include "muster/os/base/file.hpp"

namespace muster::apps {

result<std::shared_ptr<console_output>> console_output::open(const options& settings) {
  std::shared_ptr<console_output> made{new console_output{settings}};
  auto lines = os::line_writer::start({.fd = settings.fd,
                                       .bytes_max = settings.bytes_max,
                                       .on_broken = [self = made.get()](int cause) { self->report_broken(cause); }});
  if (!lines) return fail(std::move(lines).error());
  made->lines_ = std::move(*lines);
  return made;
}

void console_output::attach(actor_ref<output_failed> listener) {
  const std::lock_guard lock{mutex_};
  listener_ = std::move(listener);
  if (broken_) listener_.tell(output_failed{*broken_});
}

bool console_output::write(const console_event& entry, instant now) {
  return lines_->write(options_.writes_json ? to_json_line(entry, now) : to_text_line(entry, now, options_.style));
}

void console_output::report_broken(int cause) {
  const std::lock_guard lock{mutex_};
  broken_ = fmt::format("the output cannot be written: {}", os::system_message(cause));
  listener_.tell(output_failed{*broken_});
}

}  // namespace muster::apps
