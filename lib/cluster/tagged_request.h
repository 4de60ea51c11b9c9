/// Carries a call tag (config/call_tag.h) in a request that has no field for it. The tag lengthens the
/// request's fixed block, and the decoders of older members skip it.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

/// request: an encoded M. It stays as it is if the tag is 0.
template <class M>
[[nodiscard]] std::vector<std::byte> with_call_tag(std::span<const std::byte> request, std::int64_t tag) {
    constexpr std::size_t kAt = sbe::header_length<M> + sbe::block_length<M>;
    std::vector<std::byte> tagged(request.begin(), request.end());
    if (tag != 0) {
        tagged.insert(tagged.begin() + static_cast<std::ptrdiff_t>(kAt), sizeof tag, std::byte{});
        base::store_le(tagged.data(), 0, static_cast<std::uint16_t>(sbe::block_length<M> + sizeof tag));
        base::store_le(tagged.data(), kAt, tag);
    }
    return tagged;
}

/// request: has been decoded as an M. Returns 0 if it has no tag.
template <class M>
[[nodiscard]] std::int64_t call_tag_in(std::span<const std::byte> request) {
    const std::size_t block = base::load_le<std::uint16_t>(request.data(), 0);
    return block < sbe::block_length<M> + sizeof(std::int64_t)
               ? 0
               : base::load_le<std::int64_t>(request.data(), sbe::header_length<M> + sbe::block_length<M>);
}

}  // namespace fulmar::cluster
