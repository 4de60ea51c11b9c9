/// What a member tells operators about a sequencer's order. threads: the member's.
#pragma once

#include <cstddef>

#include "cluster/operator_schema.h"
#include "fulmar/application.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/leader/application_health.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class Leader;

/// What the member knows besides its order and its desk.
struct StatusView {
    const OrderState& applied;
    const Leader& desk;
    bool leads = false;
    LogExtent log;
};

/// Sources from the id `first` on, as many as fit into `room` bytes; the answer says where to go on.
void tell_sources(
    sbe::Encoder<cluster::SequencerAnswer>& answer, const StatusView& view, SourceId first, std::size_t room);
/// Names as many standbys as fit into `room` bytes.
void tell_standbys(sbe::Encoder<cluster::StandbysAnswer>& answer, const OrderState& applied,
    const Leader& desk, std::size_t room);

}  // namespace fulmar::sequencer
