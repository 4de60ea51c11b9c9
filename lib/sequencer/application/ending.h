/// An error that ends a gateway or a follower, together with the reason that programs act on.
/// threads: plain values, with no shared state.
#pragma once

#include <string>
#include <utility>

#include "fulmar/end_reason.h"
#include "fulmar/result.h"

namespace fulmar::sequencer {

struct Ending : Error {
    EndReason reason = EndReason::kOther;

    /// Not explicit, so that FULMAR_TRY passes on a plain error.
    Ending(Error error) : Error(std::move(error)) {}
    Ending(EndReason why, Error error) : Error(std::move(error)), reason(why) {}
    Ending(EndReason why, std::string text) : Error{ErrorCode::kGeneric, std::move(text)}, reason(why) {}
};

}  // namespace fulmar::sequencer
