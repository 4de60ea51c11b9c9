#include "apps/fulmar/start/dev_builds.h"

#include <chrono>
#include <csignal>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <sys/wait.h>
#include <utility>

#include "apps/fulmar/command.h"
#include "apps/fulmar/start/child.h"

namespace fulmar::cli {

namespace {

constexpr std::chrono::seconds kReplayTimeout{5};
/// Only the former build can compute the state, so it must run during the hand-over.
constexpr std::string_view kHowToHandOver =
    "start the new build with `--replica next`, and run `fulmar sequencer switch APPLICATION --to VERSION`";

std::filesystem::file_time_type built_at(const std::string& file) {
    std::error_code is_being_built;
    return std::filesystem::last_write_time(file, is_being_built);
}

/// Says what a replay has found first, as the predicate of a sentence about the build.
std::string describe_finding(const nlohmann::json& outcome) {
    const std::string failure = outcome.value("error", outcome.value("/first/0/failure"_json_pointer, ""));
    return !failure.empty() ? "fails on the log of earlier runs, since " + failure
                            : fmt::format("disagrees with the log of earlier runs at index {}",
                                  outcome.value("/first/0/index"_json_pointer, std::uint64_t{0}));
}

struct ReplayFinding {
    std::string why;             ///< It is empty if the build may run.
    std::uint64_t accepted = 0;  ///< ReplayOutcome::accepted
};

/// from: the first index to compare, or 0 for all.
Result<ReplayFinding> replay_earlier_runs(
    const Program& program, const DevFolder& folder, std::uint64_t from) {
    using std::chrono::steady_clock;
    std::vector<std::string> words = program.words;
    std::error_code unknown;
    words.insert(words.end(),
        {"--replay", folder.data_of(0), "--tool", std::filesystem::read_symlink("/proc/self/exe", unknown)});
    if (from != 0) {
        words.insert(words.end(), {"--from", std::to_string(from)});
    }
    Child replay({std::move(words), SIGKILL});
    FULMAR_TRY_VOID(replay.start());
    std::optional<int> status;
    ReplayFinding finding;
    for (auto tell_at = steady_clock::now() + kReplayTimeout; !status && !stop_requested();) {
        pollfd output{replay.descriptor(), POLLIN, 0};
        (void)::poll(&output, 1, 10);
        status = replay.reap();
        for (const std::string& line : replay.take_lines()) {
            if (const auto outcome = nlohmann::json::parse(line, nullptr, false);
                outcome.contains("first") && outcome["verdict"] == "different") {
                finding = {describe_finding(outcome), outcome.value("accepted", std::uint64_t{0})};
            }
        }
        if (steady_clock::now() >= tell_at) {
            tell_at = steady_clock::time_point::max();
            (void)report("dev",
                {ErrorCode::kGeneric,
                    program.name +
                        " is still replaying the log of earlier runs; if it hangs, correct it or add --fresh"});
        }
    }
    if (finding.why.empty() && status && !WIFEXITED(*status)) {
        finding.why = describe_end(*status) + " on the log of earlier runs";
    }
    return finding;
}

}  // namespace

Status check_against_log(const Program& program, const DevFolder& folder) {
    FULMAR_TRY(finding, replay_earlier_runs(program, folder, 0));
    if (finding.accepted != 0) {
        FULMAR_TRY(later, replay_earlier_runs(program, folder, finding.accepted + 1));
        finding = std::move(later);
    }
    if (finding.why.empty()) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "{} {}: correct the build, add --fresh to begin again without that log, or add --unchecked "
            "to skip that message or accept those answers; to keep the "
            "state under a higher version, start `fulmar dev` with the former build, {}",
            program.name, finding.why, kHowToHandOver));
}

void BuildWatch::add(const Program& program) {
    for (const std::string& file : program.files) {
        builds_[file] = {built_at(file), true};
    }
    for (const std::string& file : program.neighbours) {
        builds_.try_emplace(file, Build{built_at(file), false});
    }
}

std::vector<std::string> BuildWatch::take_changes() {
    std::vector<std::string> lines;
    bool has_told = false;  // A compiler changes many classes at once.
    std::erase_if(builds_, [&](const auto& each) {
        const auto& [file, build] = each;
        const bool has_changed = built_at(file) != build.written_at;
        if (has_changed && !(file.ends_with(".class") && std::exchange(has_told, true))) {
            lines.push_back(fmt::format(
                "{} has changed: {}start `fulmar dev` again, so that all replicas run the new build; "
                "if you have raised its version, first {}",
                file, build.is_surely_used ? "" : "if the application imports it, ", kHowToHandOver));
        }
        return has_changed;
    });
    return lines;
}

}  // namespace fulmar::cli
