/// A member leaves a record in its driver's directory for `fulmar report`. The record holds its version, its
/// settings, and the last error that has ended it or prevented its start.
/// threads: any.  errors: none, since a member works without the record.
#pragma once

#include <string>
#include <vector>

namespace fulmar::watch {

struct MemberRecord {
    std::vector<std::string> settings;
    std::string failure;
};

/// The lines must have no secrets.
void record_settings(const std::string& dir, const std::vector<std::string>& lines);
void record_failure(const std::string& dir, const std::string& error);
[[nodiscard]] MemberRecord read_member_record(const std::string& dir);

}  // namespace fulmar::watch
