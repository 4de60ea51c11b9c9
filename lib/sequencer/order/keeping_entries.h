/// Encodes the entries of keeping_schema.h, for the leader and for tools that write a log.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "sequencer/order/keeping_schema.h"

namespace fulmar::sequencer {

struct EntryStamp {
    std::int64_t term = 0;
    std::int64_t time_ns = 0;
};

/// The fields of Registered.
struct NewApplication {
    ApplicationId application = 0;
    std::string_view name;
    std::string_view replica{};
    std::uint32_t version = 0;
    ReplicaRole role = ReplicaRole::kWriter;
    bool from_start = false;
    Place first{};
    std::span<const std::byte> principal{};
};

[[nodiscard]] std::vector<std::byte> registered_entry(EntryStamp stamp, const NewApplication& registration);
[[nodiscard]] std::vector<std::byte> kept_entry(EntryStamp stamp, const KeptSnapshot& snapshot);
[[nodiscard]] std::vector<std::byte> dropped_entry(
    EntryStamp stamp, const KeptSnapshot& snapshot, DropCause cause);
[[nodiscard]] std::vector<std::byte> unusable_entry(
    EntryStamp stamp, ApplicationId application, std::uint32_t version, std::string_view reason);
[[nodiscard]] std::vector<std::byte> retired_entry(EntryStamp stamp, std::string_view name);
[[nodiscard]] std::vector<std::byte> limited_entry(
    EntryStamp stamp, std::string_view name, std::string_view application, std::int64_t rate);
[[nodiscard]] std::vector<std::byte> caution_entry(
    EntryStamp stamp, ApplicationId application, const Caution& caution);
[[nodiscard]] std::vector<std::byte> released_entry(EntryStamp stamp, const Place& place);
[[nodiscard]] std::vector<std::byte> rule_entry(EntryStamp stamp, ApplicationId application,
    std::string_view name, const RuleChange& change, std::string_view reason = "");

}  // namespace fulmar::sequencer
