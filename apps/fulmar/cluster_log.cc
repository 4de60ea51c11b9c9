// fulmar cluster log: what a member's log says, read from its directory.
#include <fmt/format.h>
#include <fmt/ranges.h>
#if FMT_VERSION >= 90000
#include <fmt/std.h>  // Later versions format std::byte only here.
#endif
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <type_traits>

#include "apps/fulmar/archive_directory.h"
#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/recording_file.h"
#include "apps/fulmar/stored/member_log.h"
#include "apps/fulmar/stored/order_notes.h"
#include "archive/segment.h"
#include "base/printable.h"
#include "base/utc_text.h"
#include "cluster/command_record.h"
#include "cluster/command_schema.h"
#include "cluster/history_entries.h"
#include "cluster/member_record.h"
#include "cluster/membership_message.h"
#include "cluster/messages.h"
#include "drivers/flags/number_flags.h"
#include "fulmar/sbe/dispatch.h"
#include "sequencer/order/schema.h"

namespace fulmar::cli {

namespace {

struct ClusterLogOptions {
    std::string dir;
    bool json = false;
    bool shows_commands = false;
    std::int64_t from = 0;
    std::uint64_t count = 0;  ///< 0: no limit
};

class LogText {
  public:
    explicit LogText(const ClusterLogOptions& options) : options_(options) {}

    /// False: enough was printed.
    bool message(std::int64_t position, std::span<const std::byte> bytes) {
        if (position < options_.from) {
            return true;
        }
        if (const auto membership = cluster::decode_membership(bytes)) {
            return say(position, "membership", members_text(*membership));
        }
        if (const auto record = cluster::decode_member_record(bytes)) {
            return say(position, "seat", member_record_text(*record));
        }
        if (const auto command = sbe::Decoder<cluster::Command>::decode(bytes)) {
            return command_of(position, command->get<"clusterSessionId">(),
                fmt::format("command {}, ", command->get<"sequence">()),
                bytes.subspan(command->encoded_length()));
        }
        bool goes_on = true;
        if (sbe::dispatch<cluster::HistoryMessages>(bytes, [&](const auto& entry) {
                goes_on = on_history(position, entry);
            }).fault == sbe::Fault::kNone) {
            return goes_on && say_record(position, bytes);
        }
        if (const std::string note = note_of_entry(bytes); !note.empty()) {
            return say(position, "note", note);
        }
        if (sbe::dispatch<sequencer::LogEvents>(bytes, [&](const auto& event) {
                goes_on = on_order(position, event, bytes.size());
            }).fault == sbe::Fault::kNone) {
            return goes_on;
        }
        const sbe::Error error = sbe::dispatch<cluster::LogMessages>(
            bytes, [&](const auto& event) { goes_on = on(position, event, bytes); });
        return error.fault == sbe::Fault::kNone ? goes_on
                                                : say(position, "unknown", fmt::format("{} B", bytes.size()));
    }

  private:
    bool say(std::int64_t position, std::string_view kind, const std::string& text,
        std::span<const std::byte> payload = {}) {
        if (options_.json) {
            nlohmann::ordered_json line{{"position", position}, {"kind", kind}, {"text", text}};
            if (kind == "message") {
                line["hex"] = fmt::format("{:02x}", fmt::join(payload, ""));
            }
            print_json(line);
        } else {
            fmt::print("{:>14} {:<11} {}\n", position, kind, base::printable(text));
        }
        return options_.count == 0 || ++printed_ < options_.count;
    }
    bool command_of(std::int64_t position, std::int64_t session, const std::string& text,
        std::span<const std::byte> payload) {
        return !options_.shows_commands ||
               say(position, "message", fmt::format("session {}: {}{} B", session, text, payload.size()),
                   payload);
    }
    static std::string member_record_text(const cluster::MemberRecord& record) {
        const char* const role = record.role == cluster::MemberRole::kVoter     ? "vote"
                                 : record.role == cluster::MemberRole::kLearner ? "stay a learner"
                                                                                : "be removed";
        return fmt::format(
            "member {}{}{} is to {}", record.id, record.address.empty() ? "" : " at ", record.address, role);
    }
    static std::string members_text(const raft::Membership& membership) {
        std::string text;
        for (const raft::Member& member : membership.members) {
            text += fmt::format("{}{}{} on disk {:016x}", text.empty() ? "" : ", ", member.id,
                member.is_voter ? "" : " (learner)", member.disk.high);
        }
        return text;
    }

    bool on_history(std::int64_t position, const sbe::Decoder<cluster::HistoryBegins>& begins) {
        const cluster::HistoryEntry entry = cluster::history_entry_of(begins);
        return say(position, "history",
            fmt::format("{}: {} at position {}, level {}", to_string(entry.branch.id),
                to_string(entry.branch.cause), entry.branch.position, static_cast<int>(entry.level)));
    }
    bool on_history(std::int64_t position, const sbe::Decoder<cluster::BackupReached>& reached) {
        return say(position, "backup",
            fmt::format("{} has the log up to {}, head {:02x}", reached.data<"name">(),
                reached.get<"position">(), fmt::join(reached.data<"head">(), "")));
    }
    bool on_history(std::int64_t position, const sbe::Decoder<cluster::BackupRetired>& retired) {
        return say(position, "backup", fmt::format("{} is retired", retired.data<"name">()));
    }
    bool on_history(std::int64_t position, const sbe::Decoder<cluster::LevelRises>& rise) {
        return say(position, "level", fmt::format("rises to {}", rise.get<"level">()));
    }

