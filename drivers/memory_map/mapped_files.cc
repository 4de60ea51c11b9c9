#include "drivers/memory_map/mapped_files.h"

#include <map>
#include <mutex>
#include <utility>

namespace fulmar::drivers {
namespace {

/// By device and inode, which no other file gets while this one is mapped.
using FileId = std::pair<dev_t, ino_t>;

struct Table {
    std::mutex mutex;
    std::map<FileId, std::weak_ptr<port::Mapping>> mappings;
    std::size_t sweep_at = 0;  ///< the size at which entries of unmapped files are dropped
};

/// There is one, as a process has one address space. It is never destroyed, since threads and handlers use it
/// during the exit.
Table& table() {
    static auto* const one = new Table();
    return *one;
}

class OwnersPart final : public port::Mapping {
  public:
    explicit OwnersPart(SharedMapping mapping) : mapping_(std::move(mapping)) {}
    [[nodiscard]] std::span<std::byte> bytes() const override { return mapping_->bytes(); }
    [[nodiscard]] Status reserve(std::span<std::byte> part) override { return mapping_->reserve(part); }
    void map_pages(std::span<std::byte> part) override { mapping_->map_pages(part); }

  private:
    SharedMapping mapping_;
};

}  // namespace

SharedMapping find_mapped(const struct stat& file) {
    Table& mapped = table();
    const std::lock_guard lock(mapped.mutex);
    const auto found = mapped.mappings.find({file.st_dev, file.st_ino});
    SharedMapping mapping = found == mapped.mappings.end() ? nullptr : found->second.lock();
    const bool is_whole =
        mapping != nullptr && mapping->bytes().size() == static_cast<std::size_t>(file.st_size);
    return is_whole ? mapping : nullptr;
}

std::unique_ptr<port::Mapping> share_mapped(const struct stat& file, SharedMapping mapping) {
    Table& mapped = table();
    const std::lock_guard lock(mapped.mutex);
    // Sweeping only when the table has doubled keeps the cost of a mapping independent of their number.
    if (mapped.mappings.size() >= mapped.sweep_at) {
        std::erase_if(mapped.mappings, [](const auto& entry) { return entry.second.expired(); });
        mapped.sweep_at = 2 * mapped.mappings.size();
    }
    mapped.mappings[{file.st_dev, file.st_ino}] = mapping;
    return std::make_unique<OwnersPart>(std::move(mapping));
}

}  // namespace fulmar::drivers
