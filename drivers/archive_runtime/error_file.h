/// Keeps each distinct error of an archive or a member in its driver's directory, in the format of the
/// driver's own error log. `fulmar errors` finds it there, also after the process has ended.
/// threads: any.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "fulmar/result.h"
#include "observe/distinct_error_log.h"
#include "port/memory_map.h"

namespace fulmar::drivers {

class ErrorFile {
  public:
    /// Replaces the file of an earlier process.
    /// errors: kStorageSpace, kGeneric with path and reason.
    static Result<std::unique_ptr<ErrorFile>> create(
        port::MemoryMap& memory, const std::string& path, std::int64_t length) {
        if (memory.exists(path)) {
            FULMAR_TRY_VOID(memory.remove(path));
        }
        FULMAR_TRY(file, memory.create(path, length, true));
        return std::make_unique<ErrorFile>(std::move(file));
    }
    explicit ErrorFile(std::unique_ptr<port::Mapping> file) : file_(std::move(file)), log_(file_->bytes()) {}

    /// units: now_ms since 1970
    void record(const Error& error, std::int64_t now_ms) {
        (void)log_.record(static_cast<std::int32_t>(error.code), error.message, now_ms);
    }

  private:
    std::unique_ptr<port::Mapping> file_;
    observe::DistinctErrorLog log_;
};

}  // namespace fulmar::drivers
