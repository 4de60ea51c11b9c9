#include "sequencer/snapshots/snapshot_key.h"

#include <charconv>

#include "archive/file_replacement.h"

namespace fulmar::sequencer {
namespace {

constexpr std::string_view kFilePrefix = "application-";

/// Takes `before` and a number from the front of `text`.
template <class Number>
bool take_number(std::string_view& text, std::string_view before, Number& number) {
    if (!text.starts_with(before)) {
        return false;
    }
    const auto [end, error] = std::from_chars(text.data() + before.size(), text.data() + text.size(), number);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    return error == std::errc();
}

}  // namespace

std::optional<SnapshotKey> SnapshotKey::parse(std::string_view file_name) {
    SnapshotKey key;
    std::string_view rest = file_name;
    const bool has_numbers = take_number(rest, kFilePrefix, key.application) &&
                             take_number(rest, "-v", key.version) && take_number(rest, "-", key.index);
    return has_numbers && key.file_name() == file_name ? std::optional(key) : std::nullopt;
}

std::string unfinished_file_name(std::string_view how) {
    return std::string(kFilePrefix) + std::string(how) + std::string(archive::kUnfinishedSuffix);
}

bool is_unfinished_file(std::string_view name) {
    return name.starts_with(kFilePrefix) && name.ends_with(archive::kUnfinishedSuffix);
}

}  // namespace fulmar::sequencer
