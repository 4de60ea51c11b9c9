#include "net/igmp_host.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.h"
#include "wire/network_order.h"

namespace fulmar::net {

namespace {

using wire::IgmpRecordType;
using wire::IgmpType;
using wire::IgmpVersion;

}  // namespace

IgmpHost::IgmpHost(const Options& options)
    : options_(options), prng_(options.seed), robustness_(options.robustness) {}

/// From above 0 to `longest`.
Duration IgmpHost::random_within(Duration longest) {
    return longest.ns <= 0 ? Duration{} : Duration{prng_.between(1, longest.ns)};
}

bool IgmpHost::Group::names(std::uint32_t source) const {
    return std::binary_search(sources.begin(), sources.end(), source);
}

void IgmpHost::set_groups(std::span<const std::uint32_t> groups, std::span<const GroupSource> sources) {
    for (const std::uint32_t ip : groups) {
        const bool is_known =
            std::any_of(groups_.begin(), groups_.end(), [ip](const Group& group) { return group.ip == ip; });
        if (!is_known && ip != wire::kAllSystems) {
            groups_.emplace_back().ip = ip;
            groups_.back().asked.reserve(kSourcesMax);  // A query allocates nothing.
        }
    }
    for (Group& group : groups_) {
        const bool wanted_all = group.wants_all();
        const auto before = std::exchange(group.sources, {});
        group.is_wanted = std::find(groups.begin(), groups.end(), group.ip) != groups.end();
        for (const GroupSource& each : sources) {
            if (each.group == group.ip && group.is_wanted) {
                group.sources.push_back(each.source);
            }
        }
        FULMAR_ASSERT(group.sources.size() <= kSourcesMax, "the port refuses further sources");
        std::sort(group.sources.begin(), group.sources.end());
        std::vector<std::uint32_t> changed;
        std::set_symmetric_difference(before.begin(), before.end(), group.sources.begin(),
            group.sources.end(), std::back_inserter(changed));
        if (wanted_all != group.wants_all() || !changed.empty()) {
            change(group, wanted_all != group.wants_all(), changed);
        }
    }
}

void IgmpHost::announce() {
    for (Group& group : groups_) {
        change(group, group.sources.empty(), group.sources);
    }
}

/// A change merges with those that are still being repeated (RFC 3376, 5.1).
void IgmpHost::change(Group& group, bool is_mode_changed, std::span<const std::uint32_t> changed_sources) {
    if (group.change_due == Instant::never()) {  // Repetitions may have been cancelled.
        group.mode_changes_left = 0;
        group.source_changes_left.clear();
    }
    for (const std::uint32_t source : changed_sources) {
        group.source_changes_left[source] = robustness_;
    }
    // The list of wanted sources replaces a list of changes that has grown too long.
    if (is_mode_changed || group.source_changes_left.size() > kSourcesMax) {
        group.mode_changes_left = robustness_;
        group.source_changes_left.clear();
    }
    // A change of some sources says nothing about the others, so a query still needs its answer.
    if (is_mode_changed || !group.is_wanted) {
        group.answer_due = Instant::never();
    }
    group.changes_left = robustness_;
    group.change_due = kAtOnce;
    next_due_ = kAtOnce;
}

bool IgmpHost::on_message(Instant now, std::uint32_t destination, std::span<const std::byte> message) {
    const auto type = wire::igmp_type(message);
    if (!type) {
        return false;
    }
    update_version(now);
    if (*type == IgmpType::kQuery) {
        const auto query = wire::parse_igmp_query(message);
        // A general query may come to the host's own address (RFC 3376, 4.1.12), but to no other group than
        // that of all systems (9.1).
        const bool is_to_other_group = destination >> 28 == 0xE && destination != wire::kAllSystems;
        if (!query || (query->group == 0 && is_to_other_group)) {
            return false;
        }
        on_query(now, *query);
    } else if (*type == IgmpType::kReportV1 || *type == IgmpType::kReportV2) {
        on_other_report(wire::igmp_group(message));
    }
    return true;
}

void IgmpHost::on_query(Instant now, const wire::IgmpQuery& query) {
    if (query.group == 0 && query.version != IgmpVersion::kV3) {
        (query.version == IgmpVersion::kV1 ? v1_until_ : v2_until_) = now + options_.older_querier_time;
        update_version(now);
    }
    knows_querier_ = true;
    if (query.robustness != 0) {
        robustness_ = query.robustness;
    }
    // In version 3 one report answers for all groups.
    const Duration common = random_within(query.answer_within);
    for (Group& group : groups_) {
        if (group.is_wanted && (query.group == 0 || query.group == group.ip)) {
            const Duration delay = version_ == IgmpVersion::kV3 ? common : random_within(query.answer_within);
            note_asked(group, query.group == 0 ? std::span<const std::byte>{} : query.sources);
            group.answer_due = earlier(group.answer_due, now + delay);
            next_due_ = earlier(next_due_, group.answer_due);
        }
    }
}

/// One answer serves all pending queries (RFC 3376, 5.2). It is about the whole group if one of them is, or
/// if they name too many sources.
void IgmpHost::note_asked(Group& group, std::span<const std::byte> sources) {
    const bool is_pending = group.answer_due != Instant::never();
    if (is_pending && group.asked.empty()) {
        return;
    }
    if (!is_pending || sources.empty()) {
        group.asked.clear();
    }
    for (std::size_t at = 0; at < sources.size(); at += wire::kIgmpSourceLength) {
        const std::uint32_t source = wire::load_be32(sources.data() + at);
        if (std::find(group.asked.begin(), group.asked.end(), source) != group.asked.end()) {
            continue;
        }
        if (group.asked.size() == kSourcesMax) {
            group.asked.clear();
            return;
        }
        group.asked.push_back(source);
    }
}

/// To a querier of version 1 or 2 one member says enough.
void IgmpHost::on_other_report(std::uint32_t ip) {
    for (Group& group : groups_) {
        if (version_ != IgmpVersion::kV3 && group.ip == ip && group.is_wanted) {
            group.answer_due = Instant::never();
            group.change_due = Instant::never();
        }
    }
}

/// What was to be repeated or answered in one version is not in another one: its querier asks.
void IgmpHost::update_version(Instant now) {
    const IgmpVersion version = now < v1_until_   ? IgmpVersion::kV1
                                : now < v2_until_ ? IgmpVersion::kV2
                                                  : IgmpVersion::kV3;
    if (version == version_) {
        return;
    }
    version_ = version;
    for (Group& group : groups_) {
        group.answer_due = Instant::never();
        group.change_due = group.change_due == kAtOnce ? kAtOnce : Instant::never();
        group.is_told_in_v2 = true;
    }
    forget_left();
}

IgmpMessage IgmpHost::next(Instant now) {
    update_version(now);
    const IgmpMessage message = version_ == IgmpVersion::kV3 ? next_report(now) : next_old_message(now);
    if (message.bytes.empty()) {
        forget_left();
        next_due_ = Instant::never();
        for (const Group& group : groups_) {
            next_due_ = earlier(next_due_, earlier(group.change_due, group.answer_due));
        }
    }
    return message;
}

/// False if the report has no room.
bool IgmpHost::add_change(wire::IgmpReportWriter& report, const Group& group) {
    if (group.mode_changes_left != 0) {
        if (!report.has_room(1, group.sources.size())) {
            return false;
        }
        report.add(group.wants_all() ? IgmpRecordType::kToExclude : IgmpRecordType::kToInclude, group.ip);
        for (const std::uint32_t source : group.sources) {
            report.add(IgmpRecordType::kToInclude, group.ip, source);
        }
        return true;
    }
    if (!report.has_room(2, group.source_changes_left.size())) {
        return false;
    }
    for (const IgmpRecordType type : {IgmpRecordType::kAllow, IgmpRecordType::kBlock}) {
        for (const auto& [source, left] : group.source_changes_left) {
            if (group.names(source) == (type == IgmpRecordType::kAllow)) {
                report.add(type, group.ip, source);
            }
        }
    }
    return true;
}

/// False if the report has no room. A query about unwanted sources alone adds no record.
bool IgmpHost::add_answer(wire::IgmpReportWriter& report, const Group& group) {
    const auto& sources = group.asked.empty() ? group.sources : group.asked;
    if (!report.has_room(1, sources.size())) {
        return false;
    }
    if (sources.empty()) {
        report.add(IgmpRecordType::kIsExclude, group.ip);
    }
    for (const std::uint32_t source : sources) {
        if (group.wants_all() || group.names(source)) {
            report.add(IgmpRecordType::kIsInclude, group.ip, source);
        }
    }
    return true;
}

/// Changes first, then answers, then changes in the words of version 2.
IgmpMessage IgmpHost::next_report(Instant now) {
    wire::IgmpReportWriter report(message_);
    for (Group& group : groups_) {
        if (group.change_due <= now && add_change(report, group)) {
            // A report of version 2 would ask for all sources.
            group.is_told_in_v2 = knows_querier_ || !group.sources.empty() || group.mode_changes_left == 0;
            on_change_told(now, group);
        }
    }
    if (report.empty()) {
        for (Group& group : groups_) {
            if (group.answer_due <= now && add_answer(report, group)) {
                group.answer_due = Instant::never();
            }
        }
    }
    if (!report.empty()) {
        return {wire::kIgmpV3Routers, report.finish()};
    }
    for (Group& group : groups_) {
        if (!group.is_told_in_v2) {
            group.is_told_in_v2 = true;
            return old_message(group);
        }
    }
    return {};
}

/// A message for each group, to the group itself, so that its other members hear it.
IgmpMessage IgmpHost::next_old_message(Instant now) {
    for (Group& group : groups_) {
        if (group.change_due <= now) {
            on_change_told(now, group);
        } else if (group.answer_due <= now) {
            group.answer_due = Instant::never();
        } else {
            continue;
        }
        if (group.is_wanted || version_ != IgmpVersion::kV1) {  // which has no word for leaving
            return old_message(group);
        }
    }
    return {};
}

IgmpMessage IgmpHost::old_message(const Group& group) {
    const IgmpType type = !group.is_wanted               ? IgmpType::kLeave
                          : version_ == IgmpVersion::kV1 ? IgmpType::kReportV1
                                                         : IgmpType::kReportV2;
    wire::write_igmp(type, group.ip, message_.data());
    return {group.is_wanted ? group.ip : wire::kAllRouters, std::span(message_).first(wire::kIgmpLength)};
}

void IgmpHost::on_change_told(Instant now, Group& group) {
    --group.changes_left;
    if (group.mode_changes_left != 0) {
        --group.mode_changes_left;
    }
    for (auto& [source, left] : group.source_changes_left) {
        --left;
    }
    std::erase_if(group.source_changes_left, [](const auto& each) { return each.second == 0; });
    const bool is_v3 = version_ == IgmpVersion::kV3;
    // An older querier is told once that a group is left: it asks the others then.
    const bool is_done = group.changes_left == 0 || (!group.is_wanted && !is_v3);
    const Duration within = is_v3 ? options_.repeat_within : options_.repeat_within_v2;
    group.change_due = is_done ? Instant::never() : now + random_within(within);
}

/// Groups that are left and need no more telling.
void IgmpHost::forget_left() {
    std::erase_if(groups_, [](const Group& group) {
        return !group.is_wanted && group.change_due == Instant::never() && group.is_told_in_v2;
    });
}

}  // namespace fulmar::net
