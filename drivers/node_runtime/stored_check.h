/// Compares a member's settings with its stored log, as its start would. The member may be running.
/// threads: any; blocks on a file.
#pragma once

#include <vector>

#include "archive/catalog.h"
#include "cluster_member/member_opening.h"
#include "drivers/files/whole_file.h"
#include "drivers/node_runtime/node.h"

namespace fulmar::drivers {

/// A log that is missing or cannot be read passes, because no setting is to blame for that.
[[nodiscard]] inline Status check_stored_log(const NodeOptions& options) {
    const auto text =
        read_whole_file(options.dir + "/" + archive::kCatalogFileName, {.limit = archive::kCatalogLengthMax});
    const auto bytes = text ? std::as_bytes(std::span(*text)) : std::span<const std::byte>();
    const auto catalog = archive::Catalog::open({bytes.begin(), bytes.end()});
    return catalog && catalog->size() > 0
               ? cluster::check_log_shape(catalog->at(0), cluster::log_options_of(options.member))
               : Done{};
}

}  // namespace fulmar::drivers
