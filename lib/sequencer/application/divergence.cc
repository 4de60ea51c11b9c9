#include "sequencer/application/divergence.h"

#include <algorithm>
#include <array>
#include <cstdio>

#include "base/digest.h"

namespace fulmar::sequencer {
namespace {

constexpr std::size_t kDumpLine = 16;

std::string hex(std::uint64_t value) {
    std::array<char, 17> digits;
    std::snprintf(digits.data(), digits.size(), "%016llx", static_cast<unsigned long long>(value));
    return digits.data();
}

/// Describes the most important difference: the cause, else the recipient, else the bytes.
std::string difference(const Output& own, const Output& logged) {
    if (own.cause != logged.cause) {
        return "its copy answers index " + std::to_string(own.cause) + ", the logged copy answers index " +
               std::to_string(logged.cause);
    }
    if (own.to != logged.to) {
        return "its copy goes to source " + std::to_string(own.to) + ", the logged copy to source " +
               std::to_string(logged.to);
    }
    const auto [first, second] =
        std::mismatch(own.bytes.begin(), own.bytes.end(), logged.bytes.begin(), logged.bytes.end());
    return "they have " + std::to_string(own.bytes.size()) + " and " + std::to_string(logged.bytes.size()) +
           " bytes, and differ from byte " + std::to_string(first - own.bytes.begin()) + " on";
}

}  // namespace

std::uint64_t digest_of(const Output& output) {
    return base::digest(output.bytes, base::digest(output.cause, output.to));
}

std::string Divergence::summary() const {
    if (sequence == 0) {
        return "this replica of '" + group + "' has a different state from its group after index " +
               std::to_string(index) + ": " + hex(own_digest) + " instead of " + hex(logged_digest) +
               (is_running ? " by running_hash, which load_snapshot must rebuild too" : "");
    }
    const std::string message =
        "message " + std::to_string(sequence) + " of '" + group + "' at index " + std::to_string(index);
    if (!own) {
        return "this replica has not computed " + message;
    }
    if (!logged) {
        return "the order has a refusal in place of " + message;
    }
    return "this replica has computed another " + message + ": " + difference(*own, *logged);
}

std::string describe(const Output& output) {
    return (output.to == kEverybody ? "to everybody" : "to source " + std::to_string(output.to)) +
           ", caused by index " + std::to_string(output.cause) + ", " + std::to_string(output.bytes.size()) +
           " bytes\n" + dump(output.bytes);
}

std::string Divergence::text() const {
    if (sequence == 0) {
        return summary() + "\n";
    }
    return summary() + "\n\nin the order: " + (logged ? describe(*logged) : "a refusal\n") +
           "\nin this replica: " + (own ? describe(*own) : "nothing\n");
}

std::string dump(std::span<const std::byte> bytes) {
    std::string text;
    for (std::size_t at = 0; at < bytes.size(); at += kDumpLine) {
        const auto line = bytes.subspan(at, std::min(kDumpLine, bytes.size() - at));
        std::array<char, 24> part;
        std::snprintf(part.data(), part.size(), "%8zu ", at);
        text += part.data();
        for (const std::byte byte : line) {
            std::snprintf(part.data(), part.size(), " %02x", std::to_integer<unsigned>(byte));
            text += part.data();
        }
        text.append(3 * (kDumpLine - line.size()) + 2, ' ');
        for (const std::byte byte : line) {
            const char character = std::to_integer<char>(byte);
            text += character >= ' ' && character <= '~' ? character : '.';
        }
        text += '\n';
    }
    return text;
}

}  // namespace fulmar::sequencer
