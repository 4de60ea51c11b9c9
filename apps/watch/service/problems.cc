#include "apps/watch/service/problems.h"

#include <string_view>

#include "base/printable.h"

namespace fulmar::watch {
namespace {

std::string figure_or(const health::Trouble& trouble, std::string_view figure, const std::string& otherwise) {
    const auto found = trouble.figures.find(figure);
    return found == trouble.figures.end() ? otherwise : base::printable(found->second);
}

std::pair<RowList, std::string> row_with(const health::Trouble& trouble, std::int32_t viewer) {
    using health::Kind;
    const std::string subject = base::printable(trouble.subject);
    const std::string process = figure_or(trouble, "at", subject.empty() ? std::to_string(viewer) : subject);
    switch (trouble.kind) {
        case Kind::kZoneNotReady:
        case Kind::kZoneBehind: return {RowList::kZones, subject};
        case Kind::kCertificateExpired:
        case Kind::kCertificateExpiring: return {RowList::kCertificates, process};
        case Kind::kPeerCertificateExpiring:
            return {RowList::kPeerCertificates, figure_or(trouble, "name", "")};
        case Kind::kBackupGap:
        case Kind::kBackupSilent: return {RowList::kBackups, subject};
        case Kind::kOther: return {RowList::kCluster, ""};
        default: break;
    }
    const health::About about = health::row_of(trouble.kind).about;
    if (about == health::About::kProcess) {
        return {RowList::kMembers, process};
    }
    if (about == health::About::kCluster || subject.empty()) {
        return {RowList::kCluster, ""};
    }
    if (about == health::About::kMember) {
        return {RowList::kMembers, subject};
    }
    return {trouble.figures.contains("backup") ? RowList::kBackups : RowList::kSources, subject};
}

}  // namespace

Problems::Problems(const health::Verdict& verdict, std::int32_t viewer) {
    if (verdict.cause) {
        by_row_.emplace(row_with(verdict.cause->trouble, viewer), Problem{0, false});
    }
    for (std::size_t i = 0; i < verdict.others.size(); ++i) {
        by_row_.emplace(row_with(verdict.others[i], viewer), Problem{i + 1, false});
    }
    for (const health::Consequence& each : verdict.consequences) {
        by_row_.emplace(row_with(each.trouble, viewer), Problem{each.root, true});
    }
}

std::optional<Problem> Problems::of(RowList list, const std::string& name) const {
    const auto found = by_row_.find({list, name});
    return found == by_row_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<std::string> Problems::names_in(RowList list) const {
    std::vector<std::string> names;
    for (const auto& [row, problem] : by_row_) {
        if (row.first == list) {
            names.push_back(row.second);
        }
    }
    return names;
}

}  // namespace fulmar::watch
