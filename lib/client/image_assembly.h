/// Puts fragments together for each image, where a FragmentAssembler does it for each session id.
/// threads: the assembler's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "fulmar/image.h"

namespace fulmar::client {

/// Senders choose their session ids, so two images may have the same one. An assembler gets this number in
/// its place, or one peer could put a fragment into another one's message.
[[nodiscard]] inline std::int32_t assembly_id(const Image& image) {
    return static_cast<std::int32_t>(image.correlation_id());
}

template <class Assembler>
auto assemble(
    Assembler& assembler, const Image& image, std::span<const std::byte> fragment, const Header& header) {
    Header::Stream stream = header.stream();
    stream.session_id = assembly_id(image);
    return assembler(fragment, Header(header.frame(), header.frame_length(), header.position(), stream));
}

}  // namespace fulmar::client
