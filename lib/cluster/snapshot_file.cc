#include "cluster/snapshot_file.h"

#include <array>
#include <vector>

#include "archive/checksum.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/parse.h"
#include "cluster/membership_message.h"

namespace fulmar::cluster {
namespace {

constexpr std::uint64_t kSnapshotMagic = 0x74617473'5f6d6c66;  // "flm_stat"
constexpr std::uint32_t kSnapshotVersion = 1;

constexpr std::size_t kSnapshotVersionAt = 8;
constexpr std::size_t kMembersAt = 12;
constexpr std::size_t kPositionAt = 16;
constexpr std::size_t kSnapshotTermAt = 24;

constexpr std::string_view kPrefix = "state-";
constexpr std::string_view kSuffix = ".snapshot";
constexpr std::string_view kSetAsideSuffix = ".unreadable";

/// The number at the front of `text`, which is moved behind it.
std::optional<std::int64_t> take_number(std::string_view& text) {
    const auto number = base::take_number<std::int64_t>(text);
    return number >= 0 ? number : std::nullopt;
}

/// Of `state-<position><suffix>...`; `name` is left with what follows the suffix.
std::optional<std::int64_t> take_position(std::string_view& name, std::string_view suffix) {
    if (!name.starts_with(kPrefix)) {
        return std::nullopt;
    }
    name.remove_prefix(kPrefix.size());
    const auto position = take_number(name);
    if (!position || !name.starts_with(suffix)) {
        return std::nullopt;
    }
    name.remove_prefix(suffix.size());
    return position;
}

Unexpected<Error> no_head(const std::string& why) {
    return fail(ErrorCode::kGeneric, why);
}

}  // namespace

std::string snapshot_name(std::int64_t position) {
    return std::string(kPrefix) + std::to_string(position) + std::string(kSuffix);
}

std::optional<std::int64_t> snapshot_position(std::string_view name) {
    const auto position = take_position(name, kSuffix);
    return name.empty() ? position : std::nullopt;
}

std::string set_aside_name(std::int64_t position, std::size_t number) {
    return std::string(kPrefix) + std::to_string(position) + std::string(kSetAsideSuffix) +
           (number > 1 ? "-" + std::to_string(number) : std::string());
}

std::optional<std::int64_t> set_aside_position(std::string_view name) {
    const auto position = take_position(name, kSetAsideSuffix);
    if (position && name.starts_with('-')) {
        name.remove_prefix(1);
        (void)take_number(name);
    }
    return name.empty() ? position : std::nullopt;
}

Result<std::size_t> decode_head(std::span<const std::byte> bytes, SnapshotHead& head) {
    if (bytes.size() < kSnapshotHeadLength ||
        base::load_le<std::uint64_t>(bytes.data(), 0) != kSnapshotMagic) {
        return no_head("it does not begin like a snapshot");
    }
    const auto version = base::load_le<std::uint32_t>(bytes.data(), kSnapshotVersionAt);
    if (version != kSnapshotVersion) {
        return no_head("it is of version " + std::to_string(version) + ", and this program reads version " +
                       std::to_string(kSnapshotVersion));
    }
    const std::size_t members = base::load_le<std::uint32_t>(bytes.data(), kMembersAt);
    head.position = base::load_le<std::int64_t>(bytes.data(), kPositionAt);
    head.term = base::load_le<std::int64_t>(bytes.data(), kSnapshotTermAt);
    if (members == 0 || members > kSnapshotMembersMax || head.position <= 0 || head.term <= 0) {
        return no_head("its header is invalid");
    }
    return members;
}

SnapshotEncoder::SnapshotEncoder(SnapshotOutput& output, const SnapshotHead& head) : output_(output) {
    std::vector<std::byte> members(kSnapshotMembersMax);
    members.resize(encode_membership(head.term, head.membership, members));
    FULMAR_ASSERT(!members.empty(), "a membership has room in a snapshot");
    std::array<std::byte, kSnapshotHeadLength> bytes{};
    base::store_le(bytes.data(), 0, kSnapshotMagic);
    base::store_le(bytes.data(), kSnapshotVersionAt, kSnapshotVersion);
    base::store_le(bytes.data(), kMembersAt, static_cast<std::uint32_t>(members.size()));
    base::store_le(bytes.data(), kPositionAt, head.position);
    base::store_le(bytes.data(), kSnapshotTermAt, head.term);
    put(bytes);
    put(members);
}

void SnapshotEncoder::put(std::span<const std::byte> bytes) {
    checksum_ = archive::crc32c(bytes, checksum_);
    output_.write(bytes);
}

void SnapshotEncoder::put_length(std::size_t length) {
    std::array<std::byte, sizeof(std::uint32_t)> bytes;
    base::store_le(bytes.data(), 0, static_cast<std::uint32_t>(length));
    put(bytes);
}

void SnapshotEncoder::write(std::span<const std::byte> record) {
    put_length(record.size());
    put(record);
}

void SnapshotEncoder::end() {
    put_length(0);
    std::array<std::byte, sizeof checksum_> bytes;
    base::store_le(bytes.data(), 0, checksum_);
    output_.write(bytes);
    output_.end();
}

}  // namespace fulmar::cluster
