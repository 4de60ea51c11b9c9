#include "sequencer/application/tape_player.h"

#include <algorithm>
#include <cstring>
#include <string>

#include "base/printable.h"
#include "sequencer/order/keeping_schema.h"

namespace fulmar::sequencer {
namespace {

Unexpected<Error> unreadable_tape() {
    return fail(ErrorCode::kGeneric,
        "this program cannot read what the tool has written: check that the tool is `fulmar`, or link the "
        "program against the tool's version");
}

}  // namespace

TapePlayer::TapePlayer(std::string_view group, std::uint32_t version, Application& build,
    const ReplayOptions& options, const ApplicationHost::Options& of_host)
    : from_(options.from),
      to_(options.to == 0 ? UINT64_MAX : options.to),
      act_as_(options.act_as),
      host_(of_host),
      rehearsal_(host_, group, version, build, to_) {
    rehearsal_.comparison().begin_at(from_);
    if (from_ > to_) {
        abort({ErrorCode::kGeneric, "the replay would begin after its end: give a later --to"});
    }
    if (const VersionRange known = rehearsal_.replica().rules().versions(); act_as_ && !known.has(*act_as_)) {
        abort({ErrorCode::kGeneric, "this build cannot act as version " + std::to_string(*act_as_) +
                                        ": give --as one from " + std::to_string(known.oldest) + " to " +
                                        std::to_string(known.newest)});
    }
}

void TapePlayer::take(std::span<const std::byte> bytes) {
    unread_.append_range(bytes);
    std::span<const std::byte> rest = unread_;
    while (wants_more() && rest.size() >= tape::kFrameHeader) {
        const auto kind = static_cast<tape::FrameKind>(base::load_le<std::uint32_t>(rest.data(), 0));
        const std::size_t length = base::load_le<std::uint32_t>(rest.data(), sizeof kind);
        if (length > tape::kFrameBytesMax) {
            return abort(Status(unreadable_tape()).error());
        }
        if (rest.size() < tape::frame_length(length)) {
            break;
        }
        if (const Status played = play(kind, rest.subspan(tape::kFrameHeader, length)); !played) {
            return abort(played.error());
        }
        rest = rest.subspan(tape::frame_length(length));
    }
    unread_.erase(unread_.begin(), unread_.end() - std::ssize(rest));
}

Status TapePlayer::play(tape::FrameKind kind, std::span<const std::byte> bytes) {
    switch (kind) {
        case tape::FrameKind::kRule: return take_rule(bytes);
        case tape::FrameKind::kBegin: return begin(bytes);
        case tape::FrameKind::kSnapshot: return load(bytes);
        case tape::FrameKind::kEntry: return apply(bytes);
        case tape::FrameKind::kEnd:
            has_ended_ = true;
            if (bytes.empty()) {
                return finish_load();
            }
            return fail(ErrorCode::kGeneric,
                base::printable({reinterpret_cast<const char*>(bytes.data()), bytes.size()}));
    }
    return unreadable_tape();
}

Status TapePlayer::apply(std::span<const std::byte> entry) {
    FULMAR_TRY_VOID(finish_load());
    const Replica& replica = rehearsal_.replica();
    const std::uint64_t handled = replica.cause();
    // Nobody starts from a rehearsal's snapshot, so its positions only have to grow.
    FULMAR_TRY_VOID(host_.apply(entry, host_.position() + 1));
    if (replica.cause() != handled) {
        acted_as_.insert(replica.version());
    }
    if (host_.index() == look_at_ && look_at_ > begin_.index && look_ && !replica.error()) {
        std::exchange(look_, nullptr)();
    }
    return Done{};
}

Status TapePlayer::take_rule(std::span<const std::byte> bytes) {
    const auto entry = sbe::Decoder<RuleChanged>::decode(bytes);
    if (!entry || load_) {
        return unreadable_tape();
    }
    rehearsal_.replica().rules().set_application(entry->get<"application">());
    rules_.apply(change_of(*entry));
    return Done{};
}

/// A build follows the log's switches if its own version has taken part in one. Otherwise that is on trial.
void TapePlayer::choose_version() {
    Replica& replica = rehearsal_.replica();
    std::uint32_t version = act_as_.value_or(replica.version());
    const auto changes = rules_.changes();
    if (!act_as_ && std::ranges::any_of(changes, [version](const RuleChange& each) {
            return each.is_switch() && (each.to == version || each.from == version);
        })) {
        replica.rules().rehearse_switches();
        version = rules_.version_at(begin_.position).value_or(version);
    }
    replica.rules().begin_under(rules_, version, begin_.position);
}

Status TapePlayer::begin(std::span<const std::byte> bytes) {
    if (load_ || bytes.size() != sizeof begin_) {
        return unreadable_tape();
    }
    std::memcpy(&begin_, bytes.data(), sizeof begin_);
    from_ = std::max(from_, begin_.index + 1);
    if (from_ > to_) {
        return fail(
            ErrorCode::kGeneric, "the replay would begin at index " + std::to_string(from_) +
                                     ", after its end: give a later --to, or an earlier start with --from");
    }
    choose_version();
    rehearsal_.replica().set_max_length(std::min<std::uint64_t>(begin_.max_length, kMessageLengthMax));
    if (begin_.is_empty != 0) {
        load_.emplace(order_only_);
    } else {
        load_.emplace(host_, rehearsal_.replica());
        // The outputs that wait in the snapshot are not this build's.
        rehearsal_.comparison().begin_at(from_);
    }
    return Done{};
}

Status TapePlayer::load(std::span<const std::byte> bytes) {
    if (!load_ || is_loaded_) {
        return unreadable_tape();
    }
    if (const Status taken = load_->take(bytes); !taken) {
        return fail(taken.error().code, "the snapshot at index " + std::to_string(begin_.index) +
                                            " cannot be loaded: " + taken.error().message +
                                            "; correct the program, or choose another snapshot with --from");
    }
    return Done{};
}

Status TapePlayer::finish_load() {
    if (is_loaded_) [[likely]] {
        return Done{};
    }
    if (!load_) {
        return unreadable_tape();
    }
    FULMAR_TRY_VOID(load_->end());
    is_loaded_ = true;
    if (begin_.is_empty != 0) {
        if (expects_snapshot_) {
            rehearsal_.replica().states().note_empty_state();
        }
        host_.begin_empty(
            rehearsal_.replica(), {.index = begin_.index, .time_ns = begin_.time_ns}, order_only_.order(), 0);
    }
    return Done{};
}

std::optional<Error> TapePlayer::shortfall() const {
    const Findings& findings = rehearsal_.comparison().findings();
    if (const std::uint64_t wanted = to_ == UINT64_MAX ? from_ : to_; host_.index() < wanted) {
        return Error{ErrorCode::kGeneric, "the log ends with index " + std::to_string(host_.index()) +
                                              ", before index " + std::to_string(wanted) +
                                              ": ask for less, or replay a newer copy of the log"};
    }
    if (findings.outputs + findings.states + findings.differences == 0) {
        return Error{ErrorCode::kGeneric,
            "nothing was compared, since the log has no output of '" + rehearsal_.replica().group() +
                "' for the indexes from " + std::to_string(from_) + " to " +
                std::to_string(std::min(host_.index(), to_)) + ": replay a stretch in which it has written"};
    }
    return std::nullopt;
}

ReplayOutcome TapePlayer::outcome() const {
    using Verdict = ReplayOutcome::Verdict;
    const Replica& replica = rehearsal_.replica();
    ReplayOutcome outcome{.findings = rehearsal_.comparison().findings(),
        .from = from_,
        .to = std::min(host_.index(), to_),
        .cut_off = rehearsal_.comparison().cut_off(),
        .versions = {acted_as_.begin(), acted_as_.end()}};
    if (const RuleChange* acceptance = rules_.last(ChangeKind::kAccepted)) {
        outcome.accepted = acceptance->index;
    }
    if (const auto& ending = replica.error()) {
        outcome.verdict =
            ending->reason == EndReason::kApplicationFailed ? Verdict::kDifferent : Verdict::kUnknown;
        outcome.to = replica.cause();
        outcome.error = static_cast<const Error&>(*ending);
        return outcome;
    }
    outcome.error = error_ ? error_ : shortfall();
    if (!outcome.error) {
        outcome.verdict = outcome.findings.differences == 0 ? Verdict::kEqual : Verdict::kDifferent;
    }
    return outcome;
}

}  // namespace fulmar::sequencer
