#include "cluster_log/log_branching.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "cluster/history_entries.h"
#include "cluster/log_messages.h"
#include "cluster/membership_message.h"
#include "fulmar/sbe/encoder.h"
#include "wire/frame.h"

namespace fulmar::cluster {
namespace {

constexpr std::size_t kBranchMembersMax = std::size_t{1} << 16;
constexpr std::size_t kTermEventLength = sbe::encoded_length<NewLeadershipTermEvent>;

std::int64_t framed_length(std::size_t message) {
    return wire::align_frame(wire::kDataHeaderLength + static_cast<std::int32_t>(message));
}

/// Frames messages as a leader's publication would.
class BranchFramer {
  public:
    BranchFramer(const archive::SegmentShape& shape, std::int64_t position, raft::Term term)
        : shape_(shape), position_(position), term_(term) {}

    [[nodiscard]] std::int64_t position() const { return position_; }
    [[nodiscard]] bool fits(std::size_t message) const { return message > 0 && message <= payload_max(); }
    /// Returns the length of all fragments of a message.
    [[nodiscard]] std::int64_t fragmented_length(std::size_t message) const {
        const std::size_t rest = message % payload_max();
        return static_cast<std::int64_t>(message / payload_max()) * framed_length(payload_max()) +
               (rest == 0 ? 0 : framed_length(rest));
    }

    /// Begins a block of `length` bytes. Padding comes first if it would cross the end of a term's buffer.
    void begin_block(std::int64_t length) {
        if (const std::int64_t left = shape_.term_length - position_ % shape_.term_length; length > left) {
            blocks_.emplace_back();
            (void)add_frame(wire::FrameType::kPad, left, wire::flag::kUnfragmented);
        }
        blocks_.emplace_back();
    }
    void add(std::span<const std::byte> message) {
        for (std::size_t at = 0; at < message.size(); at += payload_max()) {
            const auto part = message.subspan(at, std::min(payload_max(), message.size() - at));
            const auto flags =
                static_cast<std::uint8_t>((at == 0 ? wire::flag::kBegin : 0) |
                                          (at + part.size() == message.size() ? wire::flag::kEnd : 0));
            std::ranges::copy(
                part, add_frame(wire::FrameType::kData, wire::kDataHeaderLength + std::ssize(part), flags));
        }
    }
    [[nodiscard]] std::vector<std::vector<std::byte>> take_blocks() { return std::move(blocks_); }

  private:
    [[nodiscard]] std::size_t payload_max() const {
        return static_cast<std::size_t>(shape_.mtu - wire::kDataHeaderLength);
    }
    /// Returns where its payload goes.
    [[nodiscard]] std::byte* add_frame(wire::FrameType type, std::int64_t length, std::uint8_t flags) {
        std::vector<std::byte>& block = blocks_.back();
        const std::size_t at = block.size();
        const std::int32_t aligned = wire::align_frame(static_cast<std::int32_t>(length));
        block.resize(at + static_cast<std::size_t>(aligned));
        wire::write_data_header(block.data() + at,
            {.frame_length = static_cast<std::int32_t>(length),
                .flags = flags,
                .type = type,
                .term_offset = static_cast<std::int32_t>(position_ % shape_.term_length),
                .session_id = log_session_id(term_),
                .stream_id = shape_.stream_id,
                .term_id =
                    shape_.initial_term_id + static_cast<std::int32_t>(position_ / shape_.term_length)});
        position_ += aligned;
        return block.data() + at + wire::kDataHeaderLength;
    }

    const archive::SegmentShape shape_;
    std::int64_t position_;
    const raft::Term term_;
    std::vector<std::vector<std::byte>> blocks_;
};

std::array<std::byte, kTermEventLength> term_event(
    const BranchPlan& plan, std::int64_t base, std::int64_t at) {
    std::array<std::byte, kTermEventLength> event{};
    sbe::Encoder<NewLeadershipTermEvent>(event)
        .set<"leadershipTermId">(plan.term)
        .set<"logPosition">(at + framed_length(kTermEventLength))
        .set<"timestamp">(plan.time_ns)
        .set<"termBaseLogPosition">(base)
        .set<"leaderMemberId">(plan.membership.members.front().id)
        .set<"logSessionId">(log_session_id(plan.term))
        .set<"timeUnit">(ClusterTimeUnit::kNanos)
        .set<"appVersion">(0);
    return event;
}

}  // namespace

Result<std::vector<std::vector<std::byte>>> branch_frames(
    const archive::SegmentShape& shape, std::int64_t position, const BranchPlan& plan) {
    BranchFramer framer(shape, position, plan.term);
    std::vector<std::byte> members(kBranchMembersMax);
    members.resize(encode_membership(plan.term, plan.membership, members));
    if (plan.membership.members.empty() || !framer.fits(members.size())) {
        return fail(ErrorCode::kGeneric,
            "more disks were replaced or given up in this cluster than one message of its log can name: begin a "
            "new cluster");
    }
    const HistoryEntryBytes history = encode_history_entry(plan.term,
        {plan.level,
            {.id = plan.history, .cause = plan.cause, .position = position, .time_ns = plan.time_ns}});

    if (plan.carried.size() > static_cast<std::size_t>(shape.term_length) / 8) {
        return fail(ErrorCode::kGeneric, "a message of " + std::to_string(plan.carried.size()) +
                                             " bytes is too long for a log with a term length of " +
                                             std::to_string(shape.term_length));
    }
    // One block has one checksum, so a crash cannot leave a new membership in the old history.
    framer.begin_block(framed_length(kTermEventLength) + framer.fragmented_length(plan.carried.size()) +
                       (plan.history.is_set() ? framed_length(history.size()) : 0) +
                       framed_length(members.size()));
    framer.add(term_event(plan, position, framer.position()));
    framer.add(plan.carried);
    if (plan.history.is_set()) {
        framer.add(history);
    }
    framer.add(members);

    for (const std::vector<std::byte>& entry : plan.entries) {
        if (!framer.fits(entry.size())) {
            return fail(ErrorCode::kGeneric, "an entry of " + std::to_string(entry.size()) +
                                                 " bytes does not fit into a frame of a log with an mtu of " +
                                                 std::to_string(shape.mtu));
        }
        framer.begin_block(framed_length(entry.size()));
        framer.add(entry);
    }
    return framer.take_blocks();
}

LogBranching::LogBranching(std::unique_ptr<LogStore> store, const Result<BranchPlan>& plan)
    : store_(std::move(store)) {
    if (!plan) {
        fail(plan.error());
    } else if (auto blocks = branch_frames(store_->shape(), store_->end(), *plan); !blocks) {
        fail(blocks.error());
    } else {
        blocks_ = *std::move(blocks);
        store_->begin();
    }
}

void LogBranching::fail(const Error& error) {
    error_ = error;
    store_->close();
    state_ = State::kClosing;
}

void LogBranching::append() {
    while (appended_ < blocks_.size() && store_->append(blocks_[appended_])) {
        ++appended_;
    }
    if (appended_ == blocks_.size()) {
        store_->stop();
        state_ = State::kStopping;
    }
}

void LogBranching::poll(Instant now) {
    (void)store_->poll(now);
    if (store_->error() && !error_) {
        fail(*store_->error());
    }
    switch (state_) {
        case State::kAppending: return append();
        case State::kStopping:
            if (store_->is_still()) {
                store_->close();
                state_ = State::kClosing;
            }
            return;
        case State::kClosing:
            if (store_->is_closed()) {
                state_ = State::kDone;
            }
            return;
        case State::kDone: return;
    }
}

}  // namespace fulmar::cluster
