#pragma once

#include <boost/pfr/core.hpp>
#include <concepts>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>
#include "muster/base/codec.hpp"

/// `record_writer` and `record_reader` encode an aggregate as its members in order, with numbers as varints. `Format`
/// is the derived class, which adds overloads for its own types. A derived reader needs an overload for each enum,
/// because the base class does not know the enum's valid range.
namespace muster {

template <typename T>
concept plain_record = std::is_aggregate_v<T>;

template <typename T>
concept enumeration = std::is_enum_v<T>;

template <typename Format>
class record_writer {
 public:
  [[nodiscard]] bytes take() && { return std::move(out_).take(); }

  void put(bool value) { out_.u8(value ? 1 : 0); }
  template <std::integral Integer>
  void put(Integer value) {
    out_.size(static_cast<std::make_unsigned_t<Integer>>(value));
  }
  template <enumeration Enum>
  void put(Enum value) {
    out_.u8(static_cast<std::uint8_t>(value));
  }
  void put(const std::string& text) { out_.string(text); }
  void put(const bytes& content) { out_.blob(content); }
  template <typename T>
  void put(const std::optional<T>& value) {
    put(value.has_value());
    if (value) format().put(*value);
  }
  template <typename T>
  void put(const std::vector<T>& items) {
    out_.size(items.size());
    for (const auto& item : items) format().put(item);
  }
  template <typename T>
  void put(const std::map<std::string, T>& items) {
    out_.size(items.size());
    for (const auto& [key, item] : items) {
      put(key);
      format().put(item);
    }
  }
  template <typename... T>
  void put(const std::variant<T...>& choice) {
    out_.u8(static_cast<std::uint8_t>(choice.index()));
    std::visit([this](const auto& alternative) { this->format().put(alternative); }, choice);
  }
  template <plain_record Record>
  void put(const Record& value) {
    boost::pfr::for_each_field(value, [this](const auto& member) { this->format().put(member); });
  }

 protected:
  byte_writer out_;

 private:
  Format& format() { return static_cast<Format&>(*this); }
};

template <typename Format>
class record_reader {
 public:
  explicit record_reader(byte_view input) : in_{input} {}

  [[nodiscard]] result<void> finish(std::string_view subject) const { return in_.finish(subject); }

  void get(bool& value) { value = get_bool(in_); }
  template <std::integral Integer>
  void get(Integer& value) {
    const auto number = in_.size();
    require(number <= std::numeric_limits<std::make_unsigned_t<Integer>>::max());
    value = static_cast<Integer>(number);
  }
  void get(std::string& text) { text = in_.string(); }
  void get(bytes& content) {
    const auto view = in_.blob();
    content.assign(view.begin(), view.end());
  }
  template <typename T>
  void get(std::optional<T>& value) {
    if (get_bool(in_)) format().get(value.emplace());
  }
  template <typename T>
  void get(std::vector<T>& items) {
    for (auto left = in_.count(); left != 0 && !in_.failed(); --left) format().get(items.emplace_back());
  }
  template <typename T>
  void get(std::map<std::string, T>& items) {
    for (auto left = in_.count(); left != 0 && !in_.failed(); --left) format().get(items[std::string{in_.string()}]);
  }
  template <typename... T>
  void get(std::variant<T...>& choice) {
    require(get_alternative(in_, in_.u8(), choice, [this](byte_reader&, auto& chosen) { this->format().get(chosen); }));
  }
  template <plain_record Record>
  void get(Record& value) {
    boost::pfr::for_each_field(value, [this](auto& member) { this->format().get(member); });
  }

 protected:
  void require(bool condition) {
    if (!condition) in_.set_failed();
  }

  byte_reader in_;

 private:
  Format& format() { return static_cast<Format&>(*this); }
};

}  // namespace muster
