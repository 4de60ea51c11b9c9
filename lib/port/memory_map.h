/// Named mappings shared between driver and clients: files on tmpfs or hugetlbfs, or heap in a simulation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/bytes.h"
#include "fulmar/result.h"
#include "fulmar/time.h"

namespace fulmar::port {

class Wakeups;

/// Keeps memory mapped while it lives. threads: the bytes are shared, the object has one owner.
class Mapping {
  public:
    virtual ~Mapping() = default;
    [[nodiscard]] virtual std::span<std::byte> bytes() const = 0;
    /// Takes the space of `part`, which lies in bytes(), of a file made by create_growing. threads: any.
    /// errors: kStorageSpace.
    [[nodiscard]] virtual Status reserve(std::span<std::byte> /*part*/) { return Done{}; }
    /// Maps the pages of `part` that this process has not touched yet, so that the first access is no fault.
    /// Others may write there meanwhile. threads: any.
    virtual void map_pages(std::span<std::byte> part) {
        constexpr std::size_t kPageBytes = 4096;
        for (std::size_t at = 0; at < part.size(); at += kPageBytes) {
            (void)base::load_relaxed<std::int32_t>(part.data(), at);
        }
    }
};

/// Keeps a directory for one process while a copy of it lives, and no longer than the process, however that
/// ends.
using DirectoryHold = std::shared_ptr<void>;

/// Tells whether the processes that share a file still exist, also across containers. Each shows a sign under
/// a number of its own. The sign ends with this object or with the process, and stays while that is stopped.
/// threads: one at a time. Each call is a few system calls.
class LifeSigns {
  public:
    virtual ~LifeSigns() = default;
    /// Returns whether others can see the sign from now on. Call it once.
    virtual bool show(std::int64_t number) = 0;
    /// Returns nothing if it cannot tell.
    [[nodiscard]] virtual std::optional<bool> is_shown(std::int64_t number) const = 0;
};

/// May block; called from the resource agent or at start-up, never on a data path.
/// threads: create, remove and both questions about space: any; all else: one at a time.
class MemoryMap {
  public:
    virtual ~MemoryMap() = default;

    /// Creates a zeroed file of `length` bytes and maps it; fails if it exists.
    /// reserve: take the space now (kStorageSpace if there is none) instead of on first touch.
    /// errors: kStorageSpace, kGeneric with path and reason.
    [[nodiscard]] virtual Result<std::unique_ptr<Mapping>> create(
        const std::string& path, std::int64_t length, bool reserve) = 0;
    /// Maps an existing file, whole.
    [[nodiscard]] virtual Result<std::unique_ptr<Mapping>> open(const std::string& path, bool writable) = 0;
    [[nodiscard]] virtual Status remove(const std::string& path) = 0;
    [[nodiscard]] virtual bool exists(const std::string& path) = 0;
    [[nodiscard]] virtual Status make_directory(const std::string& path) = 0;
    /// Deletes a directory and what is in it; absent is success.
    [[nodiscard]] virtual Status remove_directory(const std::string& path) = 0;
    /// Free space of the file system that holds `path`.  units: bytes
    [[nodiscard]] virtual std::int64_t usable_space(const std::string& path) = 0;
    /// The same without any memory limit. Mapping::reserve keeps a growing file within that limit.
    [[nodiscard]] virtual std::int64_t space_to_grow(const std::string& path) { return usable_space(path); }

    /// As create, but no space is taken before Mapping::reserve. Until then nobody may touch the bytes: where
    /// the file system is full, that ends a process by SIGBUS.
    [[nodiscard]] virtual Result<std::unique_ptr<Mapping>> create_growing(
        const std::string& path, std::int64_t length) {
        return create(path, length, true);
    }
    /// Null: another process holds this directory. On a file system without locks everybody gets a hold.
    [[nodiscard]] virtual Result<DirectoryHold> hold_directory(const std::string& /*path*/) {
        return DirectoryHold(std::make_shared<int>());
    }
    /// Blocks while the other processes that share these files run on; for start-up only. False: there are
    /// none, as in a simulation.
    [[nodiscard]] virtual bool let_others_run(Duration /*length*/) { return false; }
    /// Returns null where there are none, as in a simulation.
    [[nodiscard]] virtual std::unique_ptr<LifeSigns> life_signs(const std::string& /*path*/) {
        return nullptr;
    }
    /// How those processes wake each other; null: they cannot block, as in a simulation. threads: any.
    [[nodiscard]] virtual Wakeups* wakeups() { return nullptr; }
};

}  // namespace fulmar::port
