#include "cluster_bridge/log_copy.h"

#include <algorithm>
#include <array>

#include "base/assert.h"
#include "client/offer_again.h"
#include "cluster/state_machine.h"
#include "cluster_bridge/container_watch.h"
#include "cluster_bridge/records.h"
#include "cluster_member/channels.h"
#include "cluster_member/log_positions.h"
#include "fulmar/sbe/dispatch.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::bridge {
namespace {

using cluster::NewLeadershipTermEvent;
using cluster::SessionOpenEvent;

/// Clients wait when the container is this far behind.  units: bytes
constexpr std::int32_t kCopyWindow = 1 << 20;
constexpr Duration kAskForCopyAgain = milliseconds(100);

template <class M, sbe::Name kField, class T>
void overwrite(std::span<std::byte> message, T value) {
    constexpr std::size_t kAt = sbe::header_length<M> + sbe::offset_of<M, kField>;
    if (kAt + sizeof value <= message.size()) {
        base::store_le(message.data(), kAt, value);
    }
}

/// No channel is shorter than kIpc, so the event keeps its length.
void redirect_answers(const sbe::Decoder<SessionOpenEvent>& event, std::span<std::byte> copy) {
    sbe::Encoder<SessionOpenEvent> to(copy);
    to.set<"leadershipTermId">(event.get<"leadershipTermId">())
        .set<"correlationId">(event.get<"correlationId">())
        .set<"clusterSessionId">(event.get<"clusterSessionId">())
        .set<"responseStreamId">(kAnswerStream)
        .data<"responseChannel">(std::string_view(kIpc))
        .data<"encodedPrincipal">(event.data<"encodedPrincipal">());
}

}  // namespace

void LogCopy::close() {
    begin_ = stream_ != nullptr ? stream_->position() : member_.state.position();
    stream_ = {};
}

bool LogCopy::open(std::int32_t role, ExclusivePublication& orders, Instant now) {
    const cluster::MemberOptions& member = member_.options;
    if (now < ask_at_) {
        return false;
    }
    const std::int32_t window = std::min(kCopyWindow, member.log_term_length / 2);
    const Result<bool> is_open = stream_.await(member_.client,
        "aeron:ipc?alias=log|linger=0|pub-wnd=" + std::to_string(window) + log_shape(member, begin_),
        member.log_stream_id);
    if (!is_open) {
        ask_at_ = now + kAskForCopyAgain;
        report(member_, "the Java container gets no log for now: " + is_open.error().message);
    }
    if (stream_ == nullptr) {
        return false;
    }
    std::array<std::byte, 128> buffer{};
    sbe::Encoder<JoinLog> order(buffer);
    order.set<"logPosition">(begin_)
        .set<"maxLogPosition">(INT64_MAX)
        .set<"memberId">(member.id)
        .set<"logSessionId">(stream_->session_id())
        .set<"logStreamId">(stream_->stream_id())
        .set<"isStartup">(0)
        .set<"role">(role)
        .set<"isStandby">(0)
        .data<"logChannel">(channel_of(*stream_));
    return orders.offer(*order.finish()).is_ok();
}

bool LogCopy::append(Bytes entry, std::int64_t end) {
    const cluster::TimeUnit unit = member_.options.time_unit;
    const auto rewrite = [&]<class M>(const sbe::Decoder<M>& event) {
        head_.assign(entry.data(), entry.data() + event.encoded_length());
        if constexpr (std::is_same_v<M, SessionOpenEvent>) {
            redirect_answers(event, head_);
        } else if constexpr (std::is_same_v<M, NewLeadershipTermEvent>) {
            overwrite<M, "timeUnit">(
                head_, static_cast<std::int32_t>(kAeronsUnits.at(static_cast<std::size_t>(unit))));
            // The terms of older releases have no record.
            const auto record = record_after<TermRecord>(event, entry);
            term_version_ = record ? record->template get<"appVersion">() : options_.app_version;
            overwrite<M, "appVersion">(head_, term_version_);
        }
        // A new leader's first event may be older than the one before it.
        const std::int64_t time_ns = std::max(event.template get<"timestamp">(), member_.state.time_ns());
        overwrite<M, "timestamp">(head_, in_unit(unit, time_ns));
    };
    if (sbe::dispatch<cluster::LogMessages>(entry, rewrite).fault != sbe::Fault::kNone) {
        return !deferred_.empty() || cluster::pad_until(*stream_, end);
    }
    const Bytes rest = entry.subspan(head_.size());
    if (sbe::Decoder<NewLeadershipTermEvent>::decode(entry)) {
        deferred_.clear();
        if (major_of(term_version_) != major_of(options_.app_version)) {
            deferred_ = head_;
            deferred_.append_range(rest);
            deferred_end_ = end;
            return true;
        }
    } else if (!deferred_.empty() && !write(deferred_, {}, deferred_end_)) {
        return false;
    }
    deferred_.clear();
    return write(head_, rest, end);
}

bool LogCopy::write(Bytes head, Bytes rest, std::int64_t end) {
    const std::array<Bytes, 2> pieces{head, rest};
    const std::int64_t length =
        cluster::length_in_log(std::ssize(head) + std::ssize(rest), member_.options.log_mtu);
    if (!cluster::pad_until(*stream_, end - length) ||
        !client::offer_again([&] { return stream_->offer(pieces); }).is_ok()) {
        return false;
    }
    FULMAR_ASSERT(stream_->position() == end, "the copy has the log's positions");
    return true;
}

}  // namespace fulmar::bridge
