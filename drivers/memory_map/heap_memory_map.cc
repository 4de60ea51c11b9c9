#include "drivers/memory_map/heap_memory_map.h"

#include <algorithm>
#include <atomic>
#include <sys/mman.h>
#include <unistd.h>
#include <utility>

namespace fulmar::drivers {

/// What all regions of one HeapMemoryMap take together.
class HeapSpace {
  public:
    explicit HeapSpace(std::int64_t limit) : limit_(limit) {}

    // relaxed: a count and a bound, they order nothing else.
    [[nodiscard]] bool take(std::int64_t length) {
        auto used = used_.load(std::memory_order_relaxed);
        do {
            if (length > limit_.load(std::memory_order_relaxed) - used) {
                return false;
            }
        } while (!used_.compare_exchange_weak(used, used + length, std::memory_order_relaxed));
        return true;
    }
    void give_back(std::int64_t length) { used_.fetch_sub(length, std::memory_order_relaxed); }
    void set_limit(std::int64_t limit) { limit_.store(limit, std::memory_order_relaxed); }
    [[nodiscard]] std::int64_t left() const {
        return std::max<std::int64_t>(
            0, limit_.load(std::memory_order_relaxed) - used_.load(std::memory_order_relaxed));
    }

  private:
    std::atomic<std::int64_t> limit_;
    std::atomic<std::int64_t> used_{0};
};

namespace {

/// A region whose untaken pages are protected needs several of the 65,530 mappings that Linux allows a
/// process. Further regions go without that check, so that a large simulation does not run out of mappings.
constexpr int kGuardedRegionsMax = 2'048;
std::atomic<int> guarded_regions{0};

}  // namespace

/// Zeroed memory, of which untouched pages cost nothing. Nobody can touch a page that was not taken: what
/// would end a process now and then, where the pages are of a full file system, does so always here.
class HeapRegion {
  public:
    enum class Pages : std::uint8_t { kTaken, kTakenInParts };

    HeapRegion(std::shared_ptr<HeapSpace> space, std::int64_t length, Pages pages)
        : space_(std::move(space)),
          length_(static_cast<std::size_t>(length)),
          taken_(pages == Pages::kTaken ? length : 0),
          is_guarded_(pages == Pages::kTakenInParts && guarded_regions < kGuardedRegionsMax),
          memory_(::mmap(nullptr, length_, is_guarded_ ? PROT_NONE : kOpen,
              MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0)) {
        guarded_regions += is_guarded_ ? 1 : 0;
    }
    ~HeapRegion() {
        guarded_regions -= is_guarded_ ? 1 : 0;
        if (allocated()) {
            (void)::munmap(memory_, length_);
        }
        space_->give_back(taken_.load(std::memory_order_relaxed));
    }
    HeapRegion(const HeapRegion&) = delete;
    HeapRegion& operator=(const HeapRegion&) = delete;

    [[nodiscard]] bool allocated() const { return memory_ != MAP_FAILED; }
    [[nodiscard]] std::span<std::byte> bytes() const { return {static_cast<std::byte*>(memory_), length_}; }
    [[nodiscard]] bool take(std::span<std::byte> part) {
        const auto length = static_cast<std::int64_t>(part.size());
        if (!space_->take(length)) {
            return false;
        }
        taken_.fetch_add(length, std::memory_order_relaxed);  // relaxed: a sum alone
        const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
        const std::size_t skipped = reinterpret_cast<std::uintptr_t>(part.data()) % page;
        return !is_guarded_ || ::mprotect(part.data() - skipped, part.size() + skipped, kOpen) == 0;
    }

  private:
    static constexpr int kOpen = PROT_READ | PROT_WRITE;

    std::shared_ptr<HeapSpace> space_;
    std::size_t length_;
    std::atomic<std::int64_t> taken_;
    bool is_guarded_;
    void* memory_;
};

namespace {

class HeapMapping final : public port::Mapping {
  public:
    explicit HeapMapping(std::shared_ptr<HeapRegion> region) : region_(std::move(region)) {}
    [[nodiscard]] std::span<std::byte> bytes() const override { return region_->bytes(); }
    [[nodiscard]] Status reserve(std::span<std::byte> part) override {
        if (!region_->take(part)) {
            return fail(ErrorCode::kStorageSpace, "cannot reserve space: No space left on device");
        }
        return Done{};
    }

