/// What a member does for its operators, whichever way they ask.
/// threads: the member's.
#pragma once

#include <cstddef>
#include <cstdint>

#include "cluster/operator_schema.h"
#include "fulmar/result.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster {

class OperatorHandler {
  public:
    virtual void on_status(sbe::Encoder<StatusAnswer>& answer) = 0;
    /// first: of the sources that are to be told of.  room: for them.  units: bytes
    /// errors: this cluster is no sequencer.
    [[nodiscard]] virtual Status on_sequencer(
        sbe::Encoder<SequencerAnswer>& answer, std::int32_t first, std::size_t room) = 0;
    /// errors: one line saying why not; kResourceTemporarilyUnavailable if it may succeed in a moment.
    [[nodiscard]] virtual Status on_verb(OperatorVerb verb, std::int32_t member) = 0;

  protected:
    ~OperatorHandler() = default;
};

}  // namespace fulmar::cluster
