#include "apps/commands/receptionist/console_output.hpp"

#include <utility>

#include <fmt/format.h>

#include "muster/os/file.hpp"

namespace muster::apps {

result<std::shared_ptr<console_output>> console_output::open(const options& settings) {
  std::shared_ptr<console_output> output{new console_output{settings}};
  auto lines = os::line_writer::start(
      {.fd = settings.fd, .bytes_max = settings.bytes_max, .on_broken = [self = output.get()](int error_number) {
         self->report_failure(error_number);
       }});
  if (!lines) return fail(std::move(lines).error());
  output->lines_ = std::move(*lines);
  return output;
}

void console_output::attach(actor_ref<output_failed> listener) {
  const mutex_guard lock{mutex_};
  listener_ = std::move(listener);
  if (failure_) listener_.tell(output_failed{*failure_});
}

bool console_output::write(const console_event& entry, instant now) {
  return lines_->write(options_.writes_json ? to_json_line(entry, now) : to_text_line(entry, now, options_.style));
}

void console_output::report_failure(int error_number) {
  const mutex_guard lock{mutex_};
  failure_ = fmt::format("the output cannot be written: {}", os::system_message(error_number));
  listener_.tell(output_failed{*failure_});
}

}  // namespace muster::apps
