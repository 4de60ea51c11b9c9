/// A client's login for an archive or a cluster. Their authenticator defines the content.
/// threads: the functions are called on the thread that connects.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <vector>

namespace fulmar {

/// Gives a client's credentials.
struct CredentialsSupplier {
    /// Returns the credentials to connect with. Without it they are empty.
    std::function<std::vector<std::byte>()> initial;
    /// Answers an authenticator's challenge. Without it, a challenge fails the connection.
    std::function<std::vector<std::byte>(std::span<const std::byte> challenge)> on_challenge;
};

}  // namespace fulmar
