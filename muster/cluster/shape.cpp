#include "muster/cluster/shape.hpp"

#include <algorithm>
#include <map>

namespace muster::cluster {
namespace {

/// Skips the rest of the current bracketed group in `shape`, including its closing bracket.
void skip_group(std::string_view& shape) noexcept {
  for (int depth = 1; depth != 0 && !shape.empty(); shape.remove_prefix(1)) {
    if (std::string_view{"{[<("}.contains(shape.front())) ++depth;
    if (std::string_view{"}]>)"}.contains(shape.front())) --depth;
  }
}

/// Whether this character of a shape ends the comparison of the current bracketed group. '?' means that the rest is
/// unknown. '}' and '>' close groups that may have more elements in the other shape.
bool ends_comparison(char letter) noexcept { return letter == '?' || letter == '}' || letter == '>'; }

/// Removes the notes at the front of `shape`, and returns the complete ones by their subjects.
std::map<std::string_view, std::string_view> take_notes(std::string_view& shape) {
  std::map<std::string_view, std::string_view> notes;
  while (shape.starts_with('#')) {
    const std::string_view note = shape.substr(0, std::min(shape.find(';'), shape.size()) + 1);
    shape.remove_prefix(note.size());
    if (note.ends_with(';') && notes.size() < shape_note_bytes_max) notes.emplace(note.substr(0, note.find('=')), note);
  }
  return notes;
}

}  // namespace

std::string without_notes(std::string_view shape) {
  std::string letters;
  for (take_notes(shape); !shape.empty(); shape.remove_prefix(1), take_notes(shape)) letters += shape.front();
  return letters;
}

bool shapes_fit(std::string_view left, std::string_view right) {
  while (!left.empty() && !right.empty()) {
    if (left.front() == '#' || right.front() == '#') {
      const auto known = take_notes(left);
      for (const auto& [subject, note] : take_notes(right)) {
        if (known.contains(subject) && known.at(subject) != note) return false;
      }
    } else if (ends_comparison(left.front()) || ends_comparison(right.front())) {
      skip_group(left);
      skip_group(right);
    } else if (left.front() == right.front()) {
      left.remove_prefix(1);
      right.remove_prefix(1);
    } else {
      return false;
    }
  }
  return true;
}

}  // namespace muster::cluster
