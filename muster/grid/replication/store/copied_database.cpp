#include "muster/grid/replication/store/copied_database.hpp"

#include <utility>

#include "muster/grid/replication/journal/durable_meta.hpp"

namespace muster::grid::replication {
namespace {

class meta_reader final : public load_visitor {
 public:
  result<void> meta(byte_view content) override {
    content_ = {content.begin(), content.end()};
    return {};
  }
  result<void> row(std::uint8_t, std::uint64_t, byte_view) override { return {}; }
  result<void> log(serial, byte_view) override { return {}; }

  [[nodiscard]] const bytes& content() const noexcept { return content_; }

 private:
  bytes content_;
};

}  // namespace

result<void> mark_for_new_term(replication::lmdb_store& store, const options& configured) {
  meta_reader reader;
  if (auto loaded = store.load(reader); !loaded) return loaded;
  if (reader.content().empty()) return {};
  auto meta = mark_restored(reader.content(), configured);
  if (!meta) return fail(std::move(meta).error());
  replication::commit commit;
  commit.meta = *std::move(meta);
  // From this commit on, the file counts as the original database: `store.is_copy()` is false.
  return store.commit_and_adopt(std::move(commit));
}

}  // namespace muster::grid::replication
