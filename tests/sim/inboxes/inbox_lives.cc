#include "tests/sim/inboxes/inbox_lives.h"

#include <memory>

#include "cluster_client/ingress.h"
#include "config/channel_uri.h"
#include "connecting/links.h"

namespace fulmar::sim::inboxes {
namespace {

std::unique_ptr<cluster_client::Ingress> ingress_to(Client& client, const std::string& members) {
    ClusterClientOptions options;
    options.ingress_endpoints = members;
    options.term_length = 64 * 1024;
    return cluster_client::Ingress::create(client, options).value();
}

}  // namespace

int DeskLife::poll(Instant now) {
    int work = 0;
    if (!is_open_) {
        begin(now);
    } else if (!desk_.conduct.reads) {
        send_orders(now);
        work = core_.flush();
    } else if (now >= poll_at_) {
        poll_at_ = now + desk_.conduct.poll_interval;
        send_orders(now);
        work = witness_.poll(now, [this](const Sequenced& message) { on_message(message); });
    }
    if (is_open_ && !is_replaced_) {
        desk_.options.bookmark = core_.bookmark();
    }
    desk_.last_end = core_.error() ? core_.writer().end_reason() : desk_.last_end;
    return work;
}

void DeskLife::begin(Instant now) {
    GatewayOptions& options = desk_.options;
    is_open_ = witness_.begin(now);
    if (is_open_) {
        desk_.id = core_.writer().opening()->id;
        desk_.resumed += options.bookmark || options.from != 0 ? 1 : 0;
        options.from = 0;
    } else if (core_.writer().end_reason() == EndReason::kOtherHistory) {
        options.bookmark.reset();
    }
}

void DeskLife::send_orders(Instant now) {
    const Desk::Conduct& conduct = desk_.conduct;
    for (; !is_replaced_ && now >= send_at_ && sent_ < ended_ + conduct.open_max; ++sent_) {
        const std::uint32_t length = conduct.wants_long ? 32'000
                                     : draws_.chance(0.005)
                                         ? UINT32_MAX
                                         : static_cast<std::uint32_t>(draws_.between(8, 300));
        const Order order{.mark = desk_.mark,
            .answer_length = length,
            .informs = desk_.informs != nullptr && draws_.chance(0.5) ? desk_.informs->id : kEverybody,
            .publishes = static_cast<Order::Publishes>(draws_.below(3))};
        if (!core_.send(bytes_of(order))) {
            return;
        }
        send_at_ = now + conduct.pause;
    }
}

void DeskLife::on_message(const Sequenced& message) {
    const sequencer::SourceWriter::Opening& opening = *core_.writer().opening();
    const bool is_answer =
        message.to == opening.id && message.cause > opening.index && is_marked(message.bytes);
    ended_ += is_answer || (message.is_refused && message.index > opening.index) ? 1 : 0;
    desk_.answered += is_answer ? 1 : 0;
}

std::string DeskLife::missing(std::uint64_t index) const {
    if (!is_open_) {
        return "waits for " + core_.step();
    }
    if (ended_ != sent_) {
        return "has " + std::to_string(ended_) + " answers or refusals for its " + std::to_string(sent_) +
               " orders";
    }
    if (core_.bookmark().index < index) {
        return "has its bookmark at index " + std::to_string(core_.bookmark().index) + " of " +
               std::to_string(index);
    }
    return "";
}

PryingLife::PryingLife(Client& client, const GatewayOptions& anothers, std::uint64_t seed, Verdict& verdict)
    : verdict_(verdict),
      replay_(client,
          connecting::to_members(client, config::ChannelUri::parse(anothers.sequencer.channel).value()),
          ingress_to(client, anothers.sequencer.members), seed),
      feed_(client,
          {.members = anothers.sequencer.members, .channel = anothers.sequencer.channel, .is_checked = true},
          ~seed),
      gateway_(client, anothers) {
    replay_.request(0, client.now());
}

int PryingLife::poll(Instant now) {
    (void)replay_.poll(now);
    if (replay_.has_started()) {
        verdict_.fail("a member replays the log to the tenant");
    }
    const auto take = [this](std::span<const std::byte>, std::int64_t position) {
        verdict_.fail("the tenant reads the log up to position " + std::to_string(position));
        return true;
    };
    (void)feed_.poll(now, take, 1);
    (void)gateway_.begin(now);
    if (gateway_.writer().opening()) {
        verdict_.fail("the tenant has opened '" + gateway_.writer().name() + "', which is another's name");
    }
    return 0;
}

std::string PryingLife::missing() const {
    if (!gateway_.error()) {
        return "is not refused another's name, and waits for " + gateway_.step();
    }
    return replay_.waiting_since() ? "" : "has reached no member with its request for a replay";
}

}  // namespace fulmar::sim::inboxes
