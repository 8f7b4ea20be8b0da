#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <Ice/Ice.h>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/locator/requests.hpp"

namespace muster::ice {

/// The Slice types of an object, for the operations that every Ice object has, such as `ice_isA`.
class object_types {
 public:
  /// `most_derived` is what `ice_id` answers; `others` are its bases besides `::Ice::Object`.
  explicit object_types(std::string most_derived, std::initializer_list<std::string> others = {});

  /// Appends the answer to `ice_ping`, `ice_isA`, `ice_id` or `ice_ids` to `reply`. False for any other operation.
  [[nodiscard]] bool answer(std::string_view operation, byte_view params, bytes& reply) const;

 private:
  std::string most_derived_;
  std::vector<std::string> type_ids_;  // sorted
};

[[noreturn]] void throw_marshal_error(const error& failure);
[[noreturn]] void throw_no_such_operation(const Ice::Current& current);
/// Logs the size of a reply if it may exceed the default `Ice.MessageSizeMax` of clients.
void check_reply_size(const bytes& reply, const Ice::Current& current);

/// Returns the parameters that were read. If they are unreadable, throws the same exception as Ice's generated
/// skeletons: `MarshalException`, or `UnsupportedEncodingException` for an encoding that Ice 3.7 does not know.
template <typename Params>
[[nodiscard]] locator::request<Params> unwrap(result<locator::request<Params>> decoded) {
  if (!decoded) throw_marshal_error(decoded.error());
  return *std::move(decoded);
}

/// Base of servants that answer from memory, and read and write the bytes of requests and replies themselves. They
/// never wait, so they answer within the dispatch. Ice gets each reply in one buffer.
class byte_servant : public Ice::BlobjectArray {
 public:
  explicit byte_servant(object_types types) : types_{std::move(types)} {}

  bool ice_invoke(std::pair<const Ice::Byte*, const Ice::Byte*> in, std::vector<Ice::Byte>& out,
                  const Ice::Current& current) final;

 protected:
  enum class reply_kind : std::uint8_t { reply, user_exception, not_handled };

  /// Appends the encapsulation of the reply or of the user exception. After `not_handled`, `object_types` is tried.
  [[nodiscard]] virtual reply_kind answer(const std::string& operation, byte_view params, bytes& reply) = 0;

 private:
  const object_types types_;
};

}  // namespace muster::ice
