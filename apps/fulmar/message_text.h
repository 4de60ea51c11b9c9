/// Messages of a stream on the terminal.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "apps/fulmar/line_output.h"
#include "fulmar/header.h"

namespace fulmar::cli {

/// Text as it is, anything else as \xNN.
[[nodiscard]] std::string printable(std::span<const std::byte> bytes);

/// Prints one line. It has the text with control characters as \xNN, or an object that also has the session,
/// stream, position and length.
void print_message(LineOutput& output, bool json, std::span<const std::byte> message, const Header& header,
    std::string_view cursor = {});

}  // namespace fulmar::cli
