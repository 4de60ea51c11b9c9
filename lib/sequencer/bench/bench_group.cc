#include "sequencer/bench/bench_group.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include "base/assert.h"
#include "sequencer/application/host_load.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/order/sequenced.h"

namespace fulmar::sequencer {
namespace {

/// units: entries of the log
constexpr std::size_t kCompareEvery = 16;
constexpr std::size_t kSnapshotEvery = 64;
constexpr std::size_t kSnapshotsKept = 3;

constexpr std::string_view kAdvice =
    "\nAn application may depend only on what it receives. Replicas usually differ because of a clock,\n"
    "a random number, an address, uninitialised memory, the iteration order of a hash table, or state that\n"
    "take_snapshot leaves out.\n";

constexpr std::string_view kRunningAdvice =
    "\nUpdate running_hash with every change of the state, also in load_snapshot. Remove an entry with the\n"
    "values with which it was added.\n";

std::string hash_text(std::uint64_t hash) {
    std::array<char, 17> digits;
    std::snprintf(digits.data(), digits.size(), "%016llx", static_cast<unsigned long long>(hash));
    return digits.data();
}

/// Shows the message at this index, so that the user sees what caused an output.
std::string quote(const BenchLog& log, std::uint64_t index) {
    const BenchLog::Entry* entry = log.find(index);
    const auto batch = entry == nullptr ? sbe::Result<sbe::Decoder<Batch>>(sbe::Error{})
                                        : sbe::Decoder<Batch>::decode(entry->bytes);
    if (!batch) {
        return "";  // an event without messages, such as a tick that made a timer due
    }
    std::string text;
    each_message(
        *batch, std::span(entry->bytes).subspan(batch->encoded_length()), [&](const Sequenced& message) {
            if (message.index == index) {
                text = "\nIndex " + std::to_string(index) + " is a message of '" +
                       log.order().find(message.from)->name + "', " + std::to_string(message.bytes.size()) +
                       " bytes\n" + dump(message.bytes);
            }
        });
    return text;
}

std::optional<Output> copy_of(const Outbox& outbox, std::uint64_t number) {
    if (number < outbox.first() || number >= outbox.next()) {
        return std::nullopt;
    }
    const Outbox::Message message = outbox.at(number);
    return Output{{message.bytes.begin(), message.bytes.end()}, message.to, message.cause};
}

}  // namespace

BenchGroup::BenchGroup(std::string_view name, SequencerBench::Factory factory,
    const SequencerBench::GroupOptions& options, std::uint64_t seed, ApplicationId id)
    : name_(name), id_(id), builds_{{std::move(factory), {options.version, options.version}}}, random_(seed) {
    FULMAR_ASSERT(options.replicas > 0, "a group has replicas");
    processes_.resize(static_cast<std::size_t>(options.replicas));
}

void BenchGroup::record_finding(const std::string& what) {
    record_failure(what + std::string(kAdvice));
}

void BenchGroup::record_failure(const std::string& what) {
    if (finding_.empty()) {
        finding_ = what;
    }
}

std::unique_ptr<Application> BenchGroup::make_application(const Build& build) {
    std::unique_ptr<Application> application;
    const Status made = try_call("the factory", [&] { application = build.factory(); });
    if (application == nullptr) {
        record_failure("A replica of '" + name_ + "' cannot start: " +
                       (made ? "the factory returned null" : made.error().message) + "\n");
    }
    return application;
}

void BenchGroup::start(std::size_t replica, const BenchLog& log) {
    FULMAR_ASSERT(!is_up(replica), "only a replica that is down is started");
    const Build& build = build_for(version_at(INT64_MAX));
    const Snapshot* snapshot =
        snapshots_.empty() || random_.chance(0.2) ? nullptr : &snapshots_[random_.below(snapshots_.size())];
    if (since_switch_ && !rules_.can_replay(build.versions, snapshot == nullptr ? 0 : snapshot->position)) {
        snapshot = &*since_switch_;
    }
    launch(replica, build, version_at(snapshot == nullptr ? 0 : snapshot->position), snapshot, log);
}

void BenchGroup::launch(std::size_t replica, const Build& build, std::uint32_t version, const Snapshot* from,
    const BenchLog& log) {
    Process& process = processes_[replica];
    process.host.reset();
    process.application = make_application(build);
    if (process.application == nullptr) {
        return;
    }
    process.host = std::make_unique<ApplicationHost>();
    Replica& added = process.host->add(name_, build.versions.newest, *process.application);
    added.rules().set_application(id_);
    added.rules().begin_under(rules_, version, from == nullptr ? 0 : from->position);
    process.read = 0;
    process.live_at = log.committed().size();
    process.equal_index = 0;
    process.hashes = {};
    std::string text = "replica " + std::to_string(replica + 1);
    if (builds_.size() > 1) {
        text += " of build " + std::to_string(build.versions.newest);
    }
    if (from == nullptr) {
        text += ", which read the order from index 1";
    } else {
        const Snapshot& snapshot = *from;
        text += ", which restarted from the snapshot at index " + std::to_string(snapshot.index);
        HostLoad load(*process.host);
        if (const Status loaded = load.take(snapshot.file); !loaded) {
            record_finding("Replica " + std::to_string(replica + 1) + " of '" + name_ +
                           "' cannot restart from the snapshot at index " + std::to_string(snapshot.index) +
                           ", taken by " + label(snapshot.incarnation) + ".\n" + loaded.error().message +
                           "\n");
        } else if (added.states().running_correction() != 0) {
            record_failure("Replica " + std::to_string(replica + 1) + " of '" + name_ +
                           "' has another running_hash after loading the snapshot at index " +
                           std::to_string(snapshot.index) + " than " + label(snapshot.incarnation) +
                           ", had when it took it." + std::string(kRunningAdvice));
        }
        process.read = snapshot.read;
    }
    incarnations_.push_back(std::move(text));
    process.incarnation = static_cast<int>(incarnations_.size());
}

void BenchGroup::crash(std::size_t replica) {
    FULMAR_ASSERT(is_up(replica), "only a running replica crashes");
    processes_[replica].host.reset();
    processes_[replica].application.reset();
    ++crashes_;
}

void BenchGroup::read(std::size_t replica, const BenchLog& log, std::size_t entries_max) {
    FULMAR_ASSERT(is_up(replica), "only a running replica reads");
    Process& process = processes_[replica];
    FULMAR_ASSERT(process.read <= log.committed().size(), "the committed log never shrinks");
    for (; entries_max > 0 && process.read < log.committed().size() && finding_.empty(); --entries_max) {
        const BenchLog::Entry& entry = log.committed()[process.read++];
        const Status applied = process.host->apply(entry.bytes, entry.position);
        FULMAR_ASSERT(applied, "the bench's log can be read");
        FULMAR_ASSERT(process.host->index() == entry.index, "replica and leader agree on the index");
        if (process.read >= process.live_at) {
            process.host->on_live();
        }
        check(process, log);
        if (process.host->replicas().front()->rules().hand_over()) {
            continue;  // Two versions have a state here.
        }
        if (process.read % kCompareEvery == 0 && finding_.empty()) {
            compare_state(process);
        }
        if (process.read % kSnapshotEvery == 0 && finding_.empty() && random_.chance(0.5)) {
            take_snapshot(process, log);
        }
    }
}

std::uint64_t BenchGroup::waiting() const {
    std::uint64_t fewest = UINT64_MAX;
    for (const Process& process : processes_) {
        if (process.host) {
            fewest = std::min(fewest, process.host->replicas().front()->outbox().size());
        }
    }
    return fewest == UINT64_MAX ? 0 : fewest;
}

void BenchGroup::check(const Process& process, const BenchLog& log) {
    const Replica& replica = *process.host->replicas().front();
    if (replica.error()) {
        record_failure(replica.error()->message + "\n(" + label(process.incarnation) + ")\n");
    } else if (replica.divergence()) {
        const Divergence& found = *replica.divergence();
        report({log.find(found.index)->author, found.logged}, {process.incarnation, found.own},
            found.sequence, log);
    }
}

void BenchGroup::report(
    const Computed& one, const Computed& other, std::uint64_t number, const BenchLog& log) {
    std::string text = "Two replicas of '" + name_ + "' have computed different messages with number " +
                       std::to_string(number) + ".\n";
    std::uint64_t cause = UINT64_MAX;
    for (const Computed* each : {&one, &other}) {
        text += "\nBy " + label(each->incarnation) + ":\n" +
                (each->output ? describe(*each->output) : "no such message\n");
        cause = each->output ? std::min(cause, each->output->cause) : cause;
    }
    record_finding(text + quote(log, cause));
}

void BenchGroup::finish(std::size_t replica, const BenchLog& log) {
    if (finding_.empty()) {
        compare_state(processes_[replica]);
    }
    if (finding_.empty()) {
        take_snapshot(processes_[replica], log);
    }
    const auto last = std::ranges::find(snapshots_, processes_[replica].read, &Snapshot::read);
    // A short run may have loaded none yet. The first replica stays as it is, for a later run to compare
    // with.
    const bool stays = replica == 0 && size() > 1 && !processes_[replica].hashes.running;
    if (finding_.empty() && !stays && last != snapshots_.end()) {
        launch(replica, build_for(version_at(INT64_MAX)), version_at(last->position), &*last, log);
    }
}

void BenchGroup::compare_state(Process& process) {
    const Replica& replica = *process.host->replicas().front();
    const std::uint64_t index = process.host->index();
    Hashes own{index, replica.version()};
    Status hashed = try_call("state_hash", [&] { own.full = process.application->state_hash(); });
    if (hashed) {
        hashed = try_call("running_hash", [&] { own.running = process.application->running_hash(); });
    }
    if (!hashed) {
        return record_failure("The state of '" + name_ + "' cannot be compared after index " +
                              std::to_string(index) + ": " + hashed.error().message + "\n(" +
                              label(process.incarnation) + ")\n");
    }
    const std::uint64_t hash = replica.states().hash_with(own.full);
    const auto [found, is_first] =
        states_.try_emplace(process.read, State{hash, process.incarnation, own.running});
    const State& other = found->second;
    if (other.hash != hash) {
        record_finding(
            "Two replicas of '" + name_ + "' have different states after index " + std::to_string(index) +
            ", though all their messages before it are equal.\n" + hash_text(other.hash) + ": " +
            label(other.incarnation) + "\n" + hash_text(hash) + ": " + label(process.incarnation) + "\n" +
            (process.equal_index == 0
                    ? "They were not compared before.\n"
                    : "States were still equal after index " + std::to_string(process.equal_index) + ".\n"));
    } else if (!is_first) {
        process.equal_index = index;
    }
    check_running(process, own, other);
    process.hashes = own;
}

void BenchGroup::check_running(const Process& process, const Hashes& hashes, const State& other) {
    if (!hashes.running) {
        return;
    }
    const Hashes& last = process.hashes;
    if (other.running && other.running != hashes.running) {
        record_failure("Two replicas of '" + name_ + "' have the same state_hash after index " +
                       std::to_string(hashes.index) + ", but another running_hash.\n" +
                       hash_text(*other.running) + ": " + label(other.incarnation) + "\n" +
                       hash_text(*hashes.running) + ": " + label(process.incarnation) +
                       std::string(kRunningAdvice));
    } else if (last.running == hashes.running && last.version == hashes.version && last.full != hashes.full) {
        record_failure("The state_hash of '" + name_ + "' has changed between the indexes " +
                       std::to_string(last.index) + " and " + std::to_string(hashes.index) +
                       ", but its running_hash has not." + std::string(kRunningAdvice));
    }
}

std::optional<BenchGroup::Snapshot> BenchGroup::write_snapshot(Process& process) {
    Snapshot snapshot{process.read, process.host->index(), {}, process.incarnation, process.host->position()};
    HostSnapshot taking(*process.host);
    for (bool is_complete = false; !is_complete;) {
        const auto done = taking.step(snapshot.file);
        if (!done) {
            record_finding(done.error().message + "\n");
            return std::nullopt;
        }
        is_complete = *done;
    }
    ++snapshots_taken_;
    return snapshot;
}

void BenchGroup::take_snapshot(Process& process, const BenchLog& log) {
    std::optional<Snapshot> written = write_snapshot(process);
    if (!written) {
        return;
    }
    Snapshot& snapshot = *written;
    const auto same = std::ranges::find(snapshots_, snapshot.read, &Snapshot::read);
    if (same == snapshots_.end()) {
        snapshots_.push_back(std::move(snapshot));
        if (snapshots_.size() > kSnapshotsKept) {
            snapshots_.pop_front();
        }
    } else if (same->file != snapshot.file) {
        report_snapshots(*same, snapshot, log);
    }
}

void BenchGroup::report_snapshots(const Snapshot& one, const Snapshot& other, const BenchLog& log) {
    // Snapshots include the outbox, so the difference may be a message. That makes a better report.
    const std::uint32_t version = version_at(one.position);
    const Build& build = build_for(version);
    const std::unique_ptr<Application> applications[] = {make_application(build), make_application(build)};
    if (!finding_.empty()) {
        return;
    }
    ApplicationHost hosts[2];
    for (int i = 0; i < 2; ++i) {
        hosts[i]
            .add(name_, build.versions.newest, *applications[i])
            .rules()
            .begin_under(rules_, version, one.position);
        (void)HostLoad(hosts[i]).take((i == 0 ? one : other).file);
    }
    const Outbox& first = hosts[0].replicas().front()->outbox();
    const Outbox& second = hosts[1].replicas().front()->outbox();
    for (std::uint64_t number = first.first(); number < std::max(first.next(), second.next()); ++number) {
        const Computed computed[] = {
            {one.incarnation, copy_of(first, number)}, {other.incarnation, copy_of(second, number)}};
        if (computed[0].output != computed[1].output) {
            return report(computed[0], computed[1], number, log);
        }
    }
    record_finding("Two replicas of '" + name_ + "' write different snapshots after index " +
                   std::to_string(one.index) + ".\n" + std::to_string(one.file.size()) +
                   " bytes: " + label(one.incarnation) + "\n" + std::to_string(other.file.size()) +
                   " bytes: " + label(other.incarnation) +
                   "\nReplicas with equal states must write equal records, in one order.\n");
}

}  // namespace fulmar::sequencer
