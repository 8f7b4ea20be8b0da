#include <utility>

#include "muster/grid/ice/admin/admin_access.hpp"
#include "muster/grid/ice/admin/session_servants.hpp"

// The operations of `IceGrid::AdminSession` that open files.
namespace muster::grid::ice {
namespace {

node::protocol::file_read tail_of_stdout(int lines) {
  return {.kind = node::protocol::file_kind::standard_output, .last_lines = lines};
}

node::protocol::file_read tail_of_stderr(int lines) {
  return {.kind = node::protocol::file_kind::standard_error, .last_lines = lines};
}

}  // namespace

void admin_session_servant::openServerLogAsync(std::string id, std::string path, int count, file_reply response,
                                               exception_callback exception, const Ice::Current&) {
  access_->open_file({registry::process_kind::server, std::move(id)},
                     {.kind = node::protocol::file_kind::log, .log = std::move(path), .last_lines = count},
                     std::move(response), std::move(exception));
}

void admin_session_servant::openServerStdErrAsync(std::string id, int count, file_reply response,
                                                  exception_callback exception, const Ice::Current&) {
  access_->open_file({registry::process_kind::server, std::move(id)}, tail_of_stderr(count), std::move(response),
                     std::move(exception));
}

void admin_session_servant::openServerStdOutAsync(std::string id, int count, file_reply response,
                                                  exception_callback exception, const Ice::Current&) {
  access_->open_file({registry::process_kind::server, std::move(id)}, tail_of_stdout(count), std::move(response),
                     std::move(exception));
}

void admin_session_servant::openNodeStdErrAsync(std::string name, int count, file_reply response,
                                                exception_callback exception, const Ice::Current&) {
  access_->open_file({registry::process_kind::node, std::move(name)}, tail_of_stderr(count), std::move(response),
                     std::move(exception));
}

void admin_session_servant::openNodeStdOutAsync(std::string name, int count, file_reply response,
                                                exception_callback exception, const Ice::Current&) {
  access_->open_file({registry::process_kind::node, std::move(name)}, tail_of_stdout(count), std::move(response),
                     std::move(exception));
}

void admin_session_servant::openRegistryStdErrAsync(std::string name, int count, file_reply response,
                                                    exception_callback exception, const Ice::Current&) {
  access_->open_file({registry::process_kind::replica, std::move(name)}, tail_of_stderr(count), std::move(response),
                     std::move(exception));
}

void admin_session_servant::openRegistryStdOutAsync(std::string name, int count, file_reply response,
                                                    exception_callback exception, const Ice::Current&) {
  access_->open_file({registry::process_kind::replica, std::move(name)}, tail_of_stdout(count), std::move(response),
                     std::move(exception));
}

}  // namespace muster::grid::ice
