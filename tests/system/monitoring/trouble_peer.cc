// Plays a process in each trouble of the table: it has that trouble's counters, and answers as a member.
// It first prints the table, with every command that each row can advise.
#include <chrono>
#include <cstring>
#include <ctime>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>

#include "apps/examples/example.h"
#include "apps/watch/monitor.h"
#include "archive_server/counters.h"
#include "cluster/operator_schema.h"
#include "cluster/visit_schema.h"
#include "cluster_member/member_counters.h"
#include "fulmar/sbe/decoder.h"
#include "health/member_health.h"
#include "health/path_troubles.h"
#include "health/trouble_list.h"
#include "layout/path_counters.h"
#include "layout/port_counters.h"
#include "layout/shortage_counters.h"
#include "sequencer/client/gateway/gateway_trouble_counter.h"
#include "sequencer/client/process_counters.h"
#include "sequencer/leader/status/counters.h"
#include "sequencer/leader/status/feed_counter.h"
#include "tests/unit/metrics/fact_counters.h"

namespace fulmar {
namespace {

using health::Kind;
namespace member = cluster::counter_type;
namespace links = layout::counter_type;
namespace order = sequencer::counter_type;
using Values = std::map<std::int32_t, std::int64_t>;  // by the counter's type

/// Returns what differs from a healthy process. The test brings about Kind::kSilent.
Values symptoms_of(Kind kind) {
    switch (kind) {
        case Kind::kSuperseded: return {{member::kSuperseded, 1}};
        case Kind::kNeedsRecovery: return {{member::kNeedsRecovery, 1}};
        case Kind::kNoQuorum: return {{member::kFailuresBearable, -1}};
        case Kind::kNoCommits: return {{member::kStall, 3}};
        case Kind::kAnswersLost: return {{member::kAnswersLost, 1}};
        case Kind::kNoSpareVoter: return {{member::kFailuresBearable, 0}, {member::kPeerLink, 1}};
        case Kind::kVoterLeaving: return {{member::kLeavingVoter, 1}};
        case Kind::kEvenVoters: return {{member::kVoters, 4}};
        case Kind::kSuspended: return {{member::kSuspended, 1}};
        case Kind::kTimeAhead: return {{member::kTimeAhead, seconds(1).ns}};
        case Kind::kInputsRefused: return {{order::kInputs, 2}};
        case Kind::kInputsHeld: return {{order::kInputs, 1}, {order::kInputsStoppedMs, 2000}};
        case Kind::kDiskAtReserve: return {{order::kDiskAtReserve, 1}};
        case Kind::kRetentionShortened: return {{order::kRetentionShortened, 1}};
        case Kind::kSourceIdsLow: return {{order::kSourceIds, 60'000}};
        case Kind::kFeedOpen: return {{order::kFeedOpen, 1}};
        case Kind::kLimited: return {{order::kLimits, 1}};
        case Kind::kTenantsNameHeld: return {{order::kTenantsNamesHeld, 1}};
        case Kind::kOverloaded: return {{order::kIsOverloaded, 1}};
        case Kind::kPeerLacksSpace: return {{layout::counter_type::kPeerLacksSpace, 1}};
        case Kind::kZoneNotReady: return {{member::kZoneNotReady, 1}, {member::kZoneLack, 1}};
        case Kind::kZoneBehind: return {{member::kZoneBehind, 1}, {member::kZoneTimeBehind, seconds(7).ns}};
        case Kind::kNoLeader: return {{member::kLeaderId, -1}};
        case Kind::kMemberRefused: return {{member::kPeerLink, 0}, {member::kPeerRefusal, 1}};
        case Kind::kUnreachable: return {{member::kPeerLink, 0}};
        case Kind::kLostDisk: return {{member::kStanding, 3}};
        case Kind::kRestarted: return {{member::kStanding, 3}, {member::kInMemory, 1}};
        case Kind::kRemoved: return {{member::kStanding, 5}};
        case Kind::kCatchingUp: return {{member::kStanding, 1}};
        case Kind::kMemberBehind: return {{member::kLeaderCommit, 4096}};
        case Kind::kMembersDiffer: return {{member::kDifferences, 1}};
        case Kind::kSequencerDisabled: return {{order::kDisabled, 1}};
        case Kind::kIngressLost: return {{member::kIngressLost, 1}};
        case Kind::kClientsLost: return {{member::kClientsLost, 1}};
        case Kind::kClockWrong: return {{member::kClockWrong, 1}};
        case Kind::kThrows: return {{order::kStoppedAt, 7}};
        case Kind::kReplicaParked: return {{order::kReplicasParked, 1}};
        case Kind::kHangs: return {{order::kHungProcess, 7}};
        case Kind::kCannotLoad: return {{order::kUnloadableSnapshot, 7}};
        case Kind::kHandingOver: return {{order::kHandingOver, 1}};
        case Kind::kHalted: return {{order::kApplicationState, 5}};
        case Kind::kStarting: return {{order::kApplicationState, 1}};
        case Kind::kApplicationBehind: return {{order::kApplicationState, 2}};
        case Kind::kStalled: return {{order::kApplicationState, 6}};
        case Kind::kAway: return {{order::kApplicationState, 3}};
        case Kind::kHeld: return {{order::kApplicationState, 4}};
        case Kind::kDiverged: return {{order::kReplicasDiverged, 1}};
        case Kind::kAnswerLoop: return {{order::kAnswerLoop, 1}};
        case Kind::kNoFeed: return {{order::kGatewayState, 3}};
        case Kind::kUnlisted: return {{order::kIsUnlisted, 1}};
        case Kind::kOnlyEager: return {{order::kIsOnlyEager, 1}};
        case Kind::kLastReplica: return {{order::kLastOfReplicas, 3}};
        case Kind::kReplicaBehind: return {{order::kReplicaBehindMs, 7000}};
        case Kind::kSlowRecovery: return {{order::kRecoversSlowly, 1}, {order::kRecoveryMs, 70'000}};
        case Kind::kHandOverDoubted: return {{order::kHandOverDoubted, 1}};
        case Kind::kCanaryDiffers: return {{order::kCanaries, 1}, {order::kCanaryDifferences, 1}};
        case Kind::kNeedsSnapshot: return {{order::kApplicationLog, 1}, {order::kLogNeeded, 1}};
        case Kind::kCannotRestart: return {{order::kApplicationLog, 2}};
        case Kind::kClaimHigh: return {{order::kClaimState, 1}};
        case Kind::kClaimNearLimit: return {{order::kClaimState, 2}};
        case Kind::kClaimLost: return {{order::kClaimState, 3}};
        case Kind::kLogFull: return {{order::kClaimState, 4}};
        case Kind::kBackupSilent: return {{member::kBackupSilence, seconds(70).ns}};
        case Kind::kBackupGap: return {{member::kBackupGaps, 1}};
        case Kind::kSnapshotsUnusable: return {{order::kSnapshotsState, 2}};
        case Kind::kSnapshotsFailing: return {{order::kSnapshotsState, 1}};
        case Kind::kSnapshotsDisputed: return {{order::kSnapshotsState, 3}};
        case Kind::kSnapshotDoubted: return {{order::kSnapshotsState, 4}};
        case Kind::kSnapshotsLacking: return {{order::kSnapshotsLacking, 1}};
        case Kind::kWriterStuck: return {{order::kWaiting, 1}};
        case Kind::kGatewayHeld: return {{order::kGatewayHeld, 1}};
        case Kind::kGatewayRefused: return {{order::kGatewayRefused, 1}};
        case Kind::kReaderBehind: return {{order::kLag, seconds(5).ns}};
        case Kind::kReaderStopped: return {{order::kLastIndex, 1}};
        case Kind::kReplicaSnapshotFailing: return {{order::kFailedSnapshots, 1}};
        case Kind::kArchiveDiskLow: return {{archive::counter_type::kFreeSpace, 0}};
        case Kind::kRecordingDamaged: return {{archive::counter_type::kDamagedRecordings, 1}};
        case Kind::kRecordingUnlisted: return {{archive::counter_type::kUnlistedRecordings, 1}};
        case Kind::kNotRecorded: return {{archive::counter_type::kTopicUnrecorded, 1}};
        case Kind::kRecordingNotSynced:
            return {{archive::counter_type::kRecordingPosition, 0},
                {archive::counter_type::kRecordingWritten, 64}};
        case Kind::kPortCannotSend: return {{layout::counter_type::kPortSendErrno, 1}};
        case Kind::kPortWithoutLink: return {{layout::counter_type::kPortLink, 0}};
        case Kind::kPortDeviceGone:
            return {{layout::counter_type::kPortLink, 1}, {layout::counter_type::kPortDeviceGone, 1}};
        case Kind::kBondLinkLost:
            return {{layout::counter_type::kPortLink, 1}, {layout::counter_type::kPortLinksLost, 1}};
        case Kind::kPortRefusesGroups:
            return {{layout::counter_type::kPortLink, 1}, {layout::counter_type::kPortGroupsRefused, 1}};
        case Kind::kAddressConflict: return {{layout::counter_type::kPortAddressConflict, 2}};
        case Kind::kNoRouter: return {{health::kNoRouterType, 1}};
        case Kind::kArpUnanswered: return {{layout::counter_type::kPortArpUnanswered, 1}};
        case Kind::kCoreShared:
            return {{layout::counter_type::kPlacement,
                layout::Placement{.spins = true, .shares_core = true, .cpu = 1}.encoded()}};
        case Kind::kThrottled: return {{layout::counter_type::kThrottled, 99}};
        case Kind::kNoSpace: return {{layout::counter_type::kSpaceLacking, 1 << 20}};
        case Kind::kWindowLimited: return {{layout::counter_type::kWindowLimit, 212'992}};
        case Kind::kPacketsTooLong: return {{layout::counter_type::kLongPacketsLost, 8192}};
        case Kind::kLossyPath: return {{layout::counter_type::kSteadyLoss, 20}};
        case Kind::kForeignDatagrams: return {{layout::counter_type::kForeignPort, 26477}};
        case Kind::kRawOverrun: return {{layout::counter_type::kRawOverrunPort, 26477}};
        case Kind::kRawDropped: return {{layout::counter_type::kRawDroppedPort, 26477}};
        case Kind::kRawMissed: return {{layout::counter_type::kRawMissedPort, 26477}};
        case Kind::kRawDamaged: return {{layout::counter_type::kRawDamagedPort, 26477}};
        case Kind::kReloadFailed: return {{health::kReloadFailedType, 1}};
        case Kind::kRoleLost:
        case Kind::kLinksNotRequired: return {{links::kLinkMode, 1}};
        case Kind::kCertificateExpired: return {{links::kLinkCertificateExpiry, 1}};
        case Kind::kLinkRefused: return {{links::kLinkRefusedAddress, 1}};
        case Kind::kSecureFilesRejected: return {{links::kLinkFilesRejected, 1}};
        case Kind::kCertificateExpiring:
            return {{links::kLinkCertificateExpiry, std::time(nullptr) + 200'000}};
        case Kind::kPeerCertificateExpiring: return {{links::kLinkPeerCertificateExpiry, 1}};
        case Kind::kPeersRefused: return {{links::kLinkLastRefusal, INT64_MAX}, {links::kLinkRefusals, 1}};
        default: break;
    }
    for (const cluster::HealthFact& fact : cluster::kHealthFacts) {
        if (fact.options.trouble == kind) {
            return {{fact.counter, 1}};
        }
    }
    return {};
}

/// A client of its own, in a cluster of its own.
struct Patient {
    Patient(const std::string& dir, const health::KindRow& row)
        : client(Client::connect({.dir = dir}).value()) {
        Values values = symptoms_of(row.kind);
        if (row.about != health::About::kProcess) {
            values.insert({{member::kNodeRole, 0}, {member::kLeaderId, 1}, {member::kLogWritten, 0}});
        }
        if (row.about == health::About::kApplication) {
            values.insert({{order::kApplicationState, 0}, {order::kApplicationAwaited, 1}});
        }
        for (const auto& [type, value] : values) {
            const bool is_of_peers = type == member::kPeerLink || type == member::kPeerRefusal;
            for (const std::int32_t id : is_of_peers ? std::vector{1, 2} : std::vector{0}) {
                const std::array<std::int32_t, 4> key{static_cast<std::int32_t>(row.kind), id, 1, 'a'};
                const std::string label = row.kind == Kind::kRoleLost ? "links: a none accept"
                                                                      : "port " + std::string(row.name) +
                                                                            ": " + std::string(row.name);
                counters.push_back(client->add_counter({type, std::as_bytes(std::span(key)), label}).value());
                counters.back()->set(value);
            }
        }
        if (row.kind == Kind::kReaderStopped) {
            unread = client->add_subscription(cluster::kOperatorChannel, 110).value();
            feed = client->add_exclusive_publication(cluster::kOperatorChannel, 110).value();
            while (!feed->offer(std::array<std::byte, 8>{}).is_ok()) {
                std::this_thread::yield();
            }
        }
    }

    std::unique_ptr<Client> client;
    std::vector<std::unique_ptr<Counter>> counters;
    std::unique_ptr<Subscription> unread;
    std::unique_ptr<ExclusivePublication> feed;
};

/// Returns the commands of a row under each choice of its optional figures.
std::set<std::string> commands_of(const health::KindRow& row, const std::string& name) {
    std::vector<health::Trouble> choices{{row.kind, row.about == health::About::kMember ? "1" : name}};
    for (auto at = row.remedy.find('{'); at != std::string::npos; at = row.remedy.find('{', at)) {
        at += row.remedy[at + 1] == '?' ? 2U : 1U;
        const std::string_view figure = row.remedy.substr(at, row.remedy.find('}', at) - at);
        if (figure != "subject" && !choices.back().figures.contains(figure)) {
            const bool is_optional = row.remedy.find("[[") < at;
            for (std::size_t each = 0, count = choices.size(); each < count; ++each) {
                (is_optional ? choices.emplace_back(health::Trouble(choices[each])) : choices[each])
                    .with(figure, figure == "members"   ? "MEMBERS"
                                  : figure == "address" ? "127.0.0.1:1"
                                  : figure == "sender"  ? name
                                                        : "1");
            }
        }
    }
    std::set<std::string> commands;
    for (const health::Trouble& trouble : choices) {
        std::ranges::copy(
            words_for(trouble, {"DRIVER-DIR"}).commands, std::inserter(commands, commands.end()));
    }
    return commands;
}

std::vector<std::byte> status_of(const watch::Overview& overview, std::int64_t correlation_id) {
    health::Troubles troubles;
    const auto gather = [&](const auto& rows) {
        for (const auto& row : rows) {
            troubles.insert(troubles.end(), row.troubles.begin(), row.troubles.end());
        }
    };
    gather(overview.clusters);
    gather(overview.members);
    gather(overview.sources);
    return cluster::encode_visit<cluster::StatusAnswer>([&](sbe::Encoder<cluster::StatusAnswer>& answer) {
        answer.set<"correlationId">(correlation_id);
        answer.data<"troubles">(encode_troubles(troubles, 6000));
    });
}

}  // namespace
}  // namespace fulmar

int main(int argc, char** argv) {
    using namespace fulmar;
    std::string dir;
    std::string name = "a";
    examples::CommandLine command("Has every trouble.");
    command.add("--dir", dir, "The driver's directory; without one it only prints the table");
    command.add("--name", name, "The application that the commands are about");
    std::string only;
    command.add("--only", only, "Has only this trouble, and leaves the answers to a real member");
    command.parse(argc, argv);
    examples::stop_on_signal();

    std::vector<Patient> patients;
    for (const health::KindRow& row : health::table().first(health::table().size() - 1)) {
        const nlohmann::json line{{"name", row.name}, {"severity", to_string(row.severity)},
            {"metric", row.metric}, {"alert", row.alert}, {"in_status", row.about != health::About::kProcess},
            {"commands", commands_of(row, name)}};
        std::puts(line.dump().c_str());
        if (!dir.empty() && (only.empty() || only == row.name)) {
            patients.emplace_back(dir, row);
        }
    }
    if (dir.empty()) {
        return 0;
    }
    Client& client = *patients.front().client;
    const auto requests =
        client.add_subscription(cluster::kOperatorChannel, cluster::kOperatorRequestStream).value();
    const auto answers =
        client.add_exclusive_publication(cluster::kOperatorChannel, cluster::kOperatorAnswerStream).value();
    watch::Monitor monitor(dir);
    std::puts("ill");
    std::fflush(stdout);
    for (std::vector<std::byte> answer; examples::running;
         std::this_thread::sleep_for(std::chrono::milliseconds(10))) {
        requests->poll(
            [&](std::span<const std::byte> bytes, const Header& /*header*/) {
                answer = status_of(*monitor.look().value(),
                    sbe::Decoder<cluster::OperatorRequest>::decode(bytes)->get<"correlationId">());
            },
            1);
        if (only.empty() && !answer.empty() && answers->offer(answer).is_ok()) {
            answer.clear();
        }
    }
}
