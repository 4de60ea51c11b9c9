#include "apps/fulmard/event_log.h"

#include <cerrno>
#include <chrono>
#include <fmt/format.h>
#include <system_error>
#include <utility>

#include "apps/watch/history_record.h"
#include "base/printable.h"
#include "drivers/files/own_files.h"
#include "drivers/memory_map/user_path.h"
#include "drivers/output/output.h"
#include "drivers/workers/start_thread.h"

namespace fulmar::fulmard {

void add_settings(config::SettingTable& table, EventLogOptions& options) {
    table
        .add({"event-log", "aeron.event.log"}, options.enabled, config::Text{},
            "Log these events: admin, all, or names such as CMD_IN_ADD_PUBLICATION with commas between them")
        .defaults_to("none");
    table
        .add({"event-log-disable", "aeron.event.log.disable"}, options.disabled, config::Text{},
            "Leave these events out of the event log")
        .defaults_to("none");
    table
        .add({"event-log-filename", "aeron.event.log.filename"}, options.file, drivers::UserPath{},
            "Append the event log to this file")
        .defaults_to("standard output");
}

EventLog::EventLog(const EventLogOptions& options, std::vector<std::string>& notes) {
    EventSelection selection = select_events(options.enabled);
    for (const auto& [type, name] : select_events(options.disabled).known) {
        selection.known.erase(type);
    }
    events_ = std::move(selection.known);
    for (const std::string& name : selection.unknown) {
        notes.push_back(
            "event log: " + name + " is not logged; the log has Aeron's CMD_IN_ and CMD_OUT_ events");
    }
    if (!events_.empty() && !options.file.empty()) {
        drivers::make_file(options.file);
        file_.reset(std::fopen(options.file.c_str(), "ae"));
        if (file_ == nullptr) {
            notes.push_back(fmt::format("event log: cannot open {}: {}; the events go to standard output",
                options.file, std::generic_category().message(errno)));
        }
    }
}

Status EventLog::follow(const std::string& dir) {
    if (events_.empty()) {
        return Done{};
    }
    FULMAR_TRY(cursor, watch::HistoryCursor::open(dir));
    thread_ = drivers::start_thread<std::jthread>(
        [this, history = std::move(cursor)](const std::stop_token& stop) mutable {
            while (!stop.stop_requested()) {
                write_new(history);
                std::this_thread::sleep_for(std::chrono::milliseconds(10));
            }
            write_new(history);
        });
    return Done{};
}

void EventLog::write_new(watch::HistoryCursor& history) const {
    constexpr std::int64_t kSecond = 1'000'000'000;
    const auto write = [this](const std::string& line) {
        if (file_ == nullptr) {
            drivers::print_line(line);
        } else {
            std::fprintf(file_.get(), "%s\n", base::printable(line).c_str());
        }
    };
    history.read(
        [&](const watch::HistoryRecord& record) {
            if (const auto event = events_.find(record.type); event != events_.end()) {
                write(fmt::format("[{}.{:09}] DRIVER: {}{}", record.epoch_ns / kSecond,
                    record.epoch_ns % kSecond, event->second, watch::fields_text(record)));
            }
        },
        [&](std::uint64_t missed) { write(fmt::format("event log: {} events were lost", missed)); });
    if (file_ != nullptr) {
        std::fflush(file_.get());
    }
}

}  // namespace fulmar::fulmard
