/// The visit that asks the leader where the log ends (lib/decisions/0078).
/// threads: plain values, with no shared state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "cluster/visit_schema.h"

namespace fulmar::cluster {

/// The leader answers this with an EndConfirmed, after a quorum has confirmed that it still leads.
struct ConfirmEnd : sbe::Message<VisitSchema, "ConfirmEnd", 20> {};

/// The answer to a ConfirmEnd. Everything that was committed before the request lies before `position`.
/// term: the leadership term of the log entry that ends at `position`.
struct EndConfirmed : sbe::Message<VisitSchema, "EndConfirmed", 21, sbe::Field<"position", 1, std::int64_t>,
                          sbe::Field<"term", 2, std::int64_t>> {};

[[nodiscard]] inline std::vector<std::byte> end_request() {
    return encode_visit<ConfirmEnd>([](auto&) {}, sbe::encoded_length<ConfirmEnd>);
}

}  // namespace fulmar::cluster
