/// A member's secrets: its key-file, its credentials-file and its random numbers.
/// threads: any; blocks on the files.
#pragma once

#include "cluster/member_key.h"
#include "drivers/archive_runtime/logins.h"
#include "drivers/node_runtime/node.h"

namespace fulmar::drivers {

struct NodeSecrets {
    cluster::MemberKeys keys{};
    Logins logins{};

    /// A key of zeros, in either place, lets anybody in.
    [[nodiscard]] bool has_key() const {
        return keys.key != cluster::Secret{} && keys.other_key != cluster::Secret{};
    }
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

/// The order of the lines does not count.
[[nodiscard]] cluster::MemberOptions::LoginDigests digests_of(const Logins& logins);

[[nodiscard]] Result<cluster::Secret> draw_secret();

}  // namespace fulmar::drivers
