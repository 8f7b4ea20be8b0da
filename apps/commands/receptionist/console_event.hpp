#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "muster/actor/actor_ref.hpp"
#include "muster/base/instant.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/receptionist/any_listing.hpp"

namespace muster::apps {

/// An event that the console (`muster receptionist`) prints: a name and ordered fields. Names and fields are a stable
/// interface, which docs/guide/clusters.md#events describes.
struct console_event {
  std::string_view name;  ///< must point to a string literal
  boost::json::object fields;
};

/// The interface to which the console writes events. One thread at a time calls it, and it never blocks.
class event_sink {
 public:
  event_sink() = default;
  event_sink(const event_sink&) = delete;
  event_sink& operator=(const event_sink&) = delete;
  virtual ~event_sink() = default;

  /// Queues the event for output. If the queue is full, drops the event and returns false.
  virtual bool write(const console_event& entry, instant now) = 0;
  /// True if all queued events have been written.
  [[nodiscard]] virtual bool is_drained() const = 0;
};

/// Formats a number as a JSON string. The incarnation numbers of nodes and actors need this, because they are too large
/// for JavaScript's numbers.
[[nodiscard]] boost::json::string to_json_digits(std::uint64_t number);
/// Formats the address as `{"node":…,"node_incarnation":…,"path":…,"incarnation":…}`.
[[nodiscard]] boost::json::object to_json(const actor_address& address);
[[nodiscard]] boost::json::object to_json(const actor_node& node);

[[nodiscard]] boost::json::object member_fields(std::string_view status, const actor_node& node,
                                                std::string_view address);
/// Returns the fields of a `listing` event, in this order: the key, `extra_fields`, and the actors.
[[nodiscard]] boost::json::object listing_fields(const any_listing& listing, const boost::json::object& extra_fields);

/// Formats the event as `{"event":"listing",…,"t_us":1234}`, without a line feed.
[[nodiscard]] std::string to_json_line(const console_event& entry, instant now);

struct text_style {
  instant start_time{};  ///< times are shown relative to this
  bool has_colours{false};
};
/// Formats the event for human readers: `   1.234567  listing     key=printer refs=[A/user/laser(muster.echo)]`.
[[nodiscard]] std::string to_text_line(const console_event& entry, instant now, const text_style& style);

}  // namespace muster::apps
