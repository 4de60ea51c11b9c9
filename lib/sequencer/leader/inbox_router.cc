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
constexpr Duration kSweepInterval = milliseconds(10);
constexpr std::size_t kSweepsInRound = 16;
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
        return address(from, applied_.index(), entry);
    }
    const std::uint64_t before = batch.get<"index">() - 1;
    each_run(entry.subspan(batch.encoded_length()), [&](const MessageRun& run) {
        Slot* const to = slot(run.to);
        if (to == nullptr) [[unlikely]] {
            return;
        }
        to->last = before + run.first + run.count;
        if (FULMAR_PLANTED(kRunCutLate) && to->receiver != nullptr) {
            const MessageRun late = with_next_message(run, entry);
            keep(*to->receiver, head_of(entry, late), late.messages);
        } else if (to->receiver != nullptr) {
            keep(*to->receiver, head_of(entry, run), run.messages);
        } else if (run.to == kEverybody && !subscribers_.empty()) {
            publish(entry, run);
        }
    });
}

void InboxRouter::publish(std::span<const std::byte> batch, const MessageRun& run) {
    const auto head = head_of(batch, run);
    for (const SourceId subscriber : subscribers_) {
        keep(*slots_[subscriber].receiver, head, run.messages);
    }
}

void InboxRouter::on_entry(std::span<const std::byte> entry) {
    if (const SourceId to = addressee_of(entry, applied_); to != kEverybody) {
        address(to, applied_.index(), entry);
        if (sbe::Decoder<Gone>::decode(entry)) {
            dismiss(to);
        }
    }
}

void InboxRouter::before_opened(const sbe::Decoder<Opened>& event, std::span<const std::byte> entry) {
    const SourceState* source = applied_.find(event.data<"name">());
    const std::uint64_t open_id = event.get<"openId">();
    if (source != nullptr && !source->has_writer(open_id) && !source->is_fenced(open_id) &&
        !FULMAR_PLANTED(kFencedStaysRouted)) {
        address(source->id, event.get<"index">(), entry);
        dismiss(source->id);
    }
}

void InboxRouter::address(SourceId to, std::uint64_t index, std::span<const std::byte> event) {
    if (Slot* const found = slot(to)) {
        found->last = index;
        if (found->receiver != nullptr) {
            keep(*found->receiver, event);
        }
    }
}

void InboxRouter::keep(Receiver& receiver, std::span<const std::byte> head, std::span<const std::byte> rest) {
    const std::size_t before = receiver.backlog.size();
    const std::size_t length = head.size() + rest.size();
    if (before > backlog_max_ || (backlogs_ > kBacklogsMax && before + length > kBacklogAssured))
        [[unlikely]] {
        drop_backlog(receiver);
    }
    if (!receiver.is_started) [[unlikely]] {
        return;
    }
    receiver.backlog.add_event(head, rest);
    backlogs_ += receiver.backlog.size() - before;
    if (!std::exchange(receiver.is_due, true)) {
        due_.push_back(receiver.selection.gateway);
        receiver.moved_at = Instant::never();
    }
}

void InboxRouter::drop_backlog(Receiver& receiver) {
    backlogs_dropped_ += receiver.backlog.size() > 0 ? 1 : 0;
    backlogs_ -= receiver.backlog.size();
    receiver.backlog.clear();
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

    Receiver asked{.selection = {source->id, request->get<"openId">(), request->get<"wantsPublished">() != 0},
        .session = session->id,
        .request = request->get<"request">(),
        .tick_at = now + kInboxTickInterval};
    std::unique_ptr<Receiver>& receiver = slot(source->id)->receiver;
    if (!source->has_session(session->id)) {
        start(asked, *session->egress);  // The gateway finds in its gap that it was fenced or halted.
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
        start(*receiver, *session->egress);
    } else if (receiver->is_started) {
        (void)send(*receiver, *session->egress, {});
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

void InboxRouter::dismiss(SourceId gateway) {
    if (const Slot* found = slot(gateway); found != nullptr && found->receiver != nullptr) {
        (void)send_backlog(*found->receiver);
        forget(gateway);
    }
}

void InboxRouter::forget(SourceId gateway) {
    const std::unique_ptr<Receiver> receiver = std::move(slots_[gateway].receiver);
    if (receiver == nullptr) {
        return;
    }
    --gateways_;
    backlogs_ -= receiver->backlog.size();
    if (receiver->selection.wants_published) {
        std::erase(subscribers_, gateway);
    }
    if (receiver->is_due) {
        std::erase(due_, gateway);
    }
}

bool InboxRouter::is_backlogged(std::span<const std::byte> batch) const {
    const auto request = sbe::Decoder<BatchRequest>::decode(batch);
    const SourceId id = request ? request->get<"source">() : kEverybody;
    const Receiver* receiver = id < slots_.size() ? slots_[id].receiver.get() : nullptr;
    return receiver != nullptr && receiver->backlog.size() > kHoldAbove;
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
    int work = 0;
    std::erase_if(due_, [&](SourceId gateway) {
        Receiver& receiver = *slots_[gateway].receiver;
        work += send_backlog(receiver);
        receiver.is_due = receiver.backlog.size() > 0;
        return !receiver.is_due;
    });
    return work;
}

Instant InboxRouter::next_due(Instant now) const {
    return due_.empty() ? Instant::never() : now + base::kUnsteadyLook;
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

void InboxRouter::start(Receiver& receiver, cluster::Egress& egress) {
    const InboxSelection& selection = receiver.selection;
    receiver.number = 0;
    if (!FULMAR_PLANTED(kDropUncounted) || receiver.moved_at == Instant{}) {
        receiver.previous =
            std::max({slots_[selection.gateway].last, selection.wants_published ? slots_[kEverybody].last : 0,
                FULMAR_PLANTED(kAddressedForgotten) ? 0 : unknown_until_});
    }
    receiver.is_started = send(receiver, egress, {});
}

int InboxRouter::send_backlog(Receiver& receiver) {
    cluster::ClientSessions::Session* session = member_.sessions.find(receiver.session);
    if (session == nullptr) {
        drop_backlog(receiver);
        return 0;
    }
    InboxQueue& backlog = receiver.backlog;
    const bool is_held = backlog.size() > kHoldAbove;
    const std::size_t frame = session->egress->frame_length();
    // A long backlog goes in pieces of several frames, which saves headers.
    const std::size_t piece = is_held && frame > 0 ? std::max(frame, kPieceMax / frame * frame) : frame;
    const std::size_t room = piece - std::min(piece, sbe::encoded_length<Delivery>);
    int deliveries = 0;
    for (std::size_t length = 0; (length = std::min(backlog.size(), room)) > 0; ++deliveries) {
        if (!send(receiver, *session->egress, backlog.bytes().first(length))) {
            break;
        }
        backlog.drop_bytes(length);
        backlogs_ -= length;
    }
    if (deliveries > 0 || receiver.moved_at == Instant::never()) {
        receiver.moved_at = now_;
    } else if (now_ - receiver.moved_at > kStalledFor) {
        drop_backlog(receiver);
    }
    // Its keep-alives wait behind its batches, so only its reading shows that it is alive.
    if (is_held && deliveries > 0) {
        session->heard = std::max(session->heard, now_);
    }
    return deliveries;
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
