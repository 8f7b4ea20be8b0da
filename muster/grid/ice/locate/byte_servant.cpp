#include "muster/grid/ice/locate/byte_servant.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "muster/grid/locator/ice_encoding.hpp"
#include "muster/grid/locator/replies.hpp"
#include "muster/ice/base/reply_size.hpp"

namespace muster::grid::ice {

object_types::object_types(std::string most_derived, std::initializer_list<std::string> bases)
    : most_derived_{std::move(most_derived)}, type_ids_{bases} {
  type_ids_.push_back(most_derived_);
  type_ids_.emplace_back("::Ice::Object");
  std::sort(type_ids_.begin(), type_ids_.end());
}

bool object_types::answer(std::string_view operation, byte_view params, bytes& reply) const {
  if (!operation.starts_with("ice_")) return false;
  if (operation == "ice_ping") {
    locator::append(reply, locator::void_reply(unwrap(locator::read_no_params(params)).version));
    return true;
  }
  if (operation == "ice_isA") {
    const auto request = unwrap(locator::read_string(params));
    const auto start = locator::begin_encapsulation(reply, request.version);
    reply.push_back(std::binary_search(type_ids_.begin(), type_ids_.end(), request.params) ? 1 : 0);
    locator::end_encapsulation(reply, start);
    return true;
  }
  if (operation == "ice_id") {
    const auto start = locator::begin_encapsulation(reply, unwrap(locator::read_no_params(params)).version);
    locator::append_string(reply, most_derived_);
    locator::end_encapsulation(reply, start);
    return true;
  }
  if (operation == "ice_ids") {
    const auto start = locator::begin_encapsulation(reply, unwrap(locator::read_no_params(params)).version);
    locator::append_size(reply, type_ids_.size());
    for (const auto& type : type_ids_) locator::append_string(reply, type);
    locator::end_encapsulation(reply, start);
    return true;
  }
  return false;
}

void throw_marshal_error(const error& failure) {
  if (failure.code == errc::incompatible) {
    throw Ice::UnsupportedEncodingException{"byte_servant.cpp", __LINE__, failure.message, Ice::EncodingVersion{},
                                            Ice::Encoding_1_1};
  }
  throw Ice::MarshalException{"byte_servant.cpp", __LINE__, failure.message};
}

void throw_no_such_operation(const Ice::Current& current) {
  throw Ice::OperationNotExistException{__FILE__, __LINE__, current.id, current.facet, current.operation};
}

void fail_dispatch(IceInternal::IncomingAsync& incoming, const error& cause) {
  incoming.completed(std::make_exception_ptr(Ice::UnknownException{__FILE__, __LINE__, cause.message}));
}

void warn_if_large_reply(const bytes& reply, const Ice::Current& current) {
  if (muster::ice::is_large_reply(reply.size())) {
    muster::ice::log_if_large_reply(current.adapter->getCommunicator(), current.operation, reply.size());
  }
}

bool byte_servant::ice_invoke(std::pair<const Ice::Byte*, const Ice::Byte*> in, std::vector<Ice::Byte>& out,
                              const Ice::Current& current) {
  const byte_view params = muster::ice::to_view(in);
  switch (answer(current.operation, params, out)) {
    case reply_kind::reply: warn_if_large_reply(out, current); return true;
    case reply_kind::user_exception: return false;
    case reply_kind::not_handled: break;
  }
  if (!types_.answer(current.operation, params, out)) throw_no_such_operation(current);
  return true;
}

}  // namespace muster::grid::ice
