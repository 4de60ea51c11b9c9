/// What a machine learns from a cluster's services and their data. Machine has the same functions.
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "apps/fulmar/site/deploy/machine.h"
#include "apps/fulmar/site/deploy/step.h"

namespace fulmar::site {

// stored_probes.cc
[[nodiscard]] LogFacts log_in(const std::string& dir);
[[nodiscard]] std::string history_of_backup(const std::string& dir);
/// errors: also if the restore that has written it is unfinished.
[[nodiscard]] Result<LogFacts> read_restored_log(const std::string& dir);
/// Gives at least one piece for each file, and skips its holes and zeros.
[[nodiscard]] Status each_piece_of(const std::string& dir, const std::function<Status(Piece)>& take);

// running_probes.cc
[[nodiscard]] std::string rejection_of(const Service& service);
[[nodiscard]] MemberFacts facts_of_member(const Service& member);
[[nodiscard]] Status give_command(const Step& step);

// path_probe.cc
/// Sends ICMP echoes, for a few seconds at most. It needs root.
[[nodiscard]] LongFrames probe_path(const std::string& ip_address);

// leader_probe.cc
/// Returns nothing unless one serving leader has answered every question.
[[nodiscard]] std::optional<ClusterView> ask_leader(const Service& member);

}  // namespace fulmar::site
