/// The archive's settings `topics` and `topic`.
/// threads: start-up and reloads.
#pragma once

#include "config/setting_table.h"
#include "drivers/archive_runtime/archive.h"

namespace fulmar::archived {

void add_topics(config::SettingTable& table, drivers::ArchiveOptions& options);

}  // namespace fulmar::archived
