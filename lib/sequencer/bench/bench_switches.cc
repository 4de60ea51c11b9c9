// How a group of a SequencerBench switches between two builds.
#include "sequencer/bench/bench_group.h"

namespace fulmar::sequencer {

void BenchGroup::upgrade(SequencerBench::Factory factory, const SequencerBench::UpgradeOptions& options) {
    if (builds_.size() > 1 || options.version <= builds_.front().versions.newest) {
        return record_failure(
            "'" + name_ +
            "' cannot be upgraded: call upgrade() once, with a higher version than the group's.\n");
    }
    builds_.push_back({std::move(factory), {options.version, options.version}});
    goes_back_ = options.goes_back;
    switch_at_ = 32 + random_.below(128);
    if (const auto probe = make_application(builds_.back())) {
        builds_.back().versions = Replica(name_, options.version, *probe).rules().versions();
    }
}

const BenchGroup::Build& BenchGroup::build_for(std::uint32_t version) {
    const bool may_be_new = builds_.size() > 1 && builds_.back().versions.has(version);
    return may_be_new && (!builds_.front().versions.has(version) || random_.chance(0.5)) ? builds_.back()
                                                                                         : builds_.front();
}

void BenchGroup::draw_switch(BenchLog& log) {
    const std::size_t entries = log.committed().size();
    if (!can_switch() || entries < switch_at_ || !is_up(0)) {
        return;
    }
    switch_at_ = entries + entries / 4 + random_.below(128);
    const std::uint32_t older = builds_.front().versions.newest;
    const std::uint32_t to = version_at(INT64_MAX) == older ? builds_.back().versions.newest : older;
    builds_.back().versions.has(older) ? switch_in_place(to, log) : hand_over(to, log);
}

std::optional<BenchGroup::Snapshot> BenchGroup::snapshot_at_end(const BenchLog& log) {
    if (finding_.empty()) {
        read(0, log, SIZE_MAX);
    }
    return finding_.empty() ? write_snapshot(processes_.front()) : std::nullopt;
}

void BenchGroup::switch_in_place(std::uint32_t to, BenchLog& log) {
    const std::uint32_t from = version_at(INT64_MAX);
    // The new build is rolled out first, and repeats what the old one has done since the last switch.
    for (std::size_t each = 0; each < size(); ++each) {
        if (is_up(each) && !replica(each).rules().versions().has(to)) {
            launch(each, builds_.back(), from, since_switch_ ? &*since_switch_ : nullptr, log);
        }
    }
    rules_.apply(log.change_rules(id_, {ChangeKind::kInPlace, from, to}));
    since_switch_ = snapshot_at_end(log);
    ++switches_;
}

void BenchGroup::hand_over(std::uint32_t to, BenchLog& log) {
    RuleChange change = log.change_rules(id_, {ChangeKind::kBegun, version_at(INT64_MAX), to});
    rules_.apply(change);
    if (const std::optional<Snapshot> outgoing = snapshot_at_end(log)) {
        launch(0, build_for(to), to, &*outgoing, log);
    }
    std::optional<Snapshot> incoming = snapshot_at_end(log);
    log.tick();
    const bool is_done = incoming && random_.chance(0.8);
    change.kind = is_done ? ChangeKind::kDone : ChangeKind::kCancelled;
    rules_.apply(log.change_rules(id_, change));
    for (std::size_t each = 0; each < size(); ++each) {
        if (is_up(each) && (replica(each).version() == to) != is_done) {
            crash(each);
        }
    }
    if (is_done) {
        since_switch_ = std::move(incoming);
        ++switches_;
    }
}

}  // namespace fulmar::sequencer
