#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <Ice/Ice.h>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/locator/requests.hpp"
#include "muster/ice/base/byte_range.hpp"

namespace muster::grid::ice {

/// Holds an object's Slice type ids, and answers the operations that every Ice object has, such as `ice_isA`.
class object_types {
 public:
  /// `most_derived` is the type id that `ice_id` returns. `bases` are its base types, without `::Ice::Object`.
  explicit object_types(std::string most_derived, std::initializer_list<std::string> bases = {});

  /// Appends the answer to `ice_ping`, `ice_isA`, `ice_id` or `ice_ids` to `reply`. Returns false for other operations.
  [[nodiscard]] bool answer(std::string_view operation, byte_view params, bytes& reply) const;

 private:
  std::string most_derived_;
  std::vector<std::string> type_ids_;  // sorted
};

[[noreturn]] void throw_marshal_error(const error& failure);
[[noreturn]] void throw_no_such_operation(const Ice::Current& current);
/// Answers a request with an `UnknownException`.
void fail_dispatch(IceInternal::IncomingAsync& incoming, const error& cause);
/// Logs the size of a reply if it may exceed the default `Ice.MessageSizeMax` of clients.
void warn_if_large_reply(const bytes& reply, const Ice::Current& current);

/// Returns the decoded request. If decoding has failed, throws the same exception as Ice's generated
/// skeletons: `MarshalException`, or `UnsupportedEncodingException` for an encoding that Ice 3.7 does not know.
template <typename Params>
[[nodiscard]] locator::request<Params> unwrap(result<locator::request<Params>> decoded) {
  if (!decoded) throw_marshal_error(decoded.error());
  return *std::move(decoded);
}

/// Base class of servants that decode requests and encode replies themselves, without generated skeletons. They answer
/// from memory and never wait, so their dispatch is synchronous. Ice gets each reply in one buffer.
class byte_servant : public Ice::BlobjectArray {
 public:
  explicit byte_servant(object_types types) : types_{std::move(types)} {}

  bool ice_invoke(std::pair<const Ice::Byte*, const Ice::Byte*> in, std::vector<Ice::Byte>& out,
                  const Ice::Current& current) final;

 protected:
  enum class reply_kind : std::uint8_t { reply, user_exception, not_handled };

  /// Appends the result or the user exception to `reply`, as an Ice encapsulation. If this returns `not_handled`,
  /// `ice_invoke` passes the request to `object_types::answer`.
  [[nodiscard]] virtual reply_kind answer(const std::string& operation, byte_view params, bytes& reply) = 0;

 private:
  const object_types types_;
};

}  // namespace muster::grid::ice
