#include "agent/raw_streams.h"

#include <algorithm>
#include <utility>

#include "agent/endpoint_table.h"
#include "base/plant.h"
#include "layout/counter_keys.h"
#include "layout/loss_report.h"

namespace fulmar::agent {
namespace {

/// It fills a jumbo frame. A socket would take 65,507 bytes, and each stream's MTU would say so.
constexpr std::int32_t kSocketDatagramUsual = 8972;

/// A subscription's `mtu` only raises the limit, because a longer datagram can be stored as fragments.
std::int32_t datagram_max_of(const PendingAdd& add, const ReceiveTransport& transport) {
    const std::int32_t most = std::min({transport.endpoint.mtu_max, wire::kMtuMax - wire::kDataHeaderLength,
        term::message_length_max(*add.params.term_length)});
    const std::int32_t usual = transport.binding->is_socket ? kSocketDatagramUsual : most;
    const std::int32_t asked = add.params.mtu ? *add.params.mtu - wire::kDataHeaderLength : usual;
    return std::min(most, add.is_raw_publication() ? asked : std::max(asked, usual));
}

std::int32_t mtu_for(std::int32_t datagram_max) {
    return wire::align_frame(datagram_max + wire::kDataHeaderLength);
}

}  // namespace

Status check_raw(const PendingAdd& add) {
    const auto refuse = [](const std::string& why) {
        return fail(ErrorCode::kInvalidChannel, "a raw " + why);
    };
    const config::ChannelParams& params = add.params;
    if ((add.address.valid() && !add.address.ip.is_v4()) || (add.local.valid() && !add.local.ip.is_v4())) {
        return refuse("channel is IPv4 only: give it IPv4 addresses");
    }
    if (add.is_raw_publication()) {
        if (params.source != 0 || params.timestamps != config::TimestampOffsets{}) {
            return refuse("publication receives nothing: leave out `source` and the keys of receive times");
        }
        if (params.endpoint && (add.address.port == 0 || add.address.ip.is_any())) {
            return refuse("publication's endpoint is its destination: give it a host and a port");
        }
        return add.local.ip.is_multicast()
                   ? refuse("publication sends from its interface: name no group there")
                   : Status(Done{});
    }
    if (!params.endpoint || (add.is_multicast() && add.address.port == 0)) {
        return refuse("subscription needs the address at which it receives: write endpoint=ADDRESS:PORT");
    }
    return params.linger ? refuse("subscription does not linger: leave that key out") : Status(Done{});
}

Status RawStreams::add(PendingAdd& add, ReceiveChannelEndpoint& endpoint) {
    auto record = std::make_unique<Record>();
    record->stream.transport = endpoint.transports.front().get();
    record->registration_id = add.correlation_id;
    record->session_id = add.session_id;
    record->stream_id = add.stream_id;
    record->channel = add.channel;
    record->datagram_max = datagram_max_of(add, *record->stream.transport);
    if (Status made = add.is_raw_publication() ? make_outlet(add, *record) : make_image(add, *record);
        !made) {
        services_.free_counters(record->counter_ids);
        return made;
    }
    ++endpoint.references;
    if (record->stream.image) {
        subscriptions_.add(add, &endpoint);
        unanswered_.push_back(record.get());
    } else {
        ++endpoint.raw_publications;
        if (const auto removal = std::exchange(endpoint.last_removal, std::nullopt)) {
            services_.events.operation_success(*removal);
        }
    }
    tell_receiver(ReceiverCommand::Kind::kAddRaw, *record);
    records_.push_back(std::move(record));
    return Done{};
}

Status RawStreams::make_image(PendingAdd& add, Record& record) {
    namespace types = layout::counter_type;
    namespace names = layout::counter_name;
    RawStream& stream = record.stream;
    stream.log_id = services_.next_correlation_id();
    const layout::CounterKey key =
        layout::stream_counter_key(add.correlation_id, add.session_id, add.stream_id, add.channel);
    const layout::CounterLabel label =
        layout::subscriber_position_label(add.correlation_id, add.session_id, add.stream_id, add.channel, 0);
    const observe::Counter reader = services_.allocate_counter({types::kSubscriberPosition, key.span(),
        label.view(), add.correlation_id, add.client_id, stream.log_id});
    record.counter_ids.push_back(reader.id());
    const transport::RawImageCounters counters{reader,
        add_counter(add, record, types::kReceiverHwm, names::kReceiverHwm),
        add_counter(add, record, types::kReceiverPosition, names::kReceiverPosition),
        add_counter(add, record, types::kRawOverruns, "raw-overruns"),
        add_counter(add, record, types::kRawDropped, "raw-dropped"),
        add_counter(add, record, types::kRawMissed, "raw-missed")};
    record.too_long = stream.transport->binding->losses().too_long;
    FULMAR_TRY_VOID(check_counters(record));

    layout::LogMetadata metadata;
    metadata.correlation_id = stream.log_id;
    metadata.mtu = std::min(add.params.mtu.value_or(INT32_MAX), mtu_for(record.datagram_max));
    metadata.term_length = *add.params.term_length;
    metadata.page_size = services_.options.log_page_size;
    metadata.receiver_window_length = metadata.term_length;
    describe_socket_buffers(stream.transport->endpoint, *stream.transport->binding, metadata);
    metadata.session_id = add.session_id;
    metadata.stream_id = add.stream_id;
    metadata.reliable = metadata.sparse = false;
    metadata.type = layout::LogType::kImage;
    record.log = std::exchange(add.log, {});
    services_.logs.count_mapped(record.log);
    auto log = layout::LogBuffer::create(record.log.mapping->bytes(), metadata);
    log.init_tails(0, 0);
    log.set_rings_bell();
    log.set_active_transport_count(1);
    log.set_datagram_max(record.datagram_max);
    stream.image.emplace(log, term::StreamIds{add.session_id, add.stream_id}, record.datagram_max, counters);
    stream.source = add.params.source;
    stream.stamp = add.params.timestamps.media_receive     ? RawStream::Stamp::kMediaTime
                   : add.params.timestamps.channel_receive ? RawStream::Stamp::kChannelTime
                                                           : RawStream::Stamp::kSender;
    return Done{};
}

Status RawStreams::make_outlet(PendingAdd& add, Record& record) {
    RawStream& stream = record.stream;
    stream.log_id = add.correlation_id;
    const transport::RawOutletCounters counters{
        add_counter(
            add, record, layout::counter_type::kSenderPosition, layout::counter_name::kSenderPosition),
        add_counter(add, record, layout::counter_type::kRawDropped, "raw-dropped")};
    FULMAR_TRY_VOID(check_counters(record));
    record.linger = add.params.linger.value_or(services_.options.publication_linger_timeout);
    add.params.linger = Duration{};  // No reader maps the log late.
    add.params.mtu = mtu_for(record.datagram_max);
    add.params.publication_window_length = *add.params.term_length / 2;
    FULMAR_TRY(publication, publications_.create(add));
    const layout::LogBuffer& log = publication->core->log();
    log.set_datagram_max(record.datagram_max);
    (void)publication->core->add_subscriber(counters.position);
    (void)publication->core->update_publisher_limit();
    links_.add(add, *publication, stream.transport->endpoint.status.id());
    record.log = std::exchange(publication->log, {});
    stream.outlet.emplace(log, *stream.transport->binding, add.address, record.datagram_max, counters);
    return Done{};
}

observe::Counter RawStreams::add_counter(
    const PendingAdd& add, Record& record, std::int32_t type, std::string_view name) {
    const std::int64_t id = record.stream.log_id;
    const layout::CounterKey key = layout::stream_counter_key(id, add.session_id, add.stream_id, add.channel);
    const layout::CounterLabel label =
        layout::stream_counter_label(name, id, add.session_id, add.stream_id, add.channel);
    const observe::Counter counter =
        services_.allocate_counter({type, key.span(), label.view(), id, add.client_id});
    record.counter_ids.push_back(counter.id());
    return counter;
}

Status RawStreams::check_counters(const Record& record) const {
    return std::ranges::count(record.counter_ids, layout::kNullCounterId) == 0
               ? Status(Done{})
               : fail(ErrorCode::kGeneric, ConductorServices::kNoCounter);
}

void RawStreams::tell_receiver(ReceiverCommand::Kind kind, Record& record) {
    ReceiverCommand command;
    command.kind = kind;
    command.raw = &record.stream;
    services_.to_receiver.send(command);
}

/// Returns false while the receiver does not serve the subscription yet.
bool RawStreams::announce(const Record& record) {
    const RawStream& stream = record.stream;
    // SYNC(raw.phase): acquire; pairs with the release in RawTraffic::add.
    if (stream.phase.load(std::memory_order_acquire) == RawStream::Phase::kNew &&
        !FULMAR_PLANTED(kRawAnsweredEarly)) {
        return false;
    }
    services_.events.send(layout::EventType::kSubscriptionReady,
        layout::SubscriptionReady{record.registration_id, stream.transport->endpoint.status.id()});
    const std::string address = port::to_string(stream.transport->binding->local());
    services_.events.send(layout::EventType::kAvailableImage,
        layout::AvailableImage{stream.log_id, record.session_id, record.stream_id, record.registration_id,
            stream.image->counters().reader_position.id(), record.log.path, address});
    return true;
}

void RawStreams::show_losses(Instant now, Record& record) {
    const RawStream& stream = record.stream;
    const auto has_risen = [](std::int64_t& seen, const observe::Counter& counter) {
        const std::int64_t value = counter.get_relaxed();
        return std::exchange(seen, value) != value;
    };
    if (stream.image && has_risen(record.overruns, stream.image->counters().overruns)) {
        overrun_.raise(services_, now, stream.transport->binding->local().port);
    }
    const bool is_first = record.dropped == 0;
    if (!has_risen(record.dropped,
            stream.image ? stream.image->counters().too_long : stream.outlet->counters().dropped)) {
        return;
    }
    dropped_.raise(services_, now, stream.transport->binding->local().port);
    if (is_first) {
        const std::string limit = "more than " + std::to_string(record.datagram_max) + " bytes";
        services_.log_refusal(ErrorCode::kGeneric,
            (stream.image
                    ? "a raw subscription drops datagrams of " + limit +
                          (stream.transport->binding->is_socket ? "; raise its mtu"
                                                                : "; raise the port's mtu") +
                          ", and its term-length to eight datagrams"
                    : "a raw publication drops messages of " + limit +
                          ", and those for which it finds no host or route; offer shorter ones, and check their endpoint or the address in their reserved value") +
                ": channel=" + record.channel);
    }
}

void RawStreams::show_missed(Instant now, Record& record) {
    if (!record.stream.image) {
        return;
    }
    const port::Binding& binding = *record.stream.transport->binding;
    if (const std::uint64_t count = binding.losses().too_long;
        std::exchange(record.too_long, count) != count) {
        dropped_.raise(services_, now, binding.local().port);
        services_.log_refusal(ErrorCode::kGeneric,
            std::string("the port of a raw subscription drops ") +
                (binding.is_socket
                        ? "datagrams that are too long for it; raise the port's mtu"
                        : "IP fragments or cut packets, which may be of its feed; raise the MTU of the whole path, or use --port udp"));
    }
    const transport::RawImage& image = *record.stream.image;
    if (const std::int64_t count = image.counters().missed.get_relaxed();
        std::exchange(record.missed, count) != count) {
        missed_.raise(services_, now, binding.local().port);
    }
    const std::int64_t lost = record.overruns + record.dropped + record.missed;
    if (const std::uint64_t gaps = image.gaps();
        gaps != record.gaps || (gaps > 0 && lost != record.reported)) {
        services_.final_losses.record(
            {record.session_id, record.stream_id, record.channel, port::to_string(binding.local())},
            layout::loss_mark::kRaw, lost - std::exchange(record.reported, lost),
            static_cast<std::int64_t>(gaps - std::exchange(record.gaps, gaps)));
    }
}

void RawStreams::watch_outlet(Instant now, Record& record, transport::IpcPublication& publication) {
    using State = transport::IpcPublication::State;
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): a publication has one
    const transport::RawOutlet& outlet = *record.stream.outlet;
    const std::int64_t sent = outlet.counters().position.get_acquire();
    const auto give_up = [&](const std::string& why) {
        services_.log_error(ErrorCode::kGeneric, why + ": channel=" + record.channel);
        publication.revoke(now);
    };
    if (std::exchange(record.sent, sent) != sent) {
        record.gives_up = Instant::never();
    }
    const std::int64_t before = std::exchange(record.produced, outlet.log().producer_position());
    const bool is_written = publication.options().is_exclusive && sent < before && before < record.produced;
    if (publication.state() <= State::kDraining && sent < record.produced &&
        outlet.is_damaged_at(sent, is_written)) {
        record.is_damaged = true;
        give_up(
            "a raw publication has stopped at a damaged frame, and drops the messages from there on; find what overwrites its log, and publish again");
    } else if (publication.state() == State::kDraining) {
        record.gives_up = earlier(record.gives_up, now + record.linger);
        if (now >= record.gives_up) {
            give_up(
                "a closed raw publication has dropped its last messages, because its port did not take them; check the link, or raise `linger`");
        }
    }
    if (record.is_damaged) {
        damaged_.raise(services_, now, record.stream.transport->binding->local().port);
    }
}

