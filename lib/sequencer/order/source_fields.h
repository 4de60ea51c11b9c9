/// Encodes and decodes a source's state (SourceState). Several message formats hold that state, and these
/// functions handle the fields that they have in common.
/// threads: pure functions.
#pragma once

#include <span>

#include "fulmar/sbe/encoder.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

/// Writes the common fields. The last ones are the variable-length `name` and `fenced`, so write a record's
/// groups before calling this. `Flag` is the type of `isGone`.
template <class Flag, class Encoder>
void put_source_fields(Encoder& to, const SourceState& source) {
    to.template set<"source">(source.id)
        .template set<"kind">(source.kind)
        .template set<"epoch">(source.epoch)
        .template set<"sequence">(source.sequence)
        .template set<"index">(source.index)
        .template set<"previous">(source.previous)
        .template set<"previousIndex">(source.previous_index)
        .template set<"isGone">(static_cast<Flag>(source.is_gone))
        .template data<"name">(source.name)
        .template data<"fenced">(std::as_bytes(std::span(source.fenced)));
}

/// Reads the common fields except `fenced`, which OrderState::restore_fenced() takes.
template <class Decoder>
[[nodiscard]] SourceState source_of(const Decoder& from) {
    SourceState source;
    source.id = from.template get<"source">();
    source.kind = from.template get<"kind">();
    source.name = from.template data<"name">();
    source.epoch = from.template get<"epoch">();
    source.sequence = from.template get<"sequence">();
    source.index = from.template get<"index">();
    source.previous = from.template get<"previous">();
    source.previous_index = from.template get<"previousIndex">();
    source.is_gone = static_cast<int>(from.template get<"isGone">()) != 0;
    return source;
}

}  // namespace fulmar::sequencer
