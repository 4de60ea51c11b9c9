#include "cluster/backup_claims.h"

#include <algorithm>
#include <utility>

#include "base/printable.h"

namespace fulmar::cluster {

bool BackupClaims::is_valid_name(std::string_view name) {
    const auto is_control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; };
    return !name.empty() && name.size() <= kNameMax && std::ranges::none_of(name, is_control);
}

bool BackupClaims::put(BackupClaim claim) {
    const auto place = std::ranges::lower_bound(claims_, claim.name, {}, &BackupClaim::name);
    if (place != claims_.end() && place->name == claim.name) {
        *place = std::move(claim);
        return true;
    }
    if (claims_.size() == kBackupsMax) {
        return false;
    }
    claims_.insert(place, std::move(claim));
    return true;
}

void BackupClaims::retire(std::string_view name) {
    std::erase_if(claims_, [name](const BackupClaim& claim) { return claim.name == name; });
}

const BackupClaim* BackupClaims::find(std::string_view name) const {
    const auto found = std::ranges::find(claims_, name, &BackupClaim::name);
    return found == claims_.end() ? nullptr : &*found;
}

std::string explain_unknown_backup(std::string_view name, std::span<const BackupClaim> claims) {
    std::string known;
    for (const BackupClaim& claim : claims) {
        known += (known.empty() ? "" : ", ") + base::printable(claim.name);
    }
    return "the members know no backup '" + base::printable(name) + "': they know " +
           (known.empty() ? "none at all" : known);
}

}  // namespace fulmar::cluster
