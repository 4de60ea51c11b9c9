/// What the sealed profiles count beside the counts of their plain ones.
/// threads: one.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace fulmar::sim {

#define FULMAR_SIM_SEALED_COUNTS(COUNT) \
    COUNT(packet_changed)               \
    COUNT(packet_cut)                   \
    COUNT(packet_replayed)              \
    COUNT(packet_reflected)             \
    COUNT(sent_to_other_port)           \
    COUNT(sent_to_other_host)           \
    COUNT(source_forged)                \
    COUNT(link_packet_forged)           \
    COUNT(handshake_spoilt)             \
    COUNT(short_key_lifetime)           \
    COUNT(low_key_limit)                \
    COUNT(sealed_restart)               \
    COUNT(certificates_renewed)         \
    COUNT(authority_replaced)           \
    COUNT(machine_denied)               \
    COUNT(intruder_denied)              \
    COUNT(intrusion)                    \
    COUNT(keys_used)                    \
    COUNT(packet_opened)                \
    COUNT(refused_plain)                \
    COUNT(refused_foreign)              \
    COUNT(refused_expired)              \
    COUNT(refused_no_role)              \
    COUNT(refused_denied)               \
    COUNT(refused_not_owner)            \
    COUNT(refused_by_peer)              \
    COUNT(refused_handshake)            \
    COUNT(refused_abandoned)            \
    COUNT(refused_key_limit)            \
    COUNT(refused_malformed)            \
    COUNT(refused_bad_tag)              \
    COUNT(refused_repeated)             \
    COUNT(refused_unknown_key)          \
    COUNT(refused_wrong_address)

enum class SealedCount : std::size_t {
#define FULMAR_SIM_NAME(name) name,
    FULMAR_SIM_SEALED_COUNTS(FULMAR_SIM_NAME)
#undef FULMAR_SIM_NAME
        kCount
};

inline constexpr auto kSealedCounts = static_cast<std::size_t>(SealedCount::kCount);

inline constexpr std::array<std::string_view, kSealedCounts> kSealedCountNames{
#define FULMAR_SIM_NAME(name) #name,
    FULMAR_SIM_SEALED_COUNTS(FULMAR_SIM_NAME)
#undef FULMAR_SIM_NAME
};

struct SealedCounts {
    std::array<std::uint64_t, kSealedCounts> values{};

    std::uint64_t& operator[](SealedCount count) { return values[static_cast<std::size_t>(count)]; }
};

}  // namespace fulmar::sim
