#include "cluster_member/operators/operator_commands.h"

#include <optional>
#include <string>

#include "base/bytes.h"
#include "cluster/backup_schema.h"
#include "cluster/member_record_schema.h"
#include "cluster/relay_schema.h"
#include "cluster_member/log_appender.h"

namespace fulmar::cluster {
namespace {

/// A command or a refusal of this length fits into a message between members.  units: bytes
constexpr std::size_t kRelayedMax = 1024;

/// Every command begins with its correlation id, also one that only the layer knows.
std::optional<std::int64_t> correlation_id_of(std::span<const std::byte> command) {
    constexpr std::size_t kAt = sbe::header_length<OperatorRequest>;
    if (!sbe::read_header<OperatorSchema>(command) || command.size() < kAt + sizeof(std::int64_t)) {
        return std::nullopt;
    }
    return base::load_le<std::int64_t>(command.data(), kAt);
}

std::string command_words(OperatorVerb verb, std::int32_t member) {
    const std::string id = std::to_string(member);
    switch (verb) {
        case OperatorVerb::kSnapshot: return "cluster snapshot";
        case OperatorVerb::kSuspend: return "cluster suspend";
        case OperatorVerb::kResume: return "cluster resume";
        case OperatorVerb::kUpgrade: return "cluster upgrade";
        case OperatorVerb::kReplace: return "cluster replace " + id;
        case OperatorVerb::kRemove: return "cluster remove " + id;
        case OperatorVerb::kAdd: return "cluster add " + id;
        case OperatorVerb::kPromote: return "cluster promote " + id;
        case OperatorVerb::kDemote: return "cluster demote " + id;
        default: return "";  // The others append nothing.
    }
}

}  // namespace

bool OperatorCommands::on_message(const Direction& way, std::span<const std::byte> message) {
    if (const auto relayed = sbe::Decoder<RelayedCommand>::decode(message);
        relayed && direction_of(*relayed) == way) {
        // A member passes on a few commands in each turn at most, and each turn of chores takes all.
        if (const auto command = relayed->data<"command">(); relayed_.size() < kWaitingMax) {
            relayed_.push_back({way.from, {command.begin(), command.end()}});
        }
        return true;
    }
    const auto answered = sbe::Decoder<RelayedAnswer>::decode(message);
    if (!answered || direction_of(*answered) != way) {
        return false;
    }
    tell_(
        answered->get<"correlationId">(), {answered->data<"refusal">(), answered->get<"isTransient">() != 0});
    return true;
}

int OperatorCommands::poll(Instant now, OperatorHandler& handler) {
    const int work = static_cast<int>(relayed_.size());
    for (const Relayed& each : relayed_) {
        take(each.from, each.command, now, handler);
    }
    relayed_.clear();
    return work;
}

void OperatorCommands::take(
    raft::MemberId from, std::span<const std::byte> command, Instant now, OperatorHandler& handler) {
    if (const auto request = sbe::Decoder<OperatorRequest>::decode(command)) {
        const Asker asker{from, request->get<"correlationId">()};
        if (parts_.leadership.is_ours || !needs_leader(request->get<"verb">())) {
            execute(asker, *request, command.subspan(request->encoded_length()), handler);
        } else {
            pass_on(asker, command);
        }
    } else if (const auto correlation_id = correlation_id_of(command)) {
        const Asker asker{from, *correlation_id};
        if (parts_.layer == nullptr) {
            answer(asker, kUnknownCommand);
        } else if (parts_.leadership.is_ours) {
            parts_.layer->execute(
                command, from, now, [this, asker](const CommandOutcome& outcome) { answer(asker, outcome); });
        } else {
            pass_on(asker, command);
        }
    }
}

void OperatorCommands::execute(const Asker& asker, const sbe::Decoder<OperatorRequest>& request,
    std::span<const std::byte> rest, OperatorHandler& handler) {
    const OperatorVerb verb = request.get<"verb">();
    const bool is_local_only = verb == OperatorVerb::kShutdown || is_question(verb);
    if (!sbe::known<OperatorVerbType>(verb) || (is_local_only && asker.member != parts_.options.id)) {
        return answer(asker, kUnknownCommand);
    }
    const std::int32_t member = request.get<"memberId">();
    const auto wanted = sbe::Decoder<SeatWanted>::decode(rest);
    const auto retired =
        sbe::Decoder<RetireBackup>::decode(rest.first(verb == OperatorVerb::kRetireBackup ? rest.size() : 0));
    const std::size_t author_at = wanted ? wanted->encoded_length() : retired ? retired->encoded_length() : 0;
    CommandRecord record{claimed_author(rest.subspan(author_at), asker.member),
        retired ? "backup retire " + record_word(retired->data<"name">()) : command_words(verb, member)};
    const Status done = parts_.log.act(record, [&] {
        return retired ? handler.on_retire_backup(retired->data<"name">())
               : verb == OperatorVerb::kAdd && wanted
                   ? handler.on_add(member, wanted->data<"address">(), wanted->data<"ingress">())
                   : handler.on_verb(verb, member);
    });
    if (done && verb == OperatorVerb::kReplace) {
        parts_.log.begin(record);  // The leader appends the membership later.
    }
    parts_.log.finish(record, done.has_value());
    answer(asker, done ? CommandOutcome{}
                       : CommandOutcome{done.error().message,
                             done.error().code == ErrorCode::kResourceTemporarilyUnavailable});
}

void OperatorCommands::pass_on(const Asker& asker, std::span<const std::byte> command) {
    const raft::MemberId leader = parts_.leadership.leader;
    const std::string name = "member " + std::to_string(leader);
    if (leader == parts_.options.id) {
        answer(asker, {name + " was elected but does not serve yet: see `fulmar cluster status`", true});
    } else if (leader == raft::kNobody || asker.member != parts_.options.id) {
        answer(asker, {"there is no leader now: `fulmar cluster status` says why", true});
    } else if (!parts_.links.has_session(leader)) {
        answer(asker, {name + " leads, but does not answer this member: see `fulmar cluster status`", true});
    } else if (command.size() > kRelayedMax) {
        answer(asker, {"names have at most 255 characters"});
    } else {
        parts_.links.send<RelayedCommand>(
            leader, [command](auto& relayed) { relayed.template data<"command">(command); });
    }
}

void OperatorCommands::answer(const Asker& asker, const CommandOutcome& outcome) {
    if (asker.member == parts_.options.id) {
        return tell_(asker.correlation_id, outcome);
    }
    parts_.links.send<RelayedAnswer>(asker.member, [&](auto& relayed) {
        relayed.template set<"correlationId">(asker.correlation_id)
            .template set<"isTransient">(outcome.is_transient ? 1 : 0);
        relayed.template data<"refusal">(outcome.refusal.substr(0, kRelayedMax));
    });
}

}  // namespace fulmar::cluster
