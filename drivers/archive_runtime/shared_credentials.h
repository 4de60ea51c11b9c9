/// An archive's logins, which its owner replaces while the conductor's thread uses them.
/// threads: any.
#pragma once

#include <mutex>
#include <utility>

#include "archive_server/credentials.h"
#include "drivers/archive_runtime/logins.h"

namespace fulmar::drivers {

class SharedCredentials final : public archive::Authenticator {
  public:
    SharedCredentials(Logins logins, archive::Credentials::OnWarning on_warning)
        : credentials_(std::move(logins), std::move(on_warning)) {}

    void replace(Logins logins) {
        const std::scoped_lock lock(mutex_);
        credentials_.replace(std::move(logins));
    }

    [[nodiscard]] Decision on_connect(
        std::int64_t session_id, std::span<const std::byte> shown, Instant now) override {
        const std::scoped_lock lock(mutex_);
        return credentials_.on_connect(session_id, shown, now);
    }
    [[nodiscard]] Decision on_challenge_response(
        std::int64_t session_id, std::span<const std::byte> shown, Instant now) override {
        const std::scoped_lock lock(mutex_);
        return credentials_.on_challenge_response(session_id, shown, now);
    }
    void on_end(std::int64_t session_id) override {
        const std::scoped_lock lock(mutex_);
        credentials_.on_end(session_id);
    }
    [[nodiscard]] bool knows(std::span<const std::byte> principal) const override {
        const std::scoped_lock lock(mutex_);
        return credentials_.knows(principal);
    }

  private:
    mutable std::mutex mutex_;
    archive::Credentials credentials_;
};

}  // namespace fulmar::drivers
