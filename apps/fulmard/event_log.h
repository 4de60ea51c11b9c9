/// Writes the event log that Aeron's users switch on with `AERON_EVENT_LOG`, under Aeron's names for the
/// events.
///
/// The conductor keeps a history in shared memory whether or not anybody logs. A thread of this class turns
/// that history into lines, so no agent formats text or waits for the file. If the thread falls a thousand
/// entries behind, a line says how many were lost.
///
/// threads: one owner.
#pragma once

#include <cstdio>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "apps/fulmard/event_names.h"
#include "apps/watch/history_cursor.h"
#include "config/setting_table.h"

namespace fulmar::fulmard {

struct EventLogOptions {
    std::string enabled;
    std::string disabled;
    std::string file;
};

void add_settings(config::SettingTable& table, EventLogOptions& options);

class EventLog {
  public:
    /// What cannot be logged as asked is added to `notes`. It does not stop the driver, because a launcher
    /// that was written for Aeron's driver may ask for more.
    EventLog(const EventLogOptions& options, std::vector<std::string>& notes);

    /// Logs the events of the driver in `dir`, from its first one until this object is destroyed.
    /// errors: the driver has no history.
    [[nodiscard]] Status follow(const std::string& dir);

  private:
    struct CloseFile {
        void operator()(std::FILE* file) const { std::fclose(file); }
    };

    void write_new(watch::HistoryCursor& history) const;

    EventNames events_;
    std::unique_ptr<std::FILE, CloseFile> file_;
    std::jthread thread_;
};

}  // namespace fulmar::fulmard
