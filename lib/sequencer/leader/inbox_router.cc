#include "sequencer/leader/inbox_router.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/looks.h"
#include "base/plant.h"
#include "sequencer/places/history_verdict.h"

namespace fulmar::sequencer {
namespace {

/// A backlog is dropped when its stream has taken nothing for so long.
constexpr Duration kStalledFor = seconds(1);
constexpr Duration kInboxTickInterval = seconds(1);
constexpr Duration kReceiptWait = milliseconds(1);
constexpr Duration kSweepInterval = milliseconds(10);
constexpr std::size_t kSweepsInRound = 16;
/// One turn sends so many frames, which the driver can pass on in the same turn. Short backlogs leave a part
/// of them.
constexpr int kFramesInTurn = 96;
constexpr int kFramesForShort = 64;
/// A gateway gets at least so many in a row, since the kernel takes those in one call.
constexpr int kFramesInRow = 16;
/// A stream with the shortest terms takes messages of this length.
constexpr std::size_t kPieceMax = std::size_t{8} * 1024;

/// Only a planted bug uses this.
MessageRun with_next_message(MessageRun run, std::span<const std::byte> batch) {
    const std::byte* const end = run.messages.data() + run.messages.size();
    if (end != batch.data() + batch.size()) {
        ++run.count;
        run.messages = {run.messages.data(), end + length_in_batch(base::load_le<std::uint32_t>(end, 0))};
    }
    return run;
}

}  // namespace

// ---- from the log into the backlogs

bool InboxRouter::add_slots(SourceId id) {
    slots_.resize(std::max(slots_.size(), applied_.sources().size() + 1));
    return id < slots_.size();
}

void InboxRouter::on_batch(const sbe::Decoder<Batch>& batch, std::span<const std::byte> entry) {
    const SourceId from = batch.get<"source">();
    if (applied_.find(from)->kind == SourceKind::kGateway) {
        Slot& own = *slot(from);
        if (own.receiver == nullptr || own.receiver->receipts == Receipts::kNone) {
            return address(own, applied_.index(), entry);
        }
        own.last = {applied_.index()};
        return keep_receipt(*own.receiver, entry.first(kBatchHeader));
    }
    const std::uint64_t before = batch.get<"index">() - 1;
    each_run(entry.subspan(batch.encoded_length()), [&](const MessageRun& run) {
        Slot* const to = slot(run.to);
        if (to == nullptr) [[unlikely]] {
            return;
        }
        const std::uint64_t index = before + run.first + run.count;
        if (run.to == kEverybody) {
            publish(index, entry, run);
        } else if (to->receiver == nullptr && !to->reads_inbox) {
            to->last = {index};
        } else {
            const MessageRun kept = FULMAR_PLANTED(kRunCutLate) ? with_next_message(run, entry) : run;
            address(*to, index, head_of(entry, kept), kept.messages);
        }
    });
}

void InboxRouter::publish(std::uint64_t index, std::span<const std::byte> batch, const MessageRun& run) {
    const std::uint64_t before = std::exchange(slots_[kEverybody].last.index, index);
    if (has_inboxes_) {
        recent_.publish(before, head_of(batch, run), run.messages);
        has_published_ = true;
    }
}

void InboxRouter::on_entry(std::span<const std::byte> entry) {
    const SourceId to = addressee_of(entry, applied_);
    if (Slot* const found = to != kEverybody ? slot(to) : nullptr) {
        sbe::Decoder<Gone>::decode(entry) ? dismiss(to, applied_.index(), entry)
                                          : address(*found, applied_.index(), entry);
    }
}

void InboxRouter::before_opened(const sbe::Decoder<Opened>& event, std::span<const std::byte> entry) {
    const SourceState* source = applied_.find(event.data<"name">());
    const std::uint64_t open_id = event.get<"openId">();
    if (source != nullptr && !source->has_writer(open_id) && !source->is_fenced(open_id) &&
        !FULMAR_PLANTED(kFencedStaysRouted)) {
        dismiss(source->id, event.get<"index">(), entry);
    }
}

void InboxRouter::on_opened(const SourceState& source, bool reads_inbox) {
    slot(source.id)->reads_inbox = reads_inbox;
    has_inboxes_ = has_inboxes_ || reads_inbox;
}

/// A leader makes only one copy of an event. If that is lost, the gateway fetches it.
inline void InboxRouter::address(
    Slot& to, std::uint64_t index, std::span<const std::byte> head, std::span<const std::byte> rest) {
    if (to.receiver == nullptr && to.reads_inbox) {
        return recent_.address(to.last, index, head, rest);
    }
    to.last = {index};
    if (to.receiver != nullptr) {
        keep(*to.receiver, head, rest);
    }
}

void InboxRouter::keep(Receiver& receiver, std::span<const std::byte> head, std::span<const std::byte> rest) {
    if (add(receiver, head, rest)) {
        make_due(receiver, short_);
    }
}

void InboxRouter::keep_receipt(Receiver& receiver, std::span<const std::byte> header) {
    if (receiver.receipts != Receipts::kWithAnswers) {
        keep(receiver, header);
    } else if (add(receiver, header, {}) && !receiver.is_due && !std::exchange(receiver.is_waiting, true)) {
        receiver.wait_until = Instant::never();
        waiting_.push_back(receiver.selection.gateway);
    }
}

void InboxRouter::end_waits() {
    std::erase_if(waiting_, [this](SourceId gateway) {
        Receiver& receiver = *slots_[gateway].receiver;
        receiver.wait_until = earlier(receiver.wait_until, now_ + kReceiptWait);
        if (now_ >= receiver.wait_until) {
            make_due(receiver, short_);
        }
        receiver.is_waiting = !receiver.is_due;
        return receiver.is_due;
    });
}

inline bool InboxRouter::add(
    Receiver& receiver, std::span<const std::byte> head, std::span<const std::byte> rest) {
    const std::size_t before = receiver.backlog.copied();
    const std::size_t length = head.size() + rest.size();
    if (before > backlog_max_ || (backlogs_ > kBacklogsMax && before + length > kBacklogAssured))
        [[unlikely]] {
        drop_backlog(receiver);
    }
    if (!receiver.is_started) [[unlikely]] {
        return false;
    }
    receiver.backlog.add(recent_.published().end(), head, rest);
    backlogs_ += receiver.backlog.copied() - before;
    return true;
}

void InboxRouter::make_due(Receiver& receiver, std::vector<SourceId>& list) {
    if (!std::exchange(receiver.is_due, true)) {
        list.push_back(receiver.selection.gateway);
    }
}

void InboxRouter::drop_backlog(Receiver& receiver) {
    backlogs_dropped_ += receiver.backlog.size() > 0 ? 1 : 0;
    backlogs_ -= receiver.backlog.copied();
    receiver.backlog.restart();
    receiver.is_started = false;
}

// ---- receivers

bool InboxRouter::on_request(std::span<const std::byte> message, Instant now) {
    const auto request = sbe::Decoder<WantInbox>::decode(message);
    const SourceState* source = request ? applied_.find(request->get<"source">()) : nullptr;
    if (source == nullptr || source->kind != SourceKind::kGateway || !member_.leadership.is_ours) {
        return false;
    }
    cluster::ClientSessions::Session* session = member_.sessions.find(request->get<"clusterSessionId">());
    if (session == nullptr || request->get<"position">() < 0 || request->get<"leadershipTerm">() < 0) {
        return false;
    }
    session->heard = now_ = now;
    const cluster::HistoryId history{request->get<"historyHigh">(), request->get<"historyLow">()};
    const HistoryVerdict verdict =
        history != member_.state.history().id()
            ? HistoryVerdict::kCut
            : places_.judge({history, request->get<"leadershipTerm">(), request->get<"position">()});
    if (verdict == HistoryVerdict::kBehind || verdict == HistoryVerdict::kUnscanned) {
        return true;  // The gateway asks again.
    }
    if (verdict != HistoryVerdict::kSame && !FULMAR_PLANTED(kInboxTermUnchecked)) {
        deny(session->id, request->get<"openId">());
        return true;
    }

    const auto wish = sbe::Decoder<WantInboxAfter>::decode(message);
    Receiver asked{.selection = {source->id, request->get<"openId">(), request->get<"wantsPublished">() != 0},
        .session = session->id,
        .request = request->get<"request">(),
        .receipts = wish ? static_cast<Receipts>(wish->get<"receipts">()) : Receipts::kNone,
        .tick_at = now + kInboxTickInterval};
    std::unique_ptr<Receiver>& receiver = slot(source->id)->receiver;
    if (!source->has_session(session->id)) {
        // The gateway finds in its gap that it was fenced or halted.
        asked.previous = std::max(last_for(asked.selection), slots_[source->id].ended_at);
        (void)send(asked, *session->egress, {});
    } else if (receiver == nullptr || receiver->session != asked.session ||
               receiver->request != asked.request) {
        forget(source->id);
        if (std::exchange(term_, member_.leadership.term) != member_.leadership.term) {
            term_index_ = applied_.index();
        }
        if (asked.selection.wants_published) {
            subscribers_.push_back(source->id);
        }
        receiver = std::make_unique<Receiver>(std::move(asked));
        ++gateways_;
        has_inboxes_ = true;
        start(*receiver, *session->egress, wish ? wish->get<"after">() : UINT64_MAX);
    } else {
        receiver->receipts = asked.receipts;
        if (receiver->is_started) {
            (void)send(*receiver, *session->egress, {});
        }
    }
    return true;
}

void InboxRouter::on_cut() {
    for (const Slot& each : slots_) {
        if (each.receiver != nullptr) {
            deny(each.receiver->session, each.receiver->selection.open_id);
            forget(each.receiver->selection.gateway);
        }
    }
}

void InboxRouter::deny(cluster::SessionId session, std::uint64_t open_id) {
    member_.sessions.post<Denial>(session, [&](auto& denial) {
        denial.template set<"clusterSessionId">(session)
            .template set<"openId">(open_id)
            .template set<"cause">(DenialCause::kOtherHistory);
    });
}

void InboxRouter::dismiss(SourceId gateway, std::uint64_t index, std::span<const std::byte> event) {
    Slot& found = *slot(gateway);
    found.ended_at = index;
    if (found.receiver != nullptr) {
        keep(*found.receiver, event);
        (void)send_backlog(*found.receiver, kFramesInTurn);
        forget(gateway);
    }
}

void InboxRouter::forget(SourceId gateway) {
    const std::unique_ptr<Receiver> receiver = std::move(slots_[gateway].receiver);
    if (receiver == nullptr) {
        return;
    }
    --gateways_;
    backlogs_ -= receiver->backlog.copied();
    if (receiver->selection.wants_published) {
        std::erase(subscribers_, gateway);
    }
    if (receiver->is_waiting) {
        std::erase(waiting_, gateway);
    }
    if (receiver->is_due) {
        std::erase(short_, gateway);
        std::erase(long_, gateway);
    }
}

bool InboxRouter::is_backlogged(std::span<const std::byte> batch) const {
    const auto request = sbe::Decoder<BatchRequest>::decode(batch);
    const SourceId id = request ? request->get<"source">() : kEverybody;
    const Receiver* receiver = id < slots_.size() ? slots_[id].receiver.get() : nullptr;
    // Published events that only wait for the gateway's turn do not show that it is slow.
    return receiver != nullptr &&
           (receiver->is_full ? receiver->backlog.size() : receiver->backlog.copied()) > kHoldAbove;
}

// ---- from the backlogs into the streams

int InboxRouter::serve(Instant now) {
    now_ = now;
    if (!member_.leadership.is_ours || member_.leadership.term != term_) [[unlikely]] {
        for (std::size_t id = 0; id < slots_.size(); ++id) {
            forget(static_cast<SourceId>(id));
        }
        return 0;
    }
    if (now >= sweep_at_) {
        sweep_at_ = now + kSweepInterval;
        sweep();
    }
    if (std::exchange(has_published_, false)) {
        for (const SourceId subscriber : subscribers_) {
            make_due(*slots_[subscriber].receiver, long_);
        }
    }
    if (!waiting_.empty()) {
        end_waits();
    }
    const int frames = short_.empty() ? 0 : serve(short_, kFramesForShort);
    // Many long backlogs take many turns anyway, and short turns let the log move meanwhile.
    const int left = std::ssize(long_) > kFramesInRow ? kFramesInRow : kFramesInTurn - frames;
    return long_.empty() ? frames : frames + serve(long_, left);
}

int InboxRouter::serve(std::vector<SourceId>& list, int frames_max) {
    const std::size_t count = list.size();
    const int row = std::max(kFramesInRow, frames_max / static_cast<int>(count));
    int frames = 0;
    std::size_t served = 0;
    for (; served < count && frames < frames_max; ++served) {
        Receiver& receiver = *slots_[list[served]].receiver;
        frames += send_backlog(receiver, std::min(row, frames_max - frames));
        receiver.is_due = false;
        if (receiver.backlog.size() > 0) {
            make_due(receiver, long_);
        }
    }
    list.erase(list.begin(), list.begin() + static_cast<std::ptrdiff_t>(served));
    return frames;
}

Instant InboxRouter::next_due(Instant now) const {
    const Instant look = short_.empty() && long_.empty() ? Instant::never() : now + base::kUnsteadyLook;
    return waiting_.empty()
               ? look
               : std::min({look, slots_[waiting_.front()].receiver->wait_until, now + kReceiptWait});
}

void InboxRouter::sweep() {
    for (std::size_t left = slots_.size() / kSweepsInRound + 1; left > 0; --left) {
        swept_ = swept_ + 1 < slots_.size() ? swept_ + 1 : 0;
        Receiver* const receiver = slots_[swept_].receiver.get();
        if (receiver == nullptr || (receiver->is_started && now_ < receiver->tick_at)) {
            continue;
        }
        if (const auto* session = member_.sessions.find(receiver->session); session == nullptr) {
            forget(receiver->selection.gateway);
        } else if (!receiver->is_started) {
            start(*receiver, *session->egress);
        } else {
            tick(*receiver);
        }
    }
}

/// A busy log has no Tick, so the router makes one of the last index. It moves the gateway's bookmark on.
void InboxRouter::tick(Receiver& receiver) {
    if (applied_.index() <= std::max(receiver.ticked, term_index_)) {
        return;
    }
    if (receiver.number - std::exchange(receiver.ticked_number, receiver.number) <= 1) {
        receiver.backlog.shrink();  // It has got nothing but the last Tick.
    }
    receiver.tick_at = now_ + kInboxTickInterval;
    receiver.ticked = applied_.index();
    std::array<std::byte, sbe::encoded_length<Tick>> event;
    sbe::Encoder<Tick>(event)
        .set<"leadershipTerm">(term_)
        .set<"index">(applied_.index())
        .set<"time">(applied_.time_ns());
    keep(receiver, event);
}

std::uint64_t InboxRouter::last_for(const InboxSelection& selection) const {
    return std::max(
        {slots_[selection.gateway].last.index, selection.wants_published ? slots_[kEverybody].last.index : 0,
            FULMAR_PLANTED(kAddressedForgotten) ? 0 : unknown_until_});
}

void InboxRouter::start(Receiver& receiver, cluster::Egress& egress, std::uint64_t after) {
    const InboxSelection& selection = receiver.selection;
    receiver.number = 0;
    receiver.full_since = Instant::never();
    if (!std::exchange(receiver.was_started, true) || !FULMAR_PLANTED(kDropUncounted)) {
        receiver.previous = last_for(selection);
    }
    after = std::max(after, unknown_until_);
    if (after < receiver.previous && !FULMAR_PLANTED(kEveryGapFetched) && recall(receiver, after)) {
        receiver.previous = after;
    } else {
        receiver.backlog.restart(
            selection.wants_published ? &recent_.published() : nullptr, recent_.published().end());
    }
    receiver.is_started =
        send(receiver, egress, {}) || receiver.backlog.size() > 0;  // Delivery 0 may have bytes.
    if (!receiver.is_started) {
        drop_backlog(receiver);
    }
}

bool InboxRouter::recall(Receiver& receiver, std::uint64_t after) {
    const bool wants_published = receiver.selection.wants_published;
    const auto from = wants_published && after < slots_[kEverybody].last.index
                          ? recent_.published_after(after)
                          : recent_.published().end();
    // The link is given up, so that no gateway can make the leader copy the same events again and again.
    RecentInboxes::Link& last = slots_[receiver.selection.gateway].last;
    const auto events = recent_.addressed_after(std::exchange(last, {last.index}), after);
    if (!from || !events) {
        return false;
    }
    receiver.backlog.restart(wants_published ? &recent_.published() : nullptr, *from);
    for (auto event = events->rbegin(); event != events->rend(); ++event) {
        const auto head = recent_.addressed().at(event->offset, event->length);
        receiver.backlog.add(event->published, head,
            recent_.addressed().at(event->offset + head.size(), event->length - head.size()));
    }
    backlogs_ += receiver.backlog.copied();
    make_due(receiver, short_);
    return true;
}

int InboxRouter::send_backlog(Receiver& receiver, int frames_max) {
    cluster::ClientSessions::Session* session = member_.sessions.find(receiver.session);
    InboxBacklog& backlog = receiver.backlog;
    if (session == nullptr || !receiver.is_started || backlog.is_overtaken()) {
        drop_backlog(receiver);
        return 0;
    }
    const bool is_held = backlog.size() > kHoldAbove;
    const std::size_t frame = std::max(session->egress->frame_length(), 2 * sbe::encoded_length<Delivery>);
    // A long backlog of the gateway's own goes in pieces of several frames, which saves headers.
    const std::size_t piece = backlog.copied() > kHoldAbove ? std::max<std::size_t>(1, kPieceMax / frame) : 1;
    const std::size_t room = piece * frame - sbe::encoded_length<Delivery>;
    int frames = 0;
    backlogs_ -= backlog.copied();
    for (receiver.is_full = false; frames < frames_max && backlog.size() > 0;
         frames += static_cast<int>(piece)) {
        const auto bytes = backlog.next(room);
        receiver.is_full = !send(receiver, *session->egress, bytes);
        if (receiver.is_full) {
            break;
        }
        backlog.on_sent(bytes.size());
    }
    backlogs_ += backlog.copied();
    receiver.full_since =
        frames == 0 && receiver.is_full ? earlier(receiver.full_since, now_) : Instant::never();
    if (receiver.full_since < now_ - kStalledFor) {
        drop_backlog(receiver);
    }
    // Its keep-alives wait behind its batches, so only its reading shows that it is alive.
    if (is_held && frames > 0) {
        session->heard = std::max(session->heard, now_);
    }
    return frames;
}

bool InboxRouter::send(Receiver& receiver, cluster::Egress& egress, std::span<const std::byte> bytes) {
    std::array<std::byte, sbe::encoded_length<Delivery>> head;
    sbe::Encoder<Delivery>(head)
        .set<"clusterSessionId">(receiver.session)
        .set<"leadershipTerm">(member_.leadership.term)
        .set<"position">(member_.state.position())
        .set<"number">(receiver.number)
        .set<"previous">(receiver.previous)
        .set<"request">(receiver.request);
    const bool is_sent = egress.try_post(head, bytes);
    receiver.number += is_sent ? 1 : 0;
    if (FULMAR_PLANTED(kFullEgressLives) && !is_sent) {
        member_.sessions.find(receiver.session)->heard = now_;
    }
    return is_sent;
}

}  // namespace fulmar::sequencer
