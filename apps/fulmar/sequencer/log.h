/// The sources of `fulmar sequencer log`. Each one begins an export at a place before its selection, and
/// feeds it until it wants no more, the log ends, or a signal comes.
/// errors: the source cannot be read. The export has its own errors.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unistd.h>

#include "apps/fulmar/cluster/member_options.h"
#include "apps/fulmar/command.h"
#include "apps/fulmar/stored/order_export.h"
#include "apps/fulmar/stored/stored_log.h"
#include "apps/fulmar/work_progress.h"

namespace fulmar::cli {

/// What a source says beside the export, on standard error.
class ExportConsole {
  public:
    explicit ExportConsole(std::string_view verb) : verb_(verb) {}

    void tell(const std::string& line);
    /// units: bytes of the log
    void show_progress(std::int64_t done, std::int64_t total);
    /// Writes lines of the export to standard output.
    [[nodiscard]] Status write(std::string_view lines);

  private:
    const std::string_view verb_;
    WorkProgress progress_;
    const bool is_output_terminal_ = ::isatty(STDOUT_FILENO) != 0;
};

/// Feeds the export, and shows the progress between two positions.
[[nodiscard]] LogTaker taker_for(
    OrderExport& out, ExportConsole& console, std::int64_t begin, std::int64_t end);

struct LiveSource {
    Common common;
    MemberLogin login;
    bool ends_when_live = false;
    bool has_timeout = false;              ///< Otherwise it waits for ever for members that are silent.
    Duration leader_timeout = seconds(5);  ///< the wait for a leader to confirm the end
};

[[nodiscard]] Status export_from_members(const LiveSource& source, OrderExport& out, ExportConsole& console);
[[nodiscard]] Status export_from_directory(const std::string& dir, OrderExport& out, ExportConsole& console);
[[nodiscard]] Status export_from_backup(
    const std::string& dir, std::uint64_t first_manifest, OrderExport& out, ExportConsole& console);

}  // namespace fulmar::cli
