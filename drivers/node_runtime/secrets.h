/// What a member reads from its key-file and its credentials-file.
/// threads: any; blocks on the files.
#pragma once

#include "cluster/member_key.h"
#include "drivers/archive_runtime/logins.h"
#include "drivers/node_runtime/node.h"

namespace fulmar::drivers {

struct NodeSecrets {
    cluster::MemberKeys keys{};
    Logins logins{};
};

/// errors: kGeneric, one line with the path.
[[nodiscard]] Result<NodeSecrets> read_node_secrets(const NodeOptions& options);

/// What Node::reload takes.
struct NodeReload {
    NodeOptions options;
    NodeSecrets secrets;
};
/// Reads the secrets again. It may take long, so the member's thread does not call it.
[[nodiscard]] Result<NodeReload> prepare_reload(NodeOptions options);

}  // namespace fulmar::drivers
