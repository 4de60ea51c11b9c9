/// Encodes a message that is given as JSON, by its SBE schema. It is the reverse of sbe_json.h.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "fulmar/sbe/resolved_schema.h"

namespace fulmar::cli {

/// `json` is `{"message":NAME,"fields":{...}}`. Optional fields, constants, groups and data may be left out.
/// `"header":{...}` sets the header's members beside the four standard ones, which are otherwise zero.
/// errors: kGeneric, one line with the field and what it needs.
[[nodiscard]] Result<std::vector<std::byte>> encode_json(
    const sbe::ResolvedSchema& schema, std::string_view json);

}  // namespace fulmar::cli
