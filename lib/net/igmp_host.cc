#include "net/igmp_host.h"

#include <algorithm>

namespace fulmar::net {

namespace {

using wire::IgmpRecord;
using wire::IgmpType;
using wire::IgmpVersion;

}  // namespace

IgmpHost::IgmpHost(const Options& options)
    : options_(options), prng_(options.seed), robustness_(options.robustness) {}

/// From above 0 to `longest`.
Duration IgmpHost::random_within(Duration longest) {
    return longest.ns <= 0 ? Duration{} : Duration{prng_.between(1, longest.ns)};
}

void IgmpHost::set_groups(std::span<const std::uint32_t> groups) {
    for (Group& group : groups_) {
        const bool is_wanted = std::find(groups.begin(), groups.end(), group.ip) != groups.end();
        if (is_wanted != group.is_wanted) {
            change(group, is_wanted);
        }
    }
    for (const std::uint32_t ip : groups) {
        const bool is_known =
            std::any_of(groups_.begin(), groups_.end(), [ip](const Group& group) { return group.ip == ip; });
        if (!is_known && ip != wire::kAllSystems) {
            Group group;
            group.ip = ip;
            change(group, true);
            groups_.push_back(group);
        }
    }
}

void IgmpHost::announce() {
    for (Group& group : groups_) {
        change(group, group.is_wanted);
    }
}

void IgmpHost::change(Group& group, bool is_wanted) {
    group.is_wanted = is_wanted;
    group.changes_left = robustness_;
    group.change_due = kAtOnce;
    group.answer_due = Instant::never();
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
            group.answer_due = earlier(group.answer_due, now + delay);
            next_due_ = earlier(next_due_, group.answer_due);
        }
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

/// Changes first, then answers, then changes in the words of version 2.
IgmpMessage IgmpHost::next_report(Instant now) {
    std::array<IgmpRecord, kRecordsMax> records;
    std::size_t count = 0;
    for (Group& group : groups_) {
        if (group.change_due <= now && count < records.size()) {
            records[count++] = {
                group.is_wanted ? IgmpRecord::Type::kJoins : IgmpRecord::Type::kLeaves, group.ip};
            group.is_told_in_v2 = knows_querier_;
            on_change_told(now, group);
        }
    }
    if (count == 0) {
        for (Group& group : groups_) {
            if (group.answer_due <= now && count < records.size()) {
                records[count++] = {IgmpRecord::Type::kIsMember, group.ip};
                group.answer_due = Instant::never();
            }
        }
    }
    if (count != 0) {
        wire::write_igmp_report({records.data(), count}, message_.data());
        return {wire::kIgmpV3Routers, std::span(message_).first(wire::igmp_report_length(count))};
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
