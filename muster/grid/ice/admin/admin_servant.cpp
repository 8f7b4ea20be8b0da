#include "muster/grid/ice/admin/admin_servant.hpp"

#include <utility>

#include "muster/grid/ice/admin/admin_access.hpp"
#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/ice/base/reply_size.hpp"

namespace muster::grid::ice {

void admin_servant::answer_admin_proxy(const registry::process_name& process, const proxy_reply& response,
                                       const exception_callback& exception) const {
  const auto process_host = administration().host_of(process);
  process_host ? response(access_->admin_of(process)) : exception(to_admin_exception(process_host.error()));
}

void admin_servant::in_background(task work, const exception_callback& exception) const {
  if (auto posted = host_->background().try_post(std::move(work)); !posted) {
    exception(std::make_exception_ptr(Ice::UnknownException{__FILE__, __LINE__, posted.error().message}));
  }
}

void admin_servant::answer_names(const session_host& host, const Ice::StringSeq& names, std::string_view operation,
                                 const reply<Ice::StringSeq>& response) {
  std::size_t reply_bytes = 0;
  for (const auto& name : names) reply_bytes += name.size() + (name.size() < 255 ? 1 : 5);  // with its size prefix
  muster::ice::log_if_large_reply(host.communicator(), operation, reply_bytes);
  response(names);
}

}  // namespace muster::grid::ice