  private:
    std::shared_ptr<HeapRegion> region_;
};

bool is_inside(const std::string& path, const std::string& directory) {
    return path.size() > directory.size() && path.compare(0, directory.size(), directory) == 0 &&
           (directory.back() == '/' || path[directory.size()] == '/');
}

}  // namespace

HeapMemoryMap::HeapMemoryMap(std::int64_t space_max) : space_(std::make_shared<HeapSpace>(space_max)) {}

HeapMemoryMap::~HeapMemoryMap() = default;

// `reserve` changes nothing: the bound is taken in full by every region that does not grow.
Result<std::unique_ptr<port::Mapping>> HeapMemoryMap::create(
    const std::string& path, std::int64_t length, bool /*reserve*/) {
    return create_region(path, length, true);
}

Result<std::unique_ptr<port::Mapping>> HeapMemoryMap::create_growing(
    const std::string& path, std::int64_t length) {
    return create_region(path, length, false);
}

Result<std::unique_ptr<port::Mapping>> HeapMemoryMap::create_region(
    const std::string& path, std::int64_t length, bool at_once) {
    if (length <= 0) {
        return fail(ErrorCode::kGeneric, "cannot create " + path + ": length " + std::to_string(length));
    }
    const std::lock_guard lock(mutex_);
    if (regions_.count(path) != 0 || directories_.count(path) != 0) {
        return fail(ErrorCode::kGeneric, "cannot create " + path + ": File exists");
    }
    if (at_once && !space_->take(length)) {
        return fail(
            ErrorCode::kStorageSpace, "cannot reserve space for " + path + ": No space left on device");
    }
    auto region = std::make_shared<HeapRegion>(
        space_, length, at_once ? HeapRegion::Pages::kTaken : HeapRegion::Pages::kTakenInParts);
    if (!region->allocated()) {
        return fail(
            ErrorCode::kStorageSpace, "cannot reserve space for " + path + ": Cannot allocate memory");
    }
    regions_[path] = region;
    return std::unique_ptr<port::Mapping>(std::make_unique<HeapMapping>(std::move(region)));
}

// A read-only opening shares the writable bytes: heap pages cannot be protected one by one.
Result<std::unique_ptr<port::Mapping>> HeapMemoryMap::open(const std::string& path, bool /*writable*/) {
    const std::lock_guard lock(mutex_);
    const auto found = regions_.find(path);
    if (found == regions_.end()) {
        return fail(ErrorCode::kGeneric, "cannot open " + path + ": No such file or directory");
    }
    return std::unique_ptr<port::Mapping>(std::make_unique<HeapMapping>(found->second));
}

Status HeapMemoryMap::remove(const std::string& path) {
    const std::lock_guard lock(mutex_);
    if (regions_.erase(path) == 0) {
        return fail(ErrorCode::kGeneric, "cannot remove " + path + ": No such file or directory");
    }
    return Done{};
}

bool HeapMemoryMap::exists(const std::string& path) {
    const std::lock_guard lock(mutex_);
    return regions_.count(path) != 0 || directories_.count(path) != 0;
}

Status HeapMemoryMap::make_directory(const std::string& path) {
    const std::lock_guard lock(mutex_);
    if (path.empty() || regions_.count(path) != 0) {
        return fail(ErrorCode::kGeneric, "cannot create directory '" + path + "': File exists");
    }
    directories_.insert(path);
    return Done{};
}

Status HeapMemoryMap::remove_directory(const std::string& path) {
    if (path.empty() || path == "/") {
        return fail(ErrorCode::kGeneric, "will not remove directory '" + path + "'");
    }
    const std::lock_guard lock(mutex_);
    std::erase_if(regions_, [&path](const auto& entry) { return is_inside(entry.first, path); });
    std::erase_if(directories_, [&path](const auto& name) { return name == path || is_inside(name, path); });
    return Done{};
}

std::int64_t HeapMemoryMap::usable_space(const std::string& /*path*/) {
    return space_->left();
}

Result<port::DirectoryHold> HeapMemoryMap::hold_directory(const std::string& path) {
    const std::lock_guard lock(mutex_);
    std::weak_ptr<void>& holder = holds_[path];
    if (!holder.expired()) {
        return port::DirectoryHold();
    }
    port::DirectoryHold hold = std::make_shared<int>();
    holder = hold;
    return hold;
}

bool HeapMemoryMap::let_others_run(Duration length) {
    if (others_) {
        others_(length);
    }
    return others_ != nullptr;
}

void HeapMemoryMap::set_space_max(std::int64_t space_max) {
    space_->set_limit(space_max);
}

}  // namespace fulmar::drivers
