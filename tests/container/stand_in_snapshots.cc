// How the stand-in uses the member's archive.
#include <algorithm>
#include <numeric>

#include "tests/container/stand_in.h"

namespace fulmar::container {
namespace {

constexpr std::int32_t kRecordingType = 100;
constexpr std::int32_t kResponseStream = 121;
constexpr std::int32_t kReplayStream = 103;
constexpr std::int32_t kSnapshotStream = 106;
constexpr std::uint16_t kMarker = 100;
constexpr std::size_t kPartLength = 5000;  // It takes several frames.

enum ArchiveTemplate : std::uint16_t { kClose = 3, kReplay = 6, kPosition = 12, kConnect = 58, kRecord = 63 };

}  // namespace

void StandIn::connect_archive() {
    open(archive_, "aeron:ipc?term-length=64k", 10);
    then([this] { return archive_answers_.await(client_, "aeron:ipc", kResponseStream).value(); });
    ask_archive([this] {
        const Message request = to_archive(kConnect, correlation_, kResponseStream, 0x010c00);
        return with_text(with_text(with_text(request, "aeron:ipc?term-length=64k"), ""), "");
    });
}

void StandIn::ask_archive(std::function<Message()> make_request) {
    then([this, make_request = std::move(make_request)] {
        correlation_ = client_.next_correlation_id();
        return archive_.publication->offer(make_request()).is_ok();
    });
    then([this] {
        bool is_answered = false;
        const auto take = [&](View answer, const Header& /*header*/) {
            if (at(answer, 16) == correlation_) {
                expect(at<std::int32_t>(answer, 32) == 0, "the archive says: " + text_at(answer, 40));
                archive_session_ = at(answer, 8);
                archive_answer_ = at(answer, 24);
                is_answered = true;
            }
        };
        archive_answers_->poll(take, 1);
        return is_answered;
    });
}

void StandIn::close_archive() {
    then([this] {
        snapshot_ = {};
        replay_ = {};
        archive_answers_ = {};
        return archive_.publication->offer(to_archive(kClose, archive_session_)).is_ok();
    });
}

void StandIn::take_snapshot() {
    Message state;
    put(state, tally_.position, tally_.hash, tally_.requests, tally_.messages, tally_.heartbeat_at,
        answer_stream_);
    for (const auto* ids : {&tally_.timers, &tally_.sessions}) {
        put(state, ids->size());
        std::ranges::for_each(*ids, [&state](std::int64_t id) { put(state, id); });
    }
    state.resize(state.size() + habits_.ballast);
    put(state, state.size());
    if (habits_.writes_nothing) {
        constexpr std::int64_t kContainers = 2;
        state = to_member(kMarker, kContainers, position_, std::int64_t{0}, 0, 2, 0, 0);
    }

    connect_archive();
    then([this] { return snapshot_.await(client_, "aeron:ipc?alias=snapshot", kSnapshotStream).value(); });
    ask_archive([this] {
        return with_text(to_archive(kRecord, archive_session_, correlation_, kSnapshotStream, 0, 1),
            "aeron:ipc?session-id=" + std::to_string(snapshot_->session_id()));
    });
    // Aeron's container repeats its own first message until the driver has opened the window.
    then([this] {
        return find_counter(kRecordingType) != kNullCounterId && snapshot_->available_window() > 0;
    });
    then([this, state = std::move(state), sent = std::size_t{0}]() mutable {
        // Some services do not repeat an offer, since Aeron's driver takes so much at once.
        expect(sent > 0 || snapshot_->available_window() == snapshot_->term_length() / 2,
            "a snapshot's window is small");
        while (
            sent < state.size() &&
            snapshot_->offer(View(state).subspan(sent, std::min(kPartLength, state.size() - sent))).is_ok()) {
            sent += kPartLength;
        }
        return sent >= state.size();
    });
    then([this] { return counters_.value(find_counter(kRecordingType)) == snapshot_->position(); });
    ask_archive([this] { return to_archive(kPosition, archive_session_, correlation_, std::int64_t{0}); });
    then([this] {
        expect(archive_answer_ == snapshot_->position(), "the archive names another position");
        return true;
    });
    close_archive();
    acknowledge(habits_.fails_snapshot ? -1 : 1);
}

void StandIn::load_snapshot() {
    connect_archive();
    ask_archive([this] {
        constexpr std::int64_t kFirst = 0;
        constexpr std::int64_t kNone = -1;
        return with_text(to_archive(kReplay, archive_session_, correlation_, kFirst, kFirst, kNone,
                             kReplayStream, -1, kNone),
            "aeron:ipc");
    });
    then([this] {
        const std::string channel = "aeron:ipc?session-id=" + std::to_string(archive_answer_);
        if (!replay_.await(client_, channel, kReplayStream).value() || replay_->has_no_images()) {
            return false;
        }
        read_snapshot(*replay_->images()[0]);
        return true;
    });
    then([this] { return replay_->has_no_images() || replay_->images()[0]->is_end_of_stream(); });
    close_archive();
}

/// Like many services, it stops at the first empty poll.
void StandIn::read_snapshot(Image& image) {
    std::vector<Message> messages;
    FragmentAssembler parts([&messages](View part, const Header& /*header*/) {
        messages.emplace_back(part.begin(), part.end());
    });
    while (image.poll(parts, 100) > 0) {
    }
    constexpr std::size_t kTemplateAt = 2;
    if (messages.size() == 1 && at<std::uint16_t>(messages[0], 0) % 32 != 0 &&
        at<std::uint16_t>(messages[0], kTemplateAt) == kMarker) {
        answer_stream_ = 7183;  // Aeron's container would have it from the sessions that it writes itself.
        return;
    }
    // Its own snapshots begin with a position, which is a multiple of 32.
    if (!messages.empty() && at<std::uint16_t>(messages[0], 0) % 32 != 0) {
        return read_imported(messages);
    }
    const Message state = std::accumulate(messages.begin(), messages.end(), Message{}, with_bytes);
    has_loaded_ = !state.empty() && at<std::size_t>(state, state.size() - 8) == state.size() - 8;
    if (!has_loaded_) {
        return expect(false, "a snapshot is incomplete");
    }
    auto next = [&state, offset = std::size_t{0}]() mutable { return at(state, 8 * offset++); };
    tally_ = {next(), static_cast<std::uint64_t>(next()), next(), next(), next(), {}, {}};
    answer_stream_ = next();
    for (auto* ids : {&tally_.timers, &tally_.sessions}) {
        for (std::int64_t left = next(); left > 0; --left) {
            ids->insert(next());
        }
    }
    expect(tally_.position == position_, "a snapshot is of another position");
}

/// Aeron's container has written two markers with its sessions between them, and Tally.java one message.
void StandIn::read_imported(const std::vector<Message>& messages) {
    for (std::size_t i = 1; i + 2 < messages.size(); ++i) {
        tally_.sessions.insert(at(messages[i], 8));
        answer_stream_ = at<std::int32_t>(messages[i], 16);
        expect(text_at(messages[i], 20) == "aeron:ipc", "a session has its client's channel");
    }
    const auto number = [&state = messages.back()](std::size_t index) {
        return static_cast<std::int64_t>(__builtin_bswap64(at<std::uint64_t>(state, 8 * index)));
    };
    tally_.position = position_;
    tally_.requests = number(2);
    tally_.messages = number(3);
    for (std::size_t index = 4; index < messages.back().size() / 8; ++index) {
        tally_.timers.insert(number(index));
    }
    has_loaded_ = true;
}

}  // namespace fulmar::container
