#include "sequencer/client/snapshot_taker.h"

#include <array>
#include <charconv>

#include "base/digest.h"

namespace fulmar::sequencer {
namespace {

/// Tells the applications of one follower apart in its folder. Their names may not fit into a file's name.
std::string suffix_for(std::string_view group) {
    std::array<char, 16> digits{};
    const std::uint64_t hash = base::digest(std::as_bytes(std::span(group)));
    return "-" + std::string(digits.data(), std::to_chars(digits.begin(), digits.end(), hash, 16).ptr);
}

}  // namespace

void SnapshotTaker::schedule(Instant now) {
    // The jitter keeps replicas that start together from pausing for their snapshots together.
    const Duration interval = shared_.options.snapshot_interval;
    const std::uint64_t jitter = shared_.seed % static_cast<std::uint64_t>(interval.ns);
    due_at_ = now + interval / 2 + nanoseconds(static_cast<std::int64_t>(jitter));
}

int SnapshotTaker::poll(Instant now, const Trace& trace) {
    poll_store();
    int work = 0;
    for (const Subject& subject : subjects_) {
        if (now >= due_at_) {
            subject.snapshots.request_for_folder();
        }
        work += poll_uploads(subject, now);
    }
    for (const Subject& subject : subjects_) {
        if (!taking_ && subject.switches.owes_snapshot()) {
            begin_hand_over(subject, trace);
        }
    }
    if (!taking_ && !storing_) {
        begin_due(trace);
    }
    if (taking_ || now >= due_at_) {
        due_at_ = now + shared_.options.snapshot_interval;  // The interval counts from the end of the pause.
    }
    if (taking_) {
        step();
    }
    return work;
}

bool SnapshotTaker::owes_hand_over() const {
    return std::ranges::any_of(subjects_, [](const Subject& each) { return each.switches.owes_snapshot(); });
}

bool SnapshotTaker::is_uploading() const {
    return std::ranges::any_of(subjects_,
        [](const Subject& each) { return each.snapshots.is_uploading() || each.switches.is_uploading(); });
}

int SnapshotTaker::poll_uploads(const Subject& subject, Instant now) {
    if (!subject.snapshots.is_uploading()) {
        return subject.switches.poll_upload(now);
    }
    const auto [work, result] = subject.snapshots.poll_upload(now);
    if (result && *result) {
        counters_.set_failed_snapshots(failures_ = 0);
    } else if (result) {
        on_failed({&subject, 1}, shared_.host.position(), result->error());
    }
    return work;
}

void SnapshotTaker::begin_hand_over(const Subject& subject, const Trace& trace) {
    subject.switches.on_begun();
    if (const Status woken = shared_.host.wake(); !woken) {
        return shared_.end({EndReason::kOtherHistory, woken.error()});
    }
    begin({{&subject, 1}, Purpose::kHandOver, snapshot_of(subject, trace)});
}

void SnapshotTaker::begin_due(const Trace& trace) {
    for (const Subject& subject : subjects_) {
        const ReplicaSnapshots::Due due = subject.snapshots.due();
        if (due == ReplicaSnapshots::Due::kNone) {
            continue;
        }
        if (subject.registration.application != 0 || trace.history.is_set()) {
            const bool is_asked = due == ReplicaSnapshots::Due::kAsked;
            subject.snapshots.on_begun(is_asked);
            return begin(
                {{&subject, 1}, is_asked ? Purpose::kAsk : Purpose::kFolder, snapshot_of(subject, trace)});
        }
        if (shared_.host.may_snapshot()) {
            std::ranges::for_each(subjects_, [](const Subject& each) { each.snapshots.on_begun(false); });
            return begin({subjects_, Purpose::kFolder, HostSnapshot(shared_.host)});
        }
    }
}

HostSnapshot SnapshotTaker::snapshot_of(const Subject& subject, const Trace& trace) {
    const HostSnapshot::Origin origin{.application = subject.registration.application,
        .history_high = trace.history.high,
        .history_low = trace.history.low,
        .term = trace.term,
        .may_be_stub = !shared_.has_folder()};
    return {shared_.host, subject.replica, origin};
}

void SnapshotTaker::begin(Taking taking) {
    auto file = shared_.store->create();
    if (!file) {
        return abandon(taking, file.error());
    }
    taking_.emplace(std::move(taking)).file = *std::move(file);
}

void SnapshotTaker::step() {
    Taking& taking = *taking_;
    const Result<bool> is_done =
        taking.snapshot.step([&](std::span<const std::byte> bytes) { return taking.file->append(bytes); });
    if (is_done && !*is_done) {
        return;
    }
    const KeptSnapshot& described = taking.snapshot.described();
    const Subject& subject = taking.of.front();
    if (!is_done) {
        abandon(taking, is_done.error());
    } else if (taking.purpose == Purpose::kHandOver) {
        subject.switches.upload(taking.file, described, subject.snapshots.stands_by_writer());
    } else if (shared_.has_folder()) {
        store(taking.of, taking.file, described.place);
    }
    if (is_done && taking.purpose == Purpose::kAsk) {
        subject.snapshots.upload(taking.file, described);
    }
    taking_.reset();
}

void SnapshotTaker::abandon(const Taking& taking, const Error& why) {
    if (taking.purpose == Purpose::kHandOver) {
        shared_.report(why);
        return taking.of.front().switches.on_failed(why);
    }
    on_failed(taking.of, shared_.host.position(), why);
    if (taking.purpose == Purpose::kAsk) {
        taking.of.front().snapshots.finish_ask(why.message, taking.snapshot.is_stub());
    }
}

void SnapshotTaker::store_fetched(const Replica& of, std::shared_ptr<SnapshotFile> file, const Place& place) {
    const auto found = std::ranges::find(subjects_, &of, [](const Subject& each) { return &each.replica; });
    store({found, 1}, std::move(file), place);
}

void SnapshotTaker::store(Subjects of, std::shared_ptr<SnapshotFile> file, const Place& place) {
    FULMAR_ASSERT(!storing_, "one snapshot is stored at a time");
    const bool is_of_all = of.size() == subjects_.size();
    shared_.store->store(
        std::move(file), place.index, is_of_all ? "" : suffix_for(of.front().replica.group()));
    storing_ = Storing{of, place};
}

void SnapshotTaker::poll_store() {
    if (!storing_ || shared_.store->is_busy()) {
        return;
    }
    const Storing stored = *std::exchange(storing_, std::nullopt);
    if (const auto error = shared_.store->take_error()) {
        return on_failed(stored.of, stored.place.position, *error);
    }
    counters_.set_failed_snapshots(failures_ = 0);
    for (const Subject& subject : stored.of) {
        subject.snapshots.on_stored(stored.place);
    }
}

void SnapshotTaker::on_failed(Subjects of, std::int64_t position, const Error& why) {
    counters_.set_failed_snapshots(++failures_);
    std::uint64_t restarts_from = 0;
    for (const Subject& subject : of) {
        restarts_from = subject.snapshots.on_failed(position, why);
    }
    shared_.report({why.code, why.message + "; the replica continues, and would restart from index " +
                                  std::to_string(restarts_from)});
}

void SnapshotTaker::finish(const Trace& trace) {
    for (const Subject& subject : subjects_) {
        subject.snapshots.request_for_folder();
        subject.snapshots.forget_ask();  // Nobody would wait for the upload.
    }
    do {
        while (taking_) {
            step();
        }
        if (storing_) {
            shared_.store->wait();
            poll_store();
        }
        begin_due(trace);
    } while (taking_);
}

}  // namespace fulmar::sequencer
