#include "tests/sim/bugs/bugs_operator.h"

#include <algorithm>
#include <sstream>
#include <utility>
#include <vector>

#include "tests/sim/bugs/bugs_status.h"
#include "tests/sim/history/history_lives.h"

namespace fulmar::sim {
namespace {

constexpr Duration kReadingTime = milliseconds(50);
constexpr Duration kAfterCommand = milliseconds(150);
/// It turns to the next line of the status meanwhile.
constexpr Duration kAfterRefusal = milliseconds(400);
constexpr Duration kAfterDeployment = milliseconds(500);
/// The leader shows a replica that has ended for two seconds more.
constexpr Duration kBeforeRestart = seconds(3);
constexpr Duration kCommandTimeout = seconds(3);

}  // namespace

void ObedientOperator::look(ClusterHost& leading) {
    const Result<health::Troubles> troubles = read_troubles(leading);
    if (!troubles) {
        return verdict_.fail("the status fails: " + troubles.error().message);
    }
    const auto before = std::exchange(seen_, {});
    std::vector<std::string> lines;
    for (const health::Trouble& trouble : *troubles) {
        if (trouble.subject == HistoryOracle::kRequired && trouble.severity() != health::Severity::kNotice) {
            const std::string& line = lines.emplace_back(words_for(trouble).text);
            seen_[line] = before.contains(line) ? before.at(line) : time_.now;
            if (!before.contains(line)) {
                verdict_.note("the status says: " + line);
            }
        }
    }
    if (time_.now < idle_until_ || (commanded_ == leading.member() && time_.now < answer_due_)) {
        return;
    }
    for (const std::string& line : lines) {
        if (time_.now - seen_.at(line) < kReadingTime || follow(line, leading)) {
            return;
        }
    }
    // A cancelled hand-over gives its remedy to the command, since the status has no trouble then.
    if (std::exchange(is_told_to_correct_, false) && means_.correct_build()) {
        return leave_for(kAfterDeployment);
    }
    if (!planned_.empty()) {
        paste(planned_, leading);
    }
}

bool ObedientOperator::follow(const std::string& line, ClusterHost& leading) {
    constexpr std::string_view kCommand = "`fulmar sequencer ";
    constexpr std::string_view kKill = "`kill -9 ";
    constexpr std::string_view kCorrect = "corrected build";
    constexpr std::string_view kStart = ": start one";  // A supervisor does that.
    constexpr std::string_view kEnd = "first end replica '";
    if (const std::size_t at = line.find(kEnd); at != std::string::npos) {
        const std::size_t name = at + kEnd.size();
        if (means_.end_replica(line.substr(name, line.find('\'', name) - name))) {
            return true;
        }
    }
    const std::size_t first = std::min(
        {line.find(kCommand), line.find(kKill), line.find(kCorrect), line.find(kStart), line.size()});
    const std::string remedy = line.substr(first, line.find('`', first + 1) - first);
    if (remedy.starts_with(kCommand)) {
        return paste(remedy.substr(kCommand.size()), leading);
    }
    if (remedy.starts_with(kKill)) {
        return means_.kill(static_cast<std::uint32_t>(std::stoul(remedy.substr(kKill.size()))));
    }
    const bool needs_restart = line.find("until it is restarted") != std::string::npos &&
                               time_.now - seen_.at(line) > kBeforeRestart;
    if (remedy.starts_with(kCorrect) &&
        (means_.correct_build() || (needs_restart && means_.restart_replicas()))) {
        seen_.at(line) = time_.now;
        leave_for(kAfterDeployment);
        return true;
    }
    return false;
}

bool ObedientOperator::paste(const std::string& command, ClusterHost& leading) {
    using enum sequencer::ControlVerb;
    // It never gives the application up with `halt` or `retire`.
    const std::map<std::string, sequencer::ControlVerb> verbs{{"continue", kContinue}, {"skip", kSkip},
        {"promote", kPromote}, {"snapshot", kSnapshot}, {"snapshot--drop", kDropSnapshot},
        {"switch--to", kSwitch}, {"switch--cancel", kCancelSwitch}};
    std::istringstream words(command);
    std::string verb;
    std::string application;
    std::string argument;
    words >> verb >> application >> argument;
    if (argument.starts_with("--")) {
        verb += std::exchange(argument, {});
        words >> argument;
    }
    if (!verbs.contains(verb) || time_.now < refused_[command]) {
        return false;
    }
    sequencer::ControlCommand given{verbs.at(verb), application};
    if (given.verb == kSwitch) {
        given.version = static_cast<std::uint32_t>(std::stoul(argument));
    } else if (given.verb == kSkip || given.verb == kDropSnapshot) {
        given.index = std::stoull(argument);
    } else {
        given.replica = argument;
    }
    verdict_.note("the operator runs: " + command);
    commanded_ = leading.member();
    answer_due_ = time_.now + kCommandTimeout * 2;
    layer_of(leading).execute(sequencer_command(given, kCommandTimeout), leading.id(),
        leading.node().clock().now(), [this, verb, command](const cluster::CommandOutcome& outcome) {
            verdict_.note(
                "the operator hears: " + std::string(outcome.refusal.empty() ? "done" : outcome.refusal));
            counts_.add(BugCount::kContinued, verb == "continue" && outcome.refusal.empty() ? 1 : 0);
            refused_[command] = outcome.refusal.empty() ? Instant{} : time_.now + kAfterRefusal;
            is_told_to_correct_ = command == planned_ && outcome.refusal.contains("start a corrected build");
            commanded_ = nullptr;
            idle_until_ = std::max(idle_until_, time_.now + kAfterCommand);
        });
    return true;
}

}  // namespace fulmar::sim
