#include "sequencer/state/claim_records.h"

#include <string>
#include <utility>

#include "fulmar/sbe/dispatch.h"
#include "sequencer/order/encoded.h"
#include "sequencer/state/order_records_schema.h"

namespace fulmar::sequencer {
namespace member_snapshot {
namespace {

cluster::YesNo yes_if(bool condition) {
    return condition ? cluster::YesNo::kYes : cluster::YesNo::kNo;
}

/// Writes a record that begins with a place.
template <class M, class Fill>
void write_placed(SnapshotWriter& out, const Place& place, std::size_t variable_length, Fill&& fill) {
    out.write(encoded<M>(variable_length, [&](sbe::Encoder<M>& to) {
        to.template set<"position">(place.position)
            .template set<"atIndex">(place.index)
            .template set<"atTime">(place.time_ns);
        fill(to);
    }));
}

template <class M>
Place place_in(const sbe::Decoder<M>& record) {
    return {
        record.template get<"position">(), record.template get<"atIndex">(), record.template get<"atTime">()};
}

void write_application(const ClaimedApplication& application, SnapshotWriter& out) {
    const std::size_t length = application.name.size() + application.principal.size();
    write_placed<SnapshotApplication>(
        out, application.first, length, [&](sbe::Encoder<SnapshotApplication>& to) {
            to.set<"withdrawnAt">(application.withdrawn_at)
                .set<"application">(application.id)
                .set<"role">(application.role)
                .data<"name">(application.name)
                .data<"principal">(application.principal);
        });
    for (const VersionUse& use : application.versions) {
        out.write(encoded<SnapshotVersionUse>(use.unusable.size(), [&](sbe::Encoder<SnapshotVersionUse>& to) {
            to.set<"seen">(use.seen_ns)
                .set<"writerSeen">(use.writer_ns)
                .set<"fromStartSeen">(use.from_start_ns)
                .set<"version">(use.version)
                .data<"unusable">(use.unusable);
        }));
    }
    for (const RuleChange& change : application.rules.changes()) {
        auto record =
            encoded<SnapshotRule>(0, [&](sbe::Encoder<SnapshotRule>& to) { put_change(to, change); });
        if (application.is_untried && &change == application.rules.last_switch()) {
            record.push_back(kUntriedMark);
        }
        out.write(record);
    }
    for (const KeptSnapshot& snapshot : application.snapshots) {
        out.write(encoded<SnapshotKeptFile>(
            0, [&](sbe::Encoder<SnapshotKeptFile>& to) { put_snapshot(to, snapshot); }));
    }
    if (const Caution& caution = application.caution; caution != Caution{}) {
        out.write(encoded<SnapshotCaution>(
            caution.variable_length(), [&](sbe::Encoder<SnapshotCaution>& to) { put_caution(to, caution); }));
    }
}

void write_branch(const OrderAtBranch& branch, SnapshotWriter& out) {
    write_placed<SnapshotOrderAtBranch>(out, branch.place, 0, [](auto&) {});
    for (const GatewayAtBranch& gateway : branch.gateways) {
        out.write(encoded<SnapshotGatewayAtBranch>(0, [&](sbe::Encoder<SnapshotGatewayAtBranch>& to) {
            to.set<"sequence">(gateway.sequence)
                .set<"previous">(gateway.previous)
                .set<"epoch">(gateway.epoch)
                .set<"source">(gateway.source)
                .set<"isOnTrial">(yes_if(gateway.is_on_trial));
        }));
    }
}

void write_claims_head(const Claims& claims, SnapshotWriter& out) {
    write_placed<SnapshotClaims>(out, claims.released(), 0,
        [&](sbe::Encoder<SnapshotClaims>& to) { to.set<"lastId">(claims.last_id()); });
    for (const auto& each : claims.retirements()) {
        write_placed<SnapshotRetirement>(
            out, each.second.place, each.first.size(), [&each](sbe::Encoder<SnapshotRetirement>& to) {
                to.set<"isReopened">(yes_if(each.second.is_reopened)).data<"name">(each.first);
            });
    }
    for (const auto& each : claims.limits()) {
        const Claims::Limits::key_type& names = each.first;
        out.write(encoded<SnapshotLimit>(
            names.first.size() + names.second.size(), [&](sbe::Encoder<SnapshotLimit>& to) {
                to.set<"rate">(each.second).data<"name">(names.first).data<"application">(names.second);
            }));
    }
}

// Each of these returns whether the record follows the previous ones.

bool restore_claim(Claims& claims, const sbe::Decoder<SnapshotClaims>& record) {
    claims.restore(record.get<"lastId">(), place_in(record));
    return true;
}

bool restore_claim(Claims& claims, const sbe::Decoder<SnapshotApplication>& record) {
    const auto principal = record.data<"principal">();
    return sbe::known<ReplicaRoleType>(record.get<"role">()) &&
           claims.restore(ClaimedApplication{.id = record.get<"application">(),
               .name = std::string(record.data<"name">()),
               .role = record.get<"role">(),
               .first = place_in(record),
               .withdrawn_at = record.get<"withdrawnAt">(),
               .principal = {principal.begin(), principal.end()}});
}

bool restore_claim(Claims& claims, const sbe::Decoder<SnapshotVersionUse>& record) {
    return claims.restore(VersionUse{.version = record.get<"version">(),
        .seen_ns = record.get<"seen">(),
        .writer_ns = record.get<"writerSeen">(),
        .from_start_ns = record.get<"fromStartSeen">(),
        .unusable = std::string(record.data<"unusable">())});
}

bool restore_claim(Claims& claims, const sbe::Decoder<SnapshotKeptFile>& record) {
    return claims.restore(snapshot_of(record));
}

bool restore_claim(Claims& claims, const sbe::Decoder<SnapshotRule>& record) {
    return claims.restore(change_of(record));
}

bool restore_claim(Claims& claims, const sbe::Decoder<SnapshotCaution>& record) {
    return claims.restore(caution_in(record));
}

bool restore_claim(Claims& claims, const sbe::Decoder<SnapshotRetirement>& record) {
    return claims.restore(
        record.data<"name">(), {place_in(record), record.get<"isReopened">() == cluster::YesNo::kYes});
}

bool restore_claim(Claims& claims, const sbe::Decoder<SnapshotLimit>& record) {
    claims.set_limit(record.data<"name">(), record.data<"application">(), record.get<"rate">());
    return true;
}

bool restore_claim(Claims& claims, const sbe::Decoder<SnapshotOrderAtBranch>& record) {
    return claims.restore(OrderAtBranch{place_in(record)});
}

bool restore_claim(Claims& claims, const sbe::Decoder<SnapshotGatewayAtBranch>& record) {
    return claims.restore(GatewayAtBranch{.source = record.get<"source">(),
        .epoch = record.get<"epoch">(),
        .sequence = record.get<"sequence">(),
        .previous = record.get<"previous">(),
        .is_on_trial = record.get<"isOnTrial">() == cluster::YesNo::kYes});
}

}  // namespace
}  // namespace member_snapshot

bool write_claim_records(const Claims& claims, std::size_t part, SnapshotWriter& writer) {
    const std::size_t applications = claims.applications().size();
    const bool is_empty = claims.last_id() == 0 && claims.released().position == 0 &&
                          claims.retirements().empty() && claims.branches().empty() &&
                          claims.limits().empty();
    if (is_empty) {
        return false;
    }
    if (part == 0) {
        member_snapshot::write_claims_head(claims, writer);
    } else if (part <= applications) {
        member_snapshot::write_application(claims.applications()[part - 1], writer);
    } else {
        member_snapshot::write_branch(claims.branches()[part - 1 - applications], writer);
    }
    return part < applications + claims.branches().size();
}

bool ClaimsLoader::takes(std::uint16_t template_id) {
    return template_id >= member_snapshot::SnapshotClaims::kId &&
           template_id <= member_snapshot::SnapshotCaution::kId;
}

Status ClaimsLoader::load(std::uint16_t template_id, std::span<const std::byte> record) {
    const bool is_head = template_id == member_snapshot::SnapshotClaims::kId;
    bool is_in_place = is_head ? !std::exchange(has_begun_, true) : has_begun_;
    const sbe::Error error =
        sbe::dispatch<member_snapshot::ClaimRecords>(record, [&]<class M>(const sbe::Decoder<M>& message) {
            is_in_place = is_in_place && member_snapshot::restore_claim(claims_, message);
            if (is_in_place && M::kId == member_snapshot::SnapshotRule::kId &&
                record.size() > message.encoded_length() &&
                record[message.encoded_length()] == member_snapshot::kUntriedMark) {
                claims_.restore_untried();
            }
        });
    if (error) {
        return fail(ErrorCode::kGeneric, std::string(sbe::to_string(error.fault)));
    }
    return is_in_place ? Status(Done{}) : fail(ErrorCode::kGeneric, "it comes at the wrong place");
}

}  // namespace fulmar::sequencer
