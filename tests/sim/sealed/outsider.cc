#include "tests/sim/sealed/outsider.h"

#include <array>

namespace fulmar::sim {

Outsider::Outsider(Sealing& sealing, SimNet& net, int host, const WorldTime& time)
    : time_(time), wire_(net, host), process_(sealing, wire_) {
    port::BindRequest request;
    request.is_for_sender = true;
    request.link.dials = true;
    binding_ = process_.open(request).value();
    process_.queue(secure::Side::kSender).add(*binding_);
    net.bring_up(host, wire_);
}

Outsider::~Outsider() {
    process_.queue(secure::Side::kSender).remove(*binding_);
    wire_.net().bring_down(wire_.host());
}

void Outsider::intrude(const port::Endpoint& receiver, const wire::StatusMessage& status) {
    std::array<std::byte, 2 * wire::kDataHeaderLength> frame;
    frame.fill(std::byte{'x'});
    wire::write_data_header(frame.data(), {.frame_length = frame.size(),
                                              .flags = wire::flag::kUnfragmented,
                                              .term_offset = status.consumption_term_offset,
                                              .session_id = status.session_id,
                                              .stream_id = status.stream_id,
                                              .term_id = status.consumption_term_id});
    const port::TxPacket packet{frame.data(), frame.size(), binding_.get(), receiver};
    (void)process_.queue(secure::Side::kSender).send(time_.now, {&packet, 1});
}

int Outsider::poll() {
    int work = process_.poll_keeper(time_.now);
    for (const secure::Side side : secure::kSides) {
        std::array<port::RxPacket, port::kBurstMax> packets;
        const std::size_t count = process_.queue(side).receive(time_.now, packets);
        process_.queue(side).release(std::span(packets).first(count));
        work += static_cast<int>(count);
    }
    return work;
}

}  // namespace fulmar::sim
