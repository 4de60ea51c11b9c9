/// The driver's directory: whose it is, making it, and the shared files at its root.
/// threads: start-up and shutdown only.
#pragma once

#include <memory>
#include <string>

#include "agent/driver_options.h"
#include "base/growing_memory.h"
#include "fulmar/result.h"
#include "layout/cnc.h"
#include "port/abandoned.h"
#include "port/clock.h"
#include "port/memory_map.h"
#include "wake/bells.h"

namespace fulmar::agent {

/// Where publications/ and images/ are: below the log directory a folder named as the driver's own, so that
/// several drivers may share one hugetlbfs mount.
[[nodiscard]] std::string log_root(const DriverOptions& options);

/// Takes the directory for this process and leaves an empty tree there: what a dead driver left is deleted.
/// A driver that does not know the hold, Aeron's or an older one of ours, is known by its heartbeat.
/// dir_delete_on_start: everything else in the directory is deleted, too.
/// errors: kGeneric while another driver lives there; nothing is deleted then.
[[nodiscard]] Result<port::DirectoryHold> claim_directory(
    port::MemoryMap& memory, port::Clock& clock, const DriverOptions& options, const port::TellWait& tell);

struct SharedFiles {
    std::unique_ptr<port::Mapping> cnc_mapping;
    layout::CncFile cnc;
    std::unique_ptr<port::LifeSigns> life_signs;  ///< may be null
    std::unique_ptr<port::Mapping> loss_report;
    std::unique_ptr<port::Mapping> history;
    std::shared_ptr<wake::Bells> bells;  ///< none: nobody can be woken
};

/// Creates cnc.dat, not yet marked ready, the loss report and the history. Only the queues have all their
/// pages, as any client writes anywhere into them; for all else pages_of takes them.
[[nodiscard]] Result<SharedFiles> create_shared_files(
    port::MemoryMap& memory, const DriverOptions& options, std::int64_t now_ms);

/// Takes pages of a growing mapping, which must outlive the result.
[[nodiscard]] base::TakePages pages_of(port::Mapping& mapping);

[[nodiscard]] Status delete_directory(port::MemoryMap& memory, const DriverOptions& options);

}  // namespace fulmar::agent