bool RawStreams::is_over(Instant now, Record& record) {
    if (record.stream.image) {
        const auto same_id = subscriptions_.with_id(record.registration_id);
        return same_id.begin() == same_id.end();
    }
    const IpcPublicationState* publication = publications_.find(record.registration_id);
    if (publication != nullptr) {
        watch_outlet(now, record, *publication->core);
    }
    return publication == nullptr;
}

int RawStreams::reap(Instant now) {
    overrun_.expire(now);
    dropped_.expire(now);
    missed_.expire(now);
    damaged_.expire(now);
    auto work = std::erase_if(unanswered_, [this](const Record* record) { return announce(*record); });
    turns_.take(now, records_, [&](std::size_t i) {
        Record& record = *records_[i];
        if (!record.is_removing) {
            show_losses(now, record);
            show_missed(now, record);
            if (is_over(now, record)) {
                record.is_removing = true;
                std::erase(unanswered_, &record);
                tell_receiver(ReceiverCommand::Kind::kRemoveRaw, record);
                ++work;
            }
            // SYNC(raw.phase): acquire; pairs with the release in RawTraffic::remove.
        } else if (record.stream.phase.load(std::memory_order_acquire) == RawStream::Phase::kReleased) {
            ReceiveChannelEndpoint& endpoint = receive_endpoint_of(*record.stream.transport);
            --endpoint.references;
            endpoint.raw_publications -= record.stream.outlet ? 1 : 0;
            services_.free_counters(record.counter_ids);
            services_.logs.remove(record.log);
            Turns::erase(records_, i);
            ++work;
        }
    });
    return static_cast<int>(work);
}

/// Each stream ends in its next turn, because its subscription or publication is gone.
void RawStreams::shut_down() {
    unanswered_.clear();
    for (const auto& record : records_) {
        ++record->stream.transport->endpoint.references;
    }
}

}  // namespace fulmar::agent