    static bool on_history(std::int64_t /*position*/, const sbe::Decoder<cluster::CommandGiven>& /*given*/) {
        return true;
    }
    bool say_record(std::int64_t position, std::span<const std::byte> entry) {
        const auto record = cluster::record_in(entry);
        return !record || say(position, "operator",
                              fmt::format("{} {} {} {}", base::utc_text(record->time_ns), record->author,
                                  to_string(record->stage), record->command));
    }

    /// `fulmar sequencer log` shows what these events hold.
    template <class M>
    bool on_order(std::int64_t position, const sbe::Decoder<M>& event, std::size_t length) {
        return !options_.shows_commands ||
               say(position, "order",
                   fmt::format("{} at index {}, {} B", M::kName, event.template get<"index">(), length));
    }

    template <class M>
    bool on(std::int64_t position, const sbe::Decoder<M>& event, std::span<const std::byte> bytes) {
        if constexpr (std::is_same_v<M, cluster::NewLeadershipTermEvent>) {
            return say(position, "term",
                fmt::format("{}: member {} leads", event.template get<"leadershipTermId">(),
                    event.template get<"leaderMemberId">()));
        } else if constexpr (std::is_same_v<M, cluster::SessionOpenEvent>) {
            return say(position, "open",
                fmt::format("session {} to {}", event.template get<"clusterSessionId">(),
                    event.template data<"responseChannel">()));
        } else if constexpr (std::is_same_v<M, cluster::SessionCloseEvent>) {
            return say(
                position, "close", fmt::format("session {}", event.template get<"clusterSessionId">()));
        } else if constexpr (std::is_same_v<M, cluster::TimerEvent>) {
            return say(position, "timer", fmt::format("{}", event.template get<"correlationId">()));
        } else if constexpr (std::is_same_v<M, cluster::ClusterActionRequest>) {
            return say(
                position, "action", fmt::format("{}", static_cast<int>(event.template get<"action">())));
        } else if constexpr (std::is_same_v<M, cluster::SessionMessageHeader>) {
            return command_of(position, event.template get<"clusterSessionId">(), "",
                bytes.subspan(event.encoded_length()));
        } else {
            return say(position, "other", fmt::format("{} B", bytes.size()));
        }
    }

    const ClusterLogOptions& options_;
    std::uint64_t printed_ = 0;
};

Status read_log(const ClusterLogOptions& options) {
    FULMAR_TRY(directory, ArchiveDirectory::open(options.dir, kMemberAdvice));
    FULMAR_TRY(recordings, directory.select({}));
    if (recordings.empty()) {
        return fail(ErrorCode::kGeneric, options.dir + " holds no log: is it a member's directory?");
    }
    const archive::Recording log = directory.catalog().at(recordings.front());
    LogText text(options);
    bool is_enough = false;
    RecordingReader reader(
        [&](std::int64_t position, std::span<const std::byte> message) {
            is_enough = !text.message(position, message);
            return !is_enough;
        },
        [](std::int64_t position, const std::string& why) {
            fmt::print(stderr, "at {}: {}\n", position, why);
        });
    // The segments of a damaged log are printed all the same.
    const auto ring = read_ring(options.dir, directory);
    const bool has_tail = ring && !ring->bytes.empty();
    for (const SegmentFile& segment : directory.segments(log.id)) {
        if (!is_enough) {
            FULMAR_TRY_VOID(reader.read(options.dir + "/" + archive::segment_name(log.id, segment.base),
                has_tail ? ring->begin : INT64_MAX));
        }
    }
    if (!ring) {
        return fail(ring.error().code, "the end of the log may be missing: " + ring.error().message +
                                           "; read another member's directory");
    }
    for (std::int64_t at = ring->begin; at < ring->end(); at += std::ssize(ring->frame_at(at))) {
        reader.read_frame(at, ring->frame_at(at));
    }
    return Done{};
}

}  // namespace

void add_member_directory(CLI::App& verb, std::string& dir, bool& json) {
    verb.add_option("DIR", dir, "the member's directory: `dir` of its configuration")->required();
    verb.add_flag("--json", json, "one JSON object per line");
}

Run add_cluster_log(CLI::App& cluster) {
    auto options = std::make_shared<ClusterLogOptions>();
    auto* verb = cluster.add_subcommand("log",
        "print the terms, histories, members, sessions and actions in a member's log, from its directory");
    add_member_directory(*verb, options->dir, options->json);
    verb->add_option("--from", options->from, "begin at this position")->check(drivers::non_negative());
    verb->add_option("--count", options->count, "lines to print; 0: all of them")->capture_default_str();
    verb->add_flag(
        "--commands", options->shows_commands, "also print clients' messages and a sequencer's events");
    return [options] {
        const Status done = read_log(*options);
        return done ? kExitPass : report("cluster log", done.error());
    };
}

}  // namespace fulmar::cli
