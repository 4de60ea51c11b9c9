/// Identifies an application's snapshot among those in a directory.
/// threads: plain values, with no shared state.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sequencer/order/kept_snapshot.h"

namespace fulmar::sequencer {

struct SnapshotKey {
    ApplicationId application = 0;
    std::uint32_t version = 0;
    std::uint64_t index = 0;

    [[nodiscard]] static SnapshotKey of(const KeptSnapshot& snapshot) {
        return {snapshot.application, snapshot.version, snapshot.place.index};
    }
    /// Reads the fields that put_snapshot_key() or put_snapshot() has set.
    template <class View>
    [[nodiscard]] static SnapshotKey in(const View& message) {
        return {message.template get<"application">(), message.template get<"version">(),
            message.template get<"atIndex">()};
    }
    /// The reverse of file_name(). Returns nothing for any other name.
    [[nodiscard]] static std::optional<SnapshotKey> parse(std::string_view file_name);

    [[nodiscard]] std::string file_name() const {
        return KeptSnapshot{.application = application, .version = version, .place = {.index = index}}
            .file_name();
    }
    auto operator<=>(const SnapshotKey&) const = default;
};

/// Returns the temporary name of a file that is being written. A member removes such files when it starts.
[[nodiscard]] std::string unfinished_file_name(std::string_view how);
[[nodiscard]] bool is_unfinished_file(std::string_view name);

}  // namespace fulmar::sequencer
