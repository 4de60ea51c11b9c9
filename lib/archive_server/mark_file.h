/// The mark file of an archive that runs: tells tools and other archives who owns the directory.
/// threads: the conductor's.  source: Aeron 1.53, schema 100; the error log behind the head is the driver's
/// format.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "archive_server/options.h"
#include "fulmar/result.h"
#include "port/abandoned.h"
#include "port/clock.h"
#include "port/memory_map.h"

namespace fulmar::archive {

inline constexpr const char* kMarkFileName = "archive-mark.dat";
inline constexpr std::int32_t kMarkHeaderLength = 8192;
inline constexpr std::int32_t kMarkErrorsLength = 1024 * 1024;

class MarkFile {
  public:
    struct Owner {
        std::int64_t pid = 0;
        std::string aeron_directory;
        std::int64_t archive_id = -1;
    };

    /// Watches the directory's mark file, if there is one, until it is certain whether its archive lives.
    /// errors: kGeneric when it does, naming its process.
    [[nodiscard]] static Status refuse_if_active(const std::string& directory, port::MemoryMap& memory,
        port::Clock& clock, const port::TellWait& tell);
    /// Takes the directory, whose mark file is nobody's: refuse_if_active has seen to that.
    [[nodiscard]] static Result<std::unique_ptr<MarkFile>> create(const std::string& directory,
        const ServerOptions& options, const Owner& owner, port::MemoryMap& memory, port::Clock& clock);
    /// Says that it is nobody's any more.
    ~MarkFile();

    /// The owner shows that it lives by writing its time there about once a second, in milliseconds and as 8
    /// bytes.
    [[nodiscard]] static std::int32_t activity_offset();
    void set_archive_id(std::int64_t archive_id);

  private:
    explicit MarkFile(std::unique_ptr<port::Mapping> mapping) : mapping_(std::move(mapping)) {}

    std::unique_ptr<port::Mapping> mapping_;
};

}  // namespace fulmar::archive
