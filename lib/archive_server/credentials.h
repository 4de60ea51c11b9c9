/// An Authenticator over a list of principals and their secrets, as text: one to a line, with blanks
/// between the words. A `#` begins a comment only at the start of a line or after a blank.
///
///     PRINCIPAL SECRET             accepts a client that shows PRINCIPAL:SECRET
///     PRINCIPAL SECRET RESPONSE    challenges it, and accepts it when it answers PRINCIPAL:RESPONSE
///
/// A principal may have several lines.
/// threads: the conductor's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "archive/auth.h"
#include "config/credential_lines.h"
#include "fulmar/result.h"

namespace fulmar::archive {

using config::CredentialLine;
using config::parse_credential_lines;

class Credentials final : public Authenticator {
  public:
    /// Hears of a list that lets nobody in, and of a wrong login once in 10 s.
    using OnWarning = std::function<void(const std::string&)>;

    explicit Credentials(std::vector<CredentialLine> lines, OnWarning on_warning = {});
    /// errors: kGeneric, naming the line.
    [[nodiscard]] static Result<std::unique_ptr<Credentials>> parse(
        std::string_view text, OnWarning on_warning = {});

    [[nodiscard]] Decision on_connect(
        std::int64_t session_id, std::span<const std::byte> credentials, Instant now) override;
    [[nodiscard]] Decision on_challenge_response(
        std::int64_t session_id, std::span<const std::byte> credentials, Instant now) override;
    void on_end(std::int64_t session_id) override { challenged_.erase(session_id); }
    [[nodiscard]] bool knows(std::span<const std::byte> principal) const override;

    /// Takes another list, and returns whether it lacks a line of the former one. A challenge stays open if
    /// its line does.
    bool replace(std::vector<CredentialLine> lines);

    [[nodiscard]] std::size_t size() const { return entries_.size(); }
    /// Sessions that have not answered yet.
    [[nodiscard]] std::size_t challenged_count() const { return challenged_.size(); }

  private:
    [[nodiscard]] bool has(const CredentialLine& line) const;
    [[nodiscard]] Decision reject(std::span<const std::byte> shown, Instant now);

    std::vector<CredentialLine> entries_;
    OnWarning on_warning_;
    Instant warn_at_;
    std::unordered_map<std::int64_t, CredentialLine> challenged_;  // by session
};

}  // namespace fulmar::archive
