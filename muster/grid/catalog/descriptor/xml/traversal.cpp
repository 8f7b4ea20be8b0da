#include "muster/grid/catalog/descriptor/xml/traversal.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <sstream>

#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/descriptor/xml/bounds.hpp"
#include "muster/grid/catalog/descriptor/xml/element_reader.hpp"
#include "muster/grid/catalog/descriptor/xml/grammar.hpp"

namespace muster::grid::catalog::descriptor::xml {
namespace {

/// Whether the qualifier of a `<target>` name matches the current place. In `Shop.node1.debug`, the qualifier
/// `Shop.node1.` matches inside node `node1` of application `Shop`. A qualifier may go on to name a server and a
/// service.
bool matches_qualifier(std::string_view qualifier, const scope& context) {
  constexpr std::string_view none;
  for (const std::string_view name :
       {context.application ? context.application->name : none, context.node_name,
        context.server ? context.server->id : none, context.service ? context.service->name : none}) {
    if (name.starts_with(qualifier)) return true;
    if (name.empty()) continue;
    if (!qualifier.starts_with(name) || qualifier[name.size()] != '.') return false;
    qualifier.remove_prefix(name.size() + 1);
  }
  return qualifier.empty();
}

bool matches_target(std::string_view selected, std::string_view target, const scope& context) {
  if (!selected.ends_with(target)) return false;
  selected.remove_suffix(target.size());
  return selected.empty() || (selected.ends_with('.') && matches_qualifier(selected, context));
}

/// Returns the variables that no text of the application refers to as `${NAME}`.
std::map<std::string, std::string> unused_variables(const IceGrid::ApplicationDescriptor& application,
                                                    std::map<std::string, std::string> variables) {
  if (variables.empty()) return variables;
  const auto texts = encode(application) | std::ranges::to<std::string>();  // the encoding holds each text as it is
  for (const auto part : std::views::split(texts, std::string_view{"${"}) | std::views::drop(1)) {
    variables.erase(std::string{part.begin(), std::ranges::find(part, '}')});
  }
  return variables;
}

}  // namespace

result<loaded_application> traversal::read(const std::string& path) {
  const auto file = read_file_(path, file_bytes_max);
  if (!file) return fail(file.error());
  file_bytes_ = file->content.size();
  visit_file({path, file->identity, {read_options_.targets.begin(), read_options_.targets.end()}}, *file,
             {.parent = "icegrid"});
  if (error_) return fail(*error_);
  if (!application_) {
    return fail(error{errc::invalid_argument, with_position(path, documents_.at(file->identity).root.start,
                                                            "<icegrid> contains no <application>")});
  }
  std::vector<std::string> unknown_targets;
  for (const std::string& target : read_options_.targets) {
    if (!matched_targets_.contains(target)) {
      unknown_targets.push_back(target);
      warnings_.push_back(fmt::format("{}: the target '{}' matches no <target> element", path, target));
    }
  }
  for (const auto& [name, value] : unused_variables(*application_, read_options_.variables)) {
    if (name == "target" && skipped_targets_.contains(value)) {
      unknown_targets.push_back("target=" + value);
      warnings_.push_back(
          fmt::format("{0}: 'target={1}' sets a variable; write only '{1}' to select that target", path, value));
    } else {
      warnings_.push_back(fmt::format("{}: the descriptor does not use the variable '{}'", path, name));
    }
  }
  return loaded_application{*std::move(application_), std::move(warnings_), std::move(sources_),
                            std::move(unknown_targets)};
}

IceGrid::ApplicationDescriptor* traversal::begin_application() {
  if (application_) return nullptr;
  return &application_.emplace();
}

void traversal::refuse(position location, std::string_view message) {
  record_error(with_position(open_files_.back().path, location, message));
}

void traversal::warn(position location, std::string_view message) {
  if (warnings_.size() < element_warnings_max) {
    warnings_.push_back(with_position(open_files_.back().path, location, message));
  }
}

void traversal::record_error(std::string message) {
  if (error_) return;
  if (open_files_.size() > 1) {
    const position location = open_files_.back().included_at;
    message += fmt::format(" (included from {}:{}:{})", open_files_[open_files_.size() - 2].path, location.line,
                           location.column);
  }
  error_ = error{errc::invalid_argument, std::move(message)};
}

void traversal::visit_file(open_file file, const source_file& source, const scope& context) {
  const open_file& current_file = open_files_.emplace_back(std::move(file));
  if (!documents_.contains(current_file.identity)) {
    auto parsed = parse_document(current_file.path, source.content, source.form);
    if (parsed) {
      if (!parsed->warning.empty()) warnings_.push_back(parsed->warning);
      documents_.emplace(current_file.identity, *std::move(parsed));
    } else {
      record_error(parsed.error().message);
    }
  }
  if (!error_) visit_document(documents_.at(current_file.identity), context);
  open_files_.pop_back();
}

void traversal::visit_document(const document& parsed, const scope& context) {
  element_reader root{*this, parsed.root};
  tree_bytes_ += parsed.tree_bytes;
  if (tree_bytes_ > tree_bytes_max) {
    return root.refuse(
        "the descriptor is too large: its elements, with those of included files, need more than {} MiB of memory",
        tree_bytes_max / mebibyte);
  }
  if (root.name() != "icegrid") {
    return root.refuse("the outermost element is <{}> and must be <icegrid>", excerpt(root.name()));
  }
  root.check_attributes();
  visit_children(parsed.root, context);
}

void traversal::visit_children(const element& parent, const scope& context) {
  if (++depth_ > depth_max) refuse(parent.start, fmt::format("elements are nested more than {} deep", depth_max));
  for (const element& child : parent.children) {
    if (error_) break;
    if (child.name.empty()) {
      visit_text(child, context);
    } else {
      visit_element(child, context);
    }
  }
  --depth_;
}

void traversal::visit_text(const element& text, const scope& context) {
  const std::string_view content = text.text;
  if (context.text) {
    *context.text += content;
  } else if (const std::size_t begin = content.find_first_not_of(white_space); begin != std::string_view::npos) {
    const std::string_view rest = content.substr(begin);
    refuse(
        position_after(content.substr(0, begin), text.start),
        fmt::format("<{}> takes no text, but contains {}", context.parent,
                    rest.starts_with("\xC2\xA0") ? "a no-break space (U+00A0)" : fmt::format("'{}'", excerpt(rest))));
  }
}

void traversal::visit_element(const element& child, const scope& context) {
  element_reader reader{*this, child};
  if (child.name == "target") {
    if (selects_target(reader.required("name"), context)) visit_children(child, context);
  } else if (context.text) {
    reader.refuse("<{}> takes only text, but contains <{}>; write the character < as &lt;", context.parent,
                  excerpt(child.name));
  } else if (child.name == "include") {
    visit_include(reader, context);
    visit_children(child, context);  // the children of <include> are read after the included file
  } else {
    read_element(reader, context);
  }
}

bool traversal::selects_target(const std::string& name, const scope& context) {
  bool is_selected = false;
  for (const open_file& file : open_files_) {
    for (const std::string& selected : file.targets) {
      if (!matches_target(selected, name, context)) continue;
      matched_targets_.insert(selected);
      is_selected = true;
    }
  }
  if (!is_selected) skipped_targets_.insert(name);
  return is_selected;
}

void traversal::visit_include(element_reader& reader, const scope& context) {
  std::string path = reader.required("file");
  const std::string target_list = reader.optional("targets");
  reader.check_attributes();
  if (error_) return;
  if (++include_count_ > includes_max) return reader.refuse("the application has more than {} includes", includes_max);
  const std::size_t target_bytes = open_files_.back().target_bytes + target_list.size();
  if (target_bytes > target_bytes_max) {
    return reader.refuse(
        "the 'targets' attributes are longer than {} bytes in total, counting the enclosing <include> elements",
        target_bytes_max);
  }

  const std::string& including_path = open_files_.back().path;
  if (!path.starts_with('/')) path.insert(0, including_path, 0, including_path.rfind('/') + 1);
  const auto file = read_file_(path, file_bytes_max);
  if (!file) return reader.refuse("{}", file.error().message);
  file_bytes_ += file->content.size();
  if (file_bytes_ > file_bytes_max) {
    return reader.refuse(
        "'{}' cannot be included, because the application's files would be larger than {} MiB in total", path,
        file_bytes_max / mebibyte);
  }

  std::string cycle;
  for (const open_file& ancestor : open_files_) {
    if (!cycle.empty() || ancestor.identity == file->identity) cycle += ancestor.path + " -> ";
  }
  if (!cycle.empty()) return reader.refuse("the includes form a cycle: {}{}", cycle, path);

  std::istringstream words{target_list};
  std::set<std::string> targets(std::istream_iterator<std::string>{words}, std::istream_iterator<std::string>{});
  visit_file({std::move(path), file->identity, std::move(targets), reader.start(), target_bytes}, *file, context);
}

}  // namespace muster::grid::catalog::descriptor::xml
