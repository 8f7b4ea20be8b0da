#include "muster/grid/ice/admin/admin_exceptions.hpp"

#include <Glacier2/Session.h>
#include <IceGrid/Admin.h>
#include <IceGrid/Registry.h>

#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {

std::exception_ptr to_deployment_exception(const error& cause) {
  return std::make_exception_ptr(IceGrid::DeploymentException{cause.message});
}

std::exception_ptr to_admin_exception(const registry::admin_error& refusal) {
  using enum registry::admin_failure;
  using std::make_exception_ptr;
  const auto& name = refusal.name;
  const auto& reason = refusal.cause.message;
  switch (refusal.failure) {
    case locked: return make_exception_ptr(IceGrid::AccessDeniedException{name});
    case object_exists: return make_exception_ptr(IceGrid::ObjectExistsException{refusal.object});
    case object_unknown: return make_exception_ptr(IceGrid::ObjectNotRegisteredException{refusal.object});
    case adapter_unknown: return make_exception_ptr(IceGrid::AdapterNotExistException{name});
    case application_unknown: return make_exception_ptr(IceGrid::ApplicationNotExistException{name});
    case server_unknown: return make_exception_ptr(IceGrid::ServerNotExistException{name});
    case server_not_started: return make_exception_ptr(IceGrid::ServerStartException{name, reason});
    case server_not_stopped: return make_exception_ptr(IceGrid::ServerStopException{name, reason});
    case server_not_signalled: return make_exception_ptr(IceGrid::BadSignalException{reason});
    case node_unknown: return make_exception_ptr(IceGrid::NodeNotExistException{name});
    case node_unreachable: return make_exception_ptr(IceGrid::NodeUnreachableException{name, reason});
    case not_patched: return make_exception_ptr(IceGrid::PatchException{Ice::StringSeq{reason}});
    case replica_unknown: return make_exception_ptr(IceGrid::RegistryNotExistException{name});
    case replica_unreachable: return make_exception_ptr(IceGrid::RegistryUnreachableException{name, reason});
    case inspection_failed: return make_exception_ptr(IceGrid::FileNotAvailableException{reason});
    case refused: break;
  }
  return to_deployment_exception(refusal.cause);
}

std::exception_ptr to_permission_denied(const std::string& reason) {
  return std::make_exception_ptr(IceGrid::PermissionDeniedException{reason});
}

std::string to_denial_text(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const IceGrid::PermissionDeniedException& denial) {
    return muster::ice::to_one_line(denial.reason);
  } catch (const Glacier2::CannotCreateSessionException& denial) {
    return muster::ice::to_one_line(denial.reason);
  } catch (...) {
    return muster::ice::to_text(exception);
  }
}

}  // namespace muster::grid::ice
