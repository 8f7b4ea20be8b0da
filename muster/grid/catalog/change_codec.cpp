#include <optional>
#include <utility>

#include <IceGrid/Descriptor.h>

#include "muster/base/codec.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/service_codec.hpp"

namespace muster::grid::catalog {

namespace {

constexpr std::uint8_t format_version = 1;

// The numbers of the kinds are part of the format and must never be reused.
enum class kind : std::uint8_t {
  add_object = 1,
  update_object = 2,
  remove_object = 3,
  set_adapter = 4,
  unset_adapter = 5,
  remove_adapter = 6,
  add_application = 7,
  sync_application = 8,
  update_application = 9,
  remove_application = 10,
  set_rollout = 11,
  remove_rollout = 12,
  change_services = 13,
  put_token = 14,
  remove_token = 15,
  sync_with_history = 16,
  update_with_history = 17,
  set_rollout_with_record = 18,
  record_rollout = 19,
  add_with_strategy = 20,
  sync_with_strategy = 21,
};

class change_writer {
 public:
  explicit change_writer(byte_writer& out) noexcept : out_{out} {}

  void operator()(const add_object& proposed) {
    begin(kind::add_object);
    out_.string(proposed.type);
    out_.blob(proposed.proxy.content());
  }
  void operator()(const update_object& proposed) {
    begin(kind::update_object);
    out_.blob(proposed.proxy.content());
  }
  void operator()(const remove_object& proposed) {
    begin(kind::remove_object);
    out_.string(proposed.id.name);
    out_.string(proposed.id.category);
  }
  void operator()(const set_adapter& proposed) {
    begin(kind::set_adapter);
    out_.string(proposed.id);
    out_.string(proposed.replica_group);
    out_.blob(proposed.proxy.content());
  }
  void operator()(const unset_adapter& proposed) {
    begin(kind::unset_adapter);
    out_.string(proposed.id);
  }
  void operator()(const remove_adapter& proposed) {
    begin(kind::remove_adapter);
    out_.string(proposed.id);
  }
  void operator()(const add_application& proposed) {
    begin(proposed.strategy ? kind::add_with_strategy : kind::add_application);
    out_.string(proposed.uuid);
    write(proposed.edit);
    out_.blob(descriptor::encode(*proposed.descriptor));
    if (proposed.strategy) write_strategy(out_, *proposed.strategy);
  }
  void operator()(const sync_application& proposed) {
    const auto without_strategy = proposed.begins_history ? kind::sync_with_history : kind::sync_application;
    begin(proposed.strategy ? kind::sync_with_strategy : without_strategy);
    write(proposed.edit);
    out_.blob(descriptor::encode(*proposed.descriptor));
    if (proposed.strategy) write_strategy(out_, *proposed.strategy);
  }
  void operator()(const update_application& proposed) {
    begin(proposed.begins_history ? kind::update_with_history : kind::update_application);
    write(proposed.edit);
    out_.blob(descriptor::encode(*proposed.update));
  }
  void operator()(const remove_application& proposed) {
    begin(kind::remove_application);
    out_.string(proposed.name);
  }
  void operator()(const set_rollout& proposed) {
    begin(proposed.record ? kind::set_rollout_with_record : kind::set_rollout);
    out_.blob(encode(*proposed.rollout));
    if (proposed.record) out_.blob(encode(*proposed.record));
  }
  void operator()(const record_rollout& proposed) {
    begin(kind::record_rollout);
    out_.blob(encode(*proposed.record));
  }
  void operator()(const remove_rollout& proposed) {
    begin(kind::remove_rollout);
    out_.string(proposed.application);
  }
  void operator()(const change_services& proposed) {
    begin(kind::change_services);
    out_.blob(encode_edit(proposed));
  }
  void operator()(const put_token& proposed) {
    begin(kind::put_token);
    out_.string(proposed.token.name);
    out_.string(proposed.token.right);
    out_.string(proposed.token.hash);
  }
  void operator()(const remove_token& proposed) {
    begin(kind::remove_token);
    out_.string(proposed.name);
  }

 private:
  void begin(kind number) { out_.u8(static_cast<std::uint8_t>(number)); }
  void write(const edit_stamp& edit) {
    out_.u64(static_cast<std::uint64_t>(edit.time_ms));
    out_.string(edit.user);
  }

  byte_writer& out_;
};

/// Reads the parts of a change. It remembers the first error, so the caller checks only once.
class change_reader {
 public:
  explicit change_reader(byte_view input) noexcept : in_{input} {}

