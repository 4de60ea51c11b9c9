#include "backup/manifest.h"

#include <algorithm>

#include "base/hex.h"
#include "base/parse.h"

namespace fulmar::backup {
namespace {

constexpr std::string_view kManifestPrefix = "manifest-";
constexpr std::string_view kManifestSuffix = ".json";
constexpr std::size_t kManifestDigits = 12;
constexpr std::size_t kPositionDigits = 19;
constexpr std::size_t kHashBytesInName = 8;

/// Leading zeros make the order of names that of their numbers.
std::string padded(std::uint64_t number, std::size_t digits) {
    const std::string text = std::to_string(number);
    return std::string(digits - std::min(digits, text.size()), '0') + text;
}

std::string hash_part(const FileEntry& file) {
    return "-" + base::to_hex(std::span(file.hash).first(kHashBytesInName));
}

}  // namespace

const FileEntry* Manifest::file() const {
    return std::visit(
        [](const auto& each) -> const FileEntry* {
            if constexpr (requires { each.file; }) {
                return &each.file;
            } else {
                return nullptr;
            }
        },
        content);
}

FileEntry* Manifest::file() {
    return const_cast<FileEntry*>(static_cast<const Manifest*>(this)->file());
}

std::string manifest_name(std::uint64_t number) {
    return std::string(kManifestPrefix) + padded(number, kManifestDigits) + std::string(kManifestSuffix);
}

std::optional<std::uint64_t> manifest_number(std::string_view name) {
    std::string_view digits = name.substr(std::min(kManifestPrefix.size(), name.size()));
    const std::uint64_t number = base::take_number<std::uint64_t>(digits).value_or(0);
    return number != 0 && name == manifest_name(number) ? std::optional(number) : std::nullopt;
}

std::string file_name_for(const Manifest::Content& content) {
    const auto position_part = [](const Place& place) {
        return padded(static_cast<std::uint64_t>(place.position), kPositionDigits);
    };
    if (const auto* piece = std::get_if<Piece>(&content)) {
        return "log-" + position_part(piece->begin) + hash_part(piece->file) + ".piece";
    }
    if (const auto* snapshot = std::get_if<MemberSnapshot>(&content)) {
        return "state-" + position_part(snapshot->place) + hash_part(snapshot->file) + ".snapshot";
    }
    if (const auto* snapshot = std::get_if<ApplicationSnapshot>(&content)) {
        const SnapshotKey key = SnapshotKey::of(snapshot->kept);
        return "application-" + std::to_string(key.application) + "-v" + std::to_string(key.version) + "-" +
               std::to_string(key.index) + hash_part(snapshot->file) + ".snapshot";
    }
    return {};
}

bool is_data_name(std::string_view name) {
    return (name.starts_with("log-") && name.ends_with(".piece")) ||
           ((name.starts_with("state-") || name.starts_with("application-")) && name.ends_with(".snapshot"));
}

}  // namespace fulmar::backup
