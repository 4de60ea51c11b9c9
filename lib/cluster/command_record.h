/// The log's record of an operator's command, and the names of its authors (lib/decisions/0090).
/// threads: values and pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace fulmar::cluster {

enum class CommandStage : std::uint8_t {
    kBegun = 0,  ///< It precedes all that the command appends.
    kDone = 1,
    kFailed = 2,
};
[[nodiscard]] std::string_view to_string(CommandStage stage);

struct CommandRecord {
    std::string author{};
    std::string command{};  ///< as it is typed after `fulmar`
    std::string subject{};
    CommandStage stage = CommandStage::kBegun;
    std::int64_t term = -1;  ///< It is -1 until the command has begun.
    std::int64_t time_ns = 0;

    [[nodiscard]] bool has_begun() const { return term >= 0; }
};

[[nodiscard]] std::vector<std::byte> encode_record(const CommandRecord& record);
/// Returns the record that an entry of the log holds, if any.
[[nodiscard]] std::optional<CommandRecord> record_in(std::span<const std::byte> entry);

/// Makes one word of a user's text. All but letters, digits and `._-` becomes %XX.
[[nodiscard]] std::string record_word(std::string_view text);

/// A tool appends this to a command that it gives through a member's directory.
[[nodiscard]] std::vector<std::byte> encode_claimed_author(std::string_view user, std::string_view host);
/// A member appends this to a command that an admin has given over the network.
[[nodiscard]] std::vector<std::byte> encode_login_author(std::span<const std::byte> principal);
/// Returns `user:NAME@HOST` or `login:NAME`, or `member:ID` if `claim` is neither of the two.
[[nodiscard]] std::string claimed_author(std::span<const std::byte> claim, std::int32_t member);
/// Returns `login:NAME`, or `anonymous` where clients do not log in.
[[nodiscard]] std::string login_author(std::span<const std::byte> principal);

}  // namespace fulmar::cluster
