/// A rehearsal runs a build of an application on real input, sends nothing, and compares the build's outputs
/// with those in the log. Outputs are matched by their cause, so a missing or an extra answer counts as a
/// single difference. The application gets no on_live(), since it must not act on the outside world.
/// threads: single-threaded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/application.h"
#include "fulmar/result.h"

namespace fulmar {

/// What a rehearsal has found so far.
struct Findings {
    static constexpr std::size_t kDifferencesKept = 100;  ///< the most entries of `first`
    static constexpr std::size_t kOutputsKept = 16;       ///< the most outputs that a Difference keeps

    /// An input or an output of the application.
    struct Message {
        SourceId source = kEverybody;    ///< an input's writer, or an output's recipient
        std::vector<std::byte> bytes{};  ///< the content
    };
    /// What differs.
    enum class Kind : std::uint8_t {
        kOutputs,   ///< The outputs that `index` has caused differ.
        kState,     ///< The state hashes after `index` differ.
        kRefusal,   ///< The log refused an output at `index` as too long, but this build has no such output.
        kSnapshot,  ///< The build's snapshot after `index` cannot be taken, or fails its check.
    };
    /// One place at which the build differs from the log.
    struct Difference {
        Kind kind = Kind::kOutputs;  ///< what differs
        std::uint64_t index = 0;     ///< where it differs
        /// The input message that the application received at `index`. It is empty if that index is not a
        /// message, or if the rehearsal's bounded buffer of inputs no longer held the message.
        std::optional<Message> input{};
        std::uint64_t equal = 0;        ///< the number of equal outputs before the first that differs
        std::vector<Message> logged{};  ///< the log's outputs from the first that differs, up to kOutputsKept
        std::vector<Message> own{};     ///< the build's outputs from the first that differs
        std::uint64_t logged_hash = 0;  ///< for kState: the hash in the log
        std::uint64_t own_hash = 0;     ///< for kState: the build's hash
        std::string failure{};          ///< for kSnapshot: why the snapshot failed
    };

    std::uint64_t outputs = 0;  ///< the log's outputs that were compared
    std::uint64_t states = 0;   ///< the log's state hashes that were compared: those of the build's version
    std::uint64_t differences = 0;    ///< the number of all differences
    std::vector<Difference> first{};  ///< the first differences, up to kDifferencesKept
    std::uint64_t snapshots = 0;      ///< the build's own snapshots that were checked; 0 except in follow()
};

/// What replay() reads and compares.
struct ReplayOptions {
    std::string dir;  ///< a member's directory, or a backup
    /// The first index to compare. The replay begins at the newest snapshot before that index. With 0 it
    /// begins at the oldest place from which the build can start.
    std::uint64_t from = 0;
    std::uint64_t to = 0;  ///< the last index that the application receives; 0: the end of the log
    /// For a debugger: the process stops once with SIGSTOP, before it handles this index or a later one.
    std::uint64_t break_at = 0;
    /// The program that reads the files for the replay. It is searched in PATH, and prints its progress to
    /// stderr.
    std::string tool = "fulmar";
    /// The version that a build with several versions acts as, for the whole replay. By default the build
    /// acts as its own version. But if the log has a switch from or to that version, the default is to follow
    /// all of the log's switches.
    std::optional<std::uint32_t> act_as{};
};

/// The result of replay().
struct ReplayOutcome {
    /// The result in brief, which is also the exit status of `--replay`.
    enum class Verdict : std::uint8_t {
        kEqual = 0,      ///< The build agrees with the log.
        kDifferent = 1,  ///< There are differences, or the application threw.
        kUnknown = 2,    ///< Nothing was compared, or the log or a snapshot could not be read.
    };

    Verdict verdict = Verdict::kUnknown;  ///< the result in brief
    Findings findings{};                  ///< the counts and the differences
    std::uint64_t from = 0;               ///< the first index that was compared
    std::uint64_t to = 0;                 ///< the last index that was handled
    /// How many outputs the build wrote after the log's last output. They do not count as differences.
    std::uint64_t cut_off = 0;
    std::optional<Error> error{};           ///< why the replay has ended early, or has compared nothing
    std::vector<std::uint32_t> versions{};  ///< the versions that the build has acted as, sorted
    /// An operator has accepted the log's outputs up to this index, so replicas pass the differences there.
    std::uint64_t accepted = 0;
};

/// Rehearses on a stored log, with no driver and no cluster. Pass a newly constructed `application`. When the
/// call returns, the application has handled the order up to the index ReplayOutcome::to.
[[nodiscard]] ReplayOutcome replay(
    std::string_view group, std::uint32_t version, Application& application, const ReplayOptions& options);

}  // namespace fulmar
