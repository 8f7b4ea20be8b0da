#include "muster/ice/base/exceptions.hpp"

#include <algorithm>
#include <sstream>
#include <system_error>
#include <utility>

#include <Ice/Ice.h>
#include <fmt/format.h>

#include "muster/base/thread_limit.hpp"
#include "muster/base/trim.hpp"

namespace muster::ice {

namespace {

// Maps an exception to an error code. Derived exceptions come before their bases, because the first matching handler is
// used.
errc code_of(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const Ice::ConnectTimeoutException&) {
    return errc::unavailable;
  } catch (const Ice::TimeoutException&) {  // includes InvocationTimeoutException
    return errc::timed_out;
  } catch (const Ice::OperationNotExistException&) {
    return errc::incompatible;
  } catch (const Ice::RequestFailedException&) {
    return errc::unavailable;
  } catch (const Ice::ConnectionLostException&) {
    return errc::outcome_unknown;
  } catch (const Ice::CloseConnectionException&) {
    return errc::unavailable;
  } catch (const Ice::SocketException&) {
    return errc::unavailable;
  } catch (const Ice::DNSException&) {
    return errc::unavailable;
  } catch (const Ice::NoEndpointException&) {
    return errc::unavailable;
  } catch (const Ice::NotRegisteredException&) {
    return errc::unavailable;
  } catch (const Ice::SecurityException&) {
    return errc::permission_denied;
  } catch (const Ice::ProtocolException&) {
    return errc::incompatible;
  } catch (const Ice::CommunicatorDestroyedException&) {
    return errc::unavailable;
  } catch (...) {
    return errc::io_error;
  }
}

}  // namespace

std::string to_one_line(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  text.resize(trim_back(text, " ").size());
  return text;
}

error to_error(const std::exception_ptr& exception) { return {code_of(exception), to_text(exception)}; }

std::string to_text(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const IceUtil::ThreadSyscallException& failure) {
    return fmt::format("Ice cannot start a thread ({}); {}", std::generic_category().message(failure.error()),
                       thread_limit_advice);
  } catch (const Ice::Exception& ice_exception) {
    // `ice_print` first prints a position in Ice's source code. Cut that off, because it does not help an operator.
    std::ostringstream out;
    ice_exception.ice_print(out);
    std::string text = std::move(out).str();
    if (const auto type_start = text.find(": ::"); type_start != std::string::npos) text.erase(0, type_start + 2);
    return to_one_line(std::move(text));
  } catch (const std::exception& std_exception) {
    return std_exception.what();
  } catch (...) {
    return "an exception that is not a std::exception";
  }
}

}  // namespace muster::ice
