#include "cluster_member/log_appender.h"

#include <algorithm>

#include "base/plant.h"
#include "client/offer_again.h"
#include "cluster/history_entries.h"
#include "cluster/membership_message.h"
#include "cluster_member/channels.h"
#include "wire/frame.h"

namespace fulmar::cluster {

bool LogAppender::offer(std::span<const std::byte> message) {
    return takes() && is_taken(client::offer_again([&] { return publication_->offer(message); }));
}

bool LogAppender::append_event(std::span<const std::span<const std::byte>> pieces) {
    return takes() && is_taken(client::offer_again([&] { return publication_->offer(pieces); }));
}

bool LogAppender::defer_event(std::span<const std::span<const std::byte>> pieces) {
    return (is_open() && !is_held_ && !records_first_ && deferred_.add(pieces, *publication_)) ||
           append_event(pieces);
}

bool LogAppender::release() {
    FULMAR_SIM_ASSERT(!has_deferred() || is_open(), "deferred entries do not outlive their term's stream");
    if (has_deferred() && deferred_.offer(*publication_) > 0) {
        end_ = publication_->position();
    }
    return !has_deferred();
}

std::size_t LogAppender::payload_max() const {
    constexpr std::size_t kHead =
        std::max(sbe::encoded_length<SessionMessageHeader>, sbe::encoded_length<Command>);
    return publication_ == nullptr ? 0 : message_max() - kHead;
}

bool LogAppender::append_message(std::int64_t session_id, std::span<const std::byte> payload) {
    if (!takes()) {
        return false;
    }
    FULMAR_SIM_ASSERT(!has_deferred() && owed_.empty(), "a message overtakes no deferred entry or record");
    std::array<std::byte, sbe::encoded_length<SessionMessageHeader>> head;
    sbe::Encoder<SessionMessageHeader> header(head);
    header.set<"leadershipTermId">(term_).set<"clusterSessionId">(session_id).set<"timestamp">(time_ns_);
    const std::array<std::span<const std::byte>, 2> pieces{head, payload};
    return is_taken(client::offer_again([&] { return publication_->offer(pieces); }));
}

bool LogAppender::append_command(const sbe::Decoder<Command>& command, std::span<const std::byte> payload) {
    if (!takes()) {
        return false;
    }
    FULMAR_SIM_ASSERT(!has_deferred() && owed_.empty(), "a command overtakes no deferred entry or record");
    std::array<std::byte, sbe::encoded_length<Command>> head;
    sbe::Encoder<Command> header(head);
    header.set<"leadershipTermId">(term_)
        .set<"clusterSessionId">(command.get<"clusterSessionId">())
        .set<"timestamp">(time_ns_)
        .set<"sequence">(command.get<"sequence">())
        .set<"acknowledged">(command.get<"acknowledged">());
    const std::array<std::span<const std::byte>, 2> pieces{head, payload};
    return is_taken(client::offer_again([&] { return publication_->offer(pieces); }));
}

std::int64_t LogAppender::position_behind(std::size_t length) const {
    return publication_->position() +
           wire::align_frame(wire::kDataHeaderLength + static_cast<std::int32_t>(length));
}

bool LogAppender::append_new_term(
    raft::MemberId leader, std::int64_t base, std::int32_t mark, std::span<const std::byte> record) {
    const std::size_t length = sbe::encoded_length<NewLeadershipTermEvent> + record.size();
    return takes() && is_taken(client::offer_again([&] {
        sbe::Encoder<NewLeadershipTermEvent> event(buffer_);
        event.set<"leadershipTermId">(term_)
            .set<"logPosition">(position_behind(length))
            .set<"timestamp">(time_ns_)
            .set<"termBaseLogPosition">(base)
            .set<"leaderMemberId">(leader)
            .set<"logSessionId">(log_session_id(term_))
            .set<"timeUnit">(ClusterTimeUnit::kNanos)
            .set<"appVersion">(mark);
        return publication_->offer(std::array<std::span<const std::byte>, 2>{*event.finish(), record});
    }));
}

bool LogAppender::append_action(ClusterAction action) {
    const std::size_t length = sbe::encoded_length<ClusterActionRequest>;
    return takes() && is_taken(client::offer_again([&] {
        sbe::Encoder<ClusterActionRequest> event(buffer_);
        event.set<"leadershipTermId">(term_)
            .set<"logPosition">(position_behind(length))
            .set<"timestamp">(time_ns_)
            .set<"action">(action)
            .set<"flags">(0);
        return publication_->offer(*event.finish());
    }));
}

bool LogAppender::append_history(Level level, const HistoryId& id, BranchCause cause) {
    return takes() && offer_with_record(encode_history_entry(term_,
                          {level, {.id = id, .cause = cause, .position = position(), .time_ns = time_ns_}}));
}

bool LogAppender::append_level(Level level) {
    sbe::Encoder<LevelRises> entry(buffer_);
    entry.set<"leadershipTermId">(term_).set<"timestamp">(time_ns_).set<"level">(
        static_cast<std::uint16_t>(level));
    const auto bytes = entry.finish();
    return bytes && offer_with_record(*bytes);
}

bool LogAppender::append_backup_reached(
    std::string_view name, std::int64_t position, const BackupHead& head) {
    sbe::Encoder<BackupReached> entry(buffer_);
    entry.set<"leadershipTermId">(term_).set<"timestamp">(time_ns_).set<"position">(position);
    entry.data<"name">(name).data<"head">(std::span<const std::byte>(head));
    const auto bytes = entry.finish();
    return bytes && offer(*bytes);
}

bool LogAppender::append_backup_retired(std::string_view name) {
    sbe::Encoder<BackupRetired> entry(buffer_);
    entry.set<"leadershipTermId">(term_).set<"timestamp">(time_ns_).data<"name">(name);
    const auto bytes = entry.finish();
    if (!bytes || !offer(*bytes)) {
        return false;
    }
    backups_retired_until_ = position();
    return true;
}

bool LogAppender::append_membership(const raft::Membership& membership) {
    const std::size_t length = encode_membership(term_, membership, buffer_);
    return length > 0 && offer(std::span(buffer_).first(length));
}

}  // namespace fulmar::cluster