  [[nodiscard]] std::uint8_t octet() noexcept { return in_.u8(); }
  [[nodiscard]] std::string string() { return std::string{in_.string()}; }
  [[nodiscard]] edit_stamp edit() {
    const auto time_ms = static_cast<std::int64_t>(in_.u64());
    return {time_ms, string()};
  }
  [[nodiscard]] update_strategy strategy() { return read_strategy(in_); }
  [[nodiscard]] encoded_proxy proxy() { return value_or_default(encoded_proxy::read(in_.blob())); }
  [[nodiscard]] std::shared_ptr<const rollout> rolling() { return value_or_default(decode_rollout(in_.blob())); }
  [[nodiscard]] std::shared_ptr<const rollout_record> record() {
    return value_or_default(decode_rollout_record(in_.blob()));
  }
  [[nodiscard]] change_services services() { return value_or_default(decode_edit(in_.blob())); }
  [[nodiscard]] std::shared_ptr<const IceGrid::ApplicationDescriptor> application() {
    return std::make_shared<const IceGrid::ApplicationDescriptor>(
        value_or_default(descriptor::decode_application(in_.blob())));
  }
  [[nodiscard]] std::shared_ptr<const IceGrid::ApplicationUpdateDescriptor> update() {
    return std::make_shared<const IceGrid::ApplicationUpdateDescriptor>(
        value_or_default(descriptor::decode_application_update(in_.blob())));
  }

  [[nodiscard]] result<void> finish() const {
    // Report truncated input first, because truncation can also be the cause of `error_`.
    if (auto finished = in_.finish("a change"); !finished) return finished;
    if (error_) return fail(errc::corrupt, "cannot decode a change: {}", error_->message);
    return {};
  }

 private:
  template <typename Part>
  [[nodiscard]] Part value_or_default(result<Part> part) {
    if (part) return std::move(*part);
    if (!error_) error_ = std::move(part.error());
    return {};
  }

  byte_reader in_;
  std::optional<error> error_;
};

/// Reads the fields of a change of kind `number`, or returns nullopt for an unknown kind. The fields are read in order,
/// because braced initializers are evaluated from left to right.
[[nodiscard]] std::optional<change> read_change(kind number, change_reader& in) {
  switch (number) {
    case kind::add_object: return add_object{in.string(), in.proxy()};
    case kind::update_object: return update_object{in.proxy()};
    case kind::remove_object: return remove_object{Ice::Identity{in.string(), in.string()}};
    case kind::set_adapter: return set_adapter{in.string(), in.string(), in.proxy()};
    case kind::unset_adapter: return unset_adapter{in.string()};
    case kind::remove_adapter: return remove_adapter{in.string()};
    case kind::add_application: return add_application{in.string(), in.edit(), in.application()};
    case kind::sync_application: return sync_application{in.edit(), in.application()};
    case kind::update_application: return update_application{in.edit(), in.update()};
    case kind::remove_application: return remove_application{in.string()};
    case kind::set_rollout: return set_rollout{in.rolling()};
    case kind::set_rollout_with_record: return set_rollout{in.rolling(), in.record()};
    case kind::record_rollout: return record_rollout{in.record()};
    case kind::remove_rollout: return remove_rollout{in.string()};
    case kind::change_services: return in.services();
    case kind::put_token: return put_token{{in.string(), in.string(), in.string()}};
    case kind::remove_token: return remove_token{in.string()};
    case kind::sync_with_history: return sync_application{in.edit(), in.application(), /*begins_history=*/true};
    case kind::update_with_history: return update_application{in.edit(), in.update(), /*begins_history=*/true};
    case kind::add_with_strategy: return add_application{in.string(), in.edit(), in.application(), in.strategy()};
    case kind::sync_with_strategy:
      return sync_application{in.edit(), in.application(), /*begins_history=*/true, in.strategy()};
  }
  return std::nullopt;
}

}  // namespace

bytes encode(const change& proposed) {
  byte_writer out;
  out.u8(format_version);
  std::visit(change_writer{out}, proposed);
  return std::move(out).take();
}

result<change> decode(byte_view input) {
  change_reader in{input};
  const auto version = in.octet();
  if (!input.empty() && version != format_version) {
    return fail(errc::incompatible, "a change has format {}, but this version supports only format {}; upgrade Muster",
                version, format_version);
  }
  const auto kind_number = in.octet();
  if (input.size() < 2) return fail(errc::corrupt, "an encoded change is truncated: its two-byte header is incomplete");
  auto decoded = read_change(static_cast<kind>(kind_number), in);
  if (!decoded) {
    return fail(errc::incompatible, "a change is of kind {}, which this version does not support; upgrade Muster",
                kind_number);
  }
  if (auto finished = in.finish(); !finished) return fail(finished.error());
  return std::move(*decoded);
}

}  // namespace muster::grid::catalog
