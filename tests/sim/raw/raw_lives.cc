#include "tests/sim/raw/raw_lives.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "fulmar/raw_address.h"
#include "layout/raw_counters.h"

namespace fulmar::sim::raw {
namespace {

constexpr std::int32_t kShortTerm = 64 * 1024;
constexpr std::int32_t kSocketLongest = 8972;
constexpr std::int32_t kHeader = wire::kDataHeaderLength;

/// Returns the longest datagram of a channel without `mtu`, or with one that raises a socket's limit.
std::size_t longest_of(const SimNet::Options& net, std::int32_t term_length, std::int32_t mtu = 0) {
    const std::int32_t of_socket = net.has_sockets ? std::max(kSocketLongest, mtu - kHeader) : INT32_MAX;
    return static_cast<std::size_t>(std::min({net.payload_max, term_length / 8, of_socket}));
}

/// Most streams are closed soon, and the others stay.
Instant draw_end(base::Prng& draws, Instant now) {
    return draws.chance(0.2) ? Instant::never()
                             : now + microseconds(draws.between(0, draws.chance(0.4) ? 1'000 : 40'000));
}

}  // namespace

Bytes draw_datagram(base::Prng& draws, std::size_t longest) {
    constexpr auto kLimits = std::to_array<std::size_t>({0, 1, 1376, 1472, 8192, 8972, 9568, 65'507});
    const std::uint64_t kind = draws.below(10);
    const std::size_t length = kind == 0 ? kLimits[draws.below(kLimits.size())] + draws.below(2)
                                         : draws.below(kind < 5 ? 100 : 1500);
    Bytes bytes(std::min(length, longest));
    for (std::size_t at = 0; at < bytes.size(); at += sizeof(std::uint64_t)) {
        const std::uint64_t word = draws.next();
        std::memcpy(bytes.data() + at, &word, std::min(sizeof word, bytes.size() - at));
    }
    if (bytes.size() >= kHeader && draws.chance(0.2)) {
        constexpr std::array kTypes{wire::FrameType::kData, wire::FrameType::kPad, wire::FrameType::kSetup};
        (void)wire::write_data_header(
            bytes.data(), {.frame_length = static_cast<std::int32_t>(bytes.size()),
                              .flags = wire::flag::kUnfragmented | wire::flag::kOverrun,
                              .type = kTypes[draws.below(kTypes.size())],
                              .stream_id = 1,
                              .reserved_value = 3});
    }
    return bytes;
}

int Writer::poll() {
    const Instant now = stage_.time.now;
    if (!is_open()) {
        open();
        return 0;
    }
    if (stage_.is_quiet || now < next_at_) {
        return 0;
    }
    next_at_ = now + microseconds(draws_.between(0, 1'500));
    if (role_.writes_to.valid()) {
        // An endpoint decides the destination, whatever the reserved value says.
        for (std::int64_t left = draws_.between(1, draws_.chance(0.05) ? 150 : 4); left > 0; --left) {
            const Bytes bytes = draw_datagram(draws_, longest_ + 1);
            (void)offer(bytes, static_cast<std::int64_t>(draws_.next() >> 16), role_.writes_to);
        }
    } else if (offer(draw_datagram(draws_, longest_), draws_.chance(0.5) ? 0 : -1, {})) {
        stage_.count(Seen::no_destination);
    }
    if (now >= closes_at_) {
        stage_.count(Seen::closed_with_unsent, wire_.unsent(source_).empty() ? 0 : 1);
        shared_.reset();
        exclusive_.reset();
    }
    return 1;
}

void Writer::open() {
    if (request_) {
        is_exclusive_ ? adopt(client_.find_exclusive_publication(*request_), exclusive_)
                      : adopt(client_.find_publication(*request_), shared_);
        return;
    }
    // Two publications at one address have no common order, so the last one must have sent its rest.
    if (stage_.is_quiet || !role_.writes_from.valid() || !wire_.unsent(role_.writes_from).empty()) {
        return;
    }
    std::string channel = "aeron:udp?raw=true|term-length=64k";
    channel += role_.writes_from.port != 0 ? "|interface=" + port::to_string(role_.writes_from) : "";
    channel += role_.writes_to.valid() ? "|endpoint=" + port::to_string(role_.writes_to) : "";
    longest_ = longest_of(role_.net, kShortTerm);
    if (draws_.chance(0.2)) {
        channel += "|mtu=1408";
        longest_ = 1408 - kHeader;
    }
    is_exclusive_ = draws_.chance(0.5);
    request_ = (is_exclusive_ ? client_.async_add_exclusive_publication(channel, 1)
                              : client_.async_add_publication(channel, 1))
                   .value();
}

template <class Stream>
void Writer::adopt(Result<std::unique_ptr<Stream>> found, std::unique_ptr<Stream>& stream) {
    if (!found) {
        stage_.verdict.fail("a raw publication is refused: " + found.error().message);
    } else if (*found != nullptr) {
        stream = *std::move(found);
        request_.reset();
        source_ =
            role_.writes_from.port != 0
                ? role_.writes_from
                : port::parse_endpoint(stream->local_socket_addresses().at(0)).value_or(port::Endpoint{});
        closes_at_ = draw_end(draws_, stage_.time.now);
    }
}

void Writer::answer(std::span<const std::byte> bytes, std::int64_t reserved_value) {
    const RawAddress to = RawAddress::of(reserved_value);
    if (is_open() && !stage_.is_quiet &&
        offer(bytes, reserved_value, {port::IpAddress::from_v4(to.ip), to.port})) {
        stage_.count(Seen::answered);
    }
}

bool Writer::offer(std::span<const std::byte> bytes, std::int64_t reserved_value, const port::Endpoint& to) {
    const OfferResult result =
        is_exclusive_ ? exclusive_->offer(bytes, reserved_value) : shared_->offer(bytes, reserved_value);
    stage_.trace.add(TraceKind::kOffer, static_cast<std::uint64_t>(result.raw()));
    if (bytes.size() > longest_ ? !result.is_bad_length() : !result && !result.is_worth_retrying()) {
        stage_.verdict.fail("an offer of " + std::to_string(bytes.size()) + " bytes at " +
                            port::to_string(source_) +
                            " is answered with: " + std::string(result.to_string()));
    }
    stage_.count(Seen::offer_too_long, result.is_bad_length() ? 1 : 0);
    stage_.count(Seen::back_pressure, result.is_back_pressured() ? 1 : 0);
    if (result && to.valid()) {
        wire_.unsent(source_).push_back({to, Bytes(bytes.begin(), bytes.end())});
    }
    return result.is_ok();
}

int Reader::poll() {
    const Instant now = stage_.time.now;
    if (!subscription_.is_asked()) {
        if (role_.reads.valid() && !stage_.is_quiet && now >= next_at_) {
            ask();
        }
    } else if (now >= closes_at_ && !stage_.is_quiet) {
        stage_.count(account_ ? Seen::subscription_closed : Seen::add_cancelled);
        subscription_ = {};
        account_.reset();
        next_at_ = now + microseconds(draws_.between(0, draws_.chance(0.5) ? 100 : 15'000));
    } else if (!account_) {
        look();
    }
    return read();
}

void Reader::draw_terms() {
    terms_ = {.channel = "aeron:udp?raw=true|endpoint=" + port::to_string(role_.reads),
        .address = role_.reads,
        .term_length = draws_.chance(0.7) ? kShortTerm : 2 * kShortTerm};
    terms_.channel += "|term-length=" + std::to_string(terms_.term_length);
    std::int32_t mtu = 0;
    if (draws_.chance(0.4)) {
        constexpr std::array kMtus{128, 1408, 9600};
        mtu = kMtus[draws_.below(kMtus.size())];
        terms_.channel += "|mtu=" + std::to_string(mtu);
        terms_.frame_payload = static_cast<std::size_t>(mtu - kHeader);
    }
    terms_.longest = longest_of(role_.net, terms_.term_length, mtu);
    if (draws_.chance(0.3)) {
        const port::IpAddress source =
            SimNet::address_of(static_cast<int>(draws_.between(kDrivers, kHosts - 1)));
        terms_.channel += "|source=" + port::to_string(source);
        terms_.source = source.to_v4();
    }
    if (draws_.chance(0.3)) {
        terms_.channel += "|interface=" + port::to_string(SimNet::address_of(role_.host));
    }
    terms_.is_timed = draws_.chance(0.15);
    if (terms_.is_timed) {
        terms_.channel += draws_.chance(0.5) ? "|channel" : "|media";
        terms_.channel += "-rcv-ts-offset=reserved";
    }
}

void Reader::ask() {
    draw_terms();
    stage_.verdict.note("host " + std::to_string(role_.host) + " adds " + terms_.channel);
    asked_at_ = stage_.time.now;
    closes_at_ = draw_end(draws_, asked_at_);
    pause_max_ = microseconds(draws_.chance(0.5) ? 0 : draws_.between(10, 2'000));
    fragments_ = 0;
    whole_.emplace(
        [this](std::span<const std::byte> bytes, const Header& header) { on_message(bytes, header); });
    const SubscriptionHandlers handlers{.on_available_image = [this](Image& image) {
        image.on_gap([this, &image](const Gap& gap) {
            account_->on_gap(gap, wire::loss_of(image.log().at(gap.position)));
        });
    }};
    const auto stream_id = static_cast<std::int32_t>(draws_.between(1, 2));
    if (const Status asked = subscription_.ask(client_, terms_.channel, stream_id, handlers); !asked) {
        stage_.verdict.fail(terms_.channel + " is refused: " + asked.error().message);
    }
}

void Reader::look() {
    if (const Status looked = subscription_.look(); !looked) {
        stage_.verdict.fail(terms_.channel + " is refused: " + looked.error().message);
    } else if (subscription_ != nullptr) {
        stage_.count(Seen::subscription_added);
        account_.emplace(stage_, wire_.reached(role_.host, role_.reads), terms_, asked_at_);
    }
}

int Reader::read() {
    const Instant now = stage_.time.now;
    if (!account_ || (now < next_at_ && !stage_.is_quiet)) {
        return 0;
    }
    const int work = subscription_->poll(
        [this](std::span<const std::byte> fragment, const Header& header) {
            ++fragments_;
            (*whole_)(fragment, header);
        },
        pause_max_.ns == 0 ? 256 : static_cast<int>(draws_.between(1, 16)));
    // The image may be announced later than the add returns.
    account_->on_polled(subscription_->has_no_images() ? 0 : subscription_->images().front()->position());
    if (pause_max_.ns != 0 && !stage_.is_quiet) {
        const bool stops = draws_.chance(0.01);
        stage_.count(Seen::reader_stopped, stops ? 1 : 0);
        next_at_ =
            now + (stops ? milliseconds(draws_.between(5, 200)) : Duration{draws_.between(0, pause_max_.ns)});
    }
    return work;
}

void Reader::on_message(std::span<const std::byte> bytes, const Header& header) {
    account_->on_message(bytes, header.reserved_value(), std::exchange(fragments_, 0));
    if (answers_ != nullptr && !terms_.is_timed) {
        answers_->answer(bytes, header.reserved_value());
    }
}

void Reader::check_counters(const agent::DriverCore& driver) {
    if (!account_) {
        return;
    }
    if (subscription_->image_count() != 1) {
        stage_.verdict.fail("the reader of " + terms_.channel + " does not have one image");
        return;
    }
    const std::int64_t image = subscription_->images().front()->correlation_id();
    const auto value_of = [&](std::int32_t type) {
        std::int64_t value = -1;
        observe::for_each_counter(driver.cnc().counter_metadata(), driver.cnc().counter_values(),
            [&](const observe::CounterView& counter) {
                value = counter.type_id == type && counter.registration_id == image ? counter.value : value;
            });
        return value;
    };
    account_->check_counters(
        value_of(layout::counter_type::kRawOverruns), value_of(layout::counter_type::kRawDropped));
}

int AeronLife::poll(Instant now) {
    static const std::string channel = "aeron:udp?term-length=64k|endpoint=" +
                                       port::to_string(port::Endpoint{SimNet::address_of(1), kAeronPort});
    if (host_ == 1) {
        return subscription_.await(client_, channel, 1).value() ? subscription_->poll(whole_, 16) : 0;
    }
    if (!publication_.await(client_, channel, 1).value() || now < next_at_ ||
        !publication_->offer(messages_.message(progress_.sent))) {
        return 0;
    }
    ++progress_.sent;
    next_at_ = now + microseconds(500);
    return 1;
}

void AeronLife::on_message(std::span<const std::byte> bytes) {
    if (!messages_.is(progress_.delivered, bytes)) {
        stage_.verdict.fail("the Aeron stream lacks its message " + std::to_string(progress_.delivered));
    }
    ++progress_.delivered;
    progress_.due = stage_.time.now + AeronProgress::kSilenceMax;
    stage_.count(Seen::aeron_delivered);
}

}  // namespace fulmar::sim::raw
