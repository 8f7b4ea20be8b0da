#include "muster/descriptor/xml/traversal.hpp"

#include <iterator>
#include <sstream>

#include "muster/descriptor/xml/bounds.hpp"
#include "muster/descriptor/xml/element_reader.hpp"
#include "muster/descriptor/xml/encoding.hpp"
#include "muster/descriptor/xml/grammar.hpp"

namespace muster::descriptor::xml {
namespace {

/// A selected target may have a qualifier, as in `Shop.node1.debug`. Returns whether `qualifier` is a prefix of
/// `application.node.server.service.`, written with the names of the elements that enclose `inside`.
bool qualifies(std::string_view qualifier, const scope& inside) {
  constexpr std::string_view none;
  for (const std::string_view name :
       {inside.application ? inside.application->name : none, inside.node_name,
        inside.server ? inside.server->id : none, inside.service ? inside.service->name : none}) {
    if (name.starts_with(qualifier)) return true;
    if (name.empty()) continue;
    if (!qualifier.starts_with(name) || qualifier[name.size()] != '.') return false;
    qualifier.remove_prefix(name.size() + 1);
  }
  return qualifier.empty();
}

bool names_target(std::string_view selected, std::string_view target, const scope& inside) {
  if (!selected.ends_with(target)) return false;
  selected.remove_suffix(target.size());
  return selected.empty() || (selected.ends_with('.') && qualifies(selected, inside));
}

}  // namespace

result<loaded_application> traversal::read(const std::string& path) {
  const auto file = files_(path, file_bytes_max);
  if (!file) return fail(file.error());
  file_bytes_ = file->content.size();
  visit_file({path, file->identity, {chosen_.targets.begin(), chosen_.targets.end()}}, file->content,
             {.parent = "icegrid"});
  if (error_) return fail(*error_);
  if (!application_) {
    return fail(error{errc::invalid_argument, with_position(path, documents_.at(file->identity).root.at,
                                                            "<icegrid> contains no <application>")});
  }
  for (const std::string& target : chosen_.targets) {
    if (!used_targets_.contains(target)) {
      warnings_.push_back(fmt::format("{}: the target '{}' matches no <target> element", path, target));
    }
  }
  return loaded_application{*std::move(application_), std::move(warnings_), std::move(sources_)};
}

IceGrid::ApplicationDescriptor* traversal::begin_application() {
  if (application_) return nullptr;
  return &application_.emplace();
}

void traversal::refuse(position at, std::string_view sentence) {
  keep_error(with_position(open_files_.back().path, at, sentence));
}

void traversal::warn(position at, std::string_view sentence) {
  if (warnings_.size() < element_warnings_max) {
    warnings_.push_back(with_position(open_files_.back().path, at, sentence));
  }
}

void traversal::keep_error(std::string message) {
  if (error_) return;
  if (open_files_.size() > 1) {
    const position at = open_files_.back().included_at;
    message += fmt::format(" (included from {}:{}:{})", open_files_[open_files_.size() - 2].path, at.line, at.column);
  }
  error_ = error{errc::invalid_argument, std::move(message)};
}

void traversal::visit_file(open_file file, std::string_view content, const scope& inside) {
  const open_file& opened = open_files_.emplace_back(std::move(file));
  if (!documents_.contains(opened.identity)) {
    const auto text = decode_text(opened.path, content, warnings_);
    auto parsed = text ? parse_document(opened.path, *text) : fail(text.error());
    if (parsed) {
      documents_.emplace(opened.identity, *std::move(parsed));
    } else {
      keep_error(parsed.error().message);
    }
  }
  if (!error_) visit_document(documents_.at(opened.identity), inside);
  open_files_.pop_back();
}

void traversal::visit_document(const document& parsed, const scope& inside) {
  element_reader root{*this, parsed.root};
  tree_bytes_ += parsed.tree_bytes;
  if (tree_bytes_ > tree_bytes_max) {
    return root.refuse("the elements of all files need more than {} MiB of memory", tree_bytes_max / mebibyte);
  }
  if (root.name() != "icegrid") {
    return root.refuse("the outermost element is <{}> and must be <icegrid>", excerpt(root.name()));
  }
  root.check_attributes();
  visit_children(parsed.root, inside);
}

void traversal::visit_children(const element& parent, const scope& inside) {
  if (++depth_ > depth_max) refuse(parent.at, fmt::format("elements are nested more than {} deep", depth_max));
  for (const element& child : parent.children) {
    if (error_) break;
    if (child.name.empty()) {
      visit_text(child, inside);
    } else {
      visit_element(child, inside);
    }
  }
  --depth_;
}

void traversal::visit_text(const element& text, const scope& inside) {
  const std::string_view content = text.text;
  if (inside.text) {
    *inside.text += content;
  } else if (const std::size_t begin = content.find_first_not_of(white_space); begin != std::string_view::npos) {
    const std::string_view rest = content.substr(begin);
    refuse(
        position_after(content.substr(0, begin), text.at),
        fmt::format("<{}> takes no text, but contains {}", inside.parent,
                    rest.starts_with("\xC2\xA0") ? "a no-break space (U+00A0)" : fmt::format("'{}'", excerpt(rest))));
  }
}

void traversal::visit_element(const element& visited, const scope& inside) {
  element_reader reader{*this, visited};
  if (visited.name == "target") {
    if (selects_target(reader.required("name"), inside)) visit_children(visited, inside);
  } else if (inside.text) {
    reader.refuse("<{}> takes only text, but contains <{}>; write the character < as &lt;", inside.parent,
                  excerpt(visited.name));
  } else if (visited.name == "include") {
    include(reader, inside);
    visit_children(visited, inside);
  } else {
    read_element(reader, inside);
  }
}

bool traversal::selects_target(const std::string& name, const scope& inside) {
  bool is_selected = false;
  for (const open_file& file : open_files_) {
    for (const std::string& selected : file.targets) {
      if (!names_target(selected, name, inside)) continue;
      used_targets_.insert(selected);
      is_selected = true;
    }
  }
  return is_selected;
}

void traversal::include(element_reader& reader, const scope& inside) {
  std::string path = reader.required("file");
  const std::string target_list = reader.optional("targets");
  reader.check_attributes();
  if (error_) return;
  if (++includes_ > includes_max) return reader.refuse("the application has more than {} includes", includes_max);
  const std::size_t target_bytes = open_files_.back().target_bytes + target_list.size();
  if (target_bytes > target_bytes_max) {
    return reader.refuse("the targets are longer than {} bytes in total", target_bytes_max);
  }

  const std::string& including = open_files_.back().path;
  if (!path.starts_with('/')) path.insert(0, including, 0, including.rfind('/') + 1);
  const auto file = files_(path, file_bytes_max);
  if (!file) return reader.refuse("{}", file.error().message);
  file_bytes_ += file->content.size();
  if (file_bytes_ > file_bytes_max) {
    return reader.refuse("with '{}' the files are larger than {} MiB in total", path, file_bytes_max / mebibyte);
  }

  std::string cycle;
  for (const open_file& open : open_files_) {
    if (!cycle.empty() || open.identity == file->identity) cycle += open.path + " -> ";
  }
  if (!cycle.empty()) return reader.refuse("the includes form a cycle: {}{}", cycle, path);

  std::istringstream words{target_list};
  std::set<std::string> targets(std::istream_iterator<std::string>{words}, std::istream_iterator<std::string>{});
  visit_file({std::move(path), file->identity, std::move(targets), reader.start(), target_bytes}, file->content,
             inside);
}

}  // namespace muster::descriptor::xml
