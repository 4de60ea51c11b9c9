/// One process's access to the doorbells of a driver's directory.
/// threads: any.
#pragma once

#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "layout/audience.h"
#include "layout/doorbells.h"
#include "port/memory_map.h"
#include "port/wakeups.h"

namespace fulmar::wake {

/// Orders a store before a later load. TSan does not model fences, and no data race depends on this one.
inline void store_load_fence() {
#if !defined(__SANITIZE_THREAD__)
    std::atomic_thread_fence(std::memory_order_seq_cst);
#endif
}

class Bells final : public layout::Ringer {
  public:
    /// For the driver, in a directory without bells. `memory` must have wakeups.
    /// errors: kGeneric or kStorageSpace with the path.
    [[nodiscard]] static Result<std::shared_ptr<Bells>> create(
        port::MemoryMap& memory, const std::string& dir, std::int64_t page_size) {
        FULMAR_TRY_VOID(memory.make_directory(folder_of(dir)));
        FULMAR_TRY_VOID(memory.wakeups()->create_pipes(folder_of(dir), layout::BellsFile::kSeats));
        const auto length = base::align_up(static_cast<std::int64_t>(layout::BellsFile::kLength), page_size);
        FULMAR_TRY(mapping, memory.create(file_of(dir), length, true));
        return with_pipes(memory, dir, std::move(mapping));
    }
    /// For a client. `memory` must have wakeups. errors: kGeneric with the path.
    [[nodiscard]] static Result<std::shared_ptr<Bells>> open(
        port::MemoryMap& memory, const std::string& dir) {
        FULMAR_TRY(mapping, memory.open(file_of(dir), true));
        if (mapping->bytes().size() < layout::BellsFile::kLength) {
            return fail(ErrorCode::kGeneric, file_of(dir) + " is too short; restart the driver");
        }
        return with_pipes(memory, dir, std::move(mapping));
    }
    [[nodiscard]] static std::string file_of(const std::string& dir) {
        return dir + "/" + std::string(layout::kBellsFileName);
    }
    [[nodiscard]] static std::string folder_of(const std::string& dir) {
        return dir + "/" + std::string(layout::kPipesFolderName);
    }

    Bells(std::unique_ptr<port::Mapping> mapping, std::unique_ptr<port::Pipes> pipes)
        : mapping_(std::move(mapping)), pipes_(std::move(pipes)), file_(mapping_->bytes().data()) {}

    void ring(std::uint64_t listeners) const override { ring_from(0, listeners); }
    /// Call this after the write.
    void tell(layout::Topic topic) const {
        const std::uint64_t listeners = layout::Audience(file_.listeners(topic), this).listeners();
        ring_from(topic == layout::Topic::kFarEvents ? layout::BellsFile::kNearSeats : 0, listeners);
    }
    void tell_clients() const {
        tell(layout::Topic::kEvents);
        tell(layout::Topic::kFarEvents);
    }
    /// A publisher's limit may have to move, though the conductor has stopped looking at it.
    void ask_for_room() const {
        file_.ask_for_room();
        tell(layout::Topic::kConductor);
    }

    [[nodiscard]] const layout::BellsFile& file() const { return file_; }
    [[nodiscard]] port::Pipes& pipes() const { return *pipes_; }

  private:
    [[nodiscard]] static Result<std::shared_ptr<Bells>> with_pipes(
        port::MemoryMap& memory, const std::string& dir, std::unique_ptr<port::Mapping> mapping) {
        FULMAR_TRY(pipes, memory.wakeups()->open_pipes(folder_of(dir), layout::BellsFile::kSeats));
        return std::make_shared<Bells>(std::move(mapping), std::move(pipes));
    }

    void ring_from(std::size_t first, std::uint64_t listeners) const {
        for (; listeners != 0; listeners &= listeners - 1) {
            const std::size_t seat = first + static_cast<std::size_t>(std::countr_zero(listeners));
            file_.doorbell(seat).ring([&] { pipes_->write(seat); });
        }
    }

    std::unique_ptr<port::Mapping> mapping_;
    std::unique_ptr<port::Pipes> pipes_;
    layout::BellsFile file_;
};

}  // namespace fulmar::wake
