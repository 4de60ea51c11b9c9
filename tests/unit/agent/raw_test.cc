// Raw channels between two drivers, with real clients whose threads sleep.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "client/requested.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/raw_address.h"
#include "layout/raw_counters.h"
#include "sleep_world.h"

namespace fulmar::agent {
namespace {

const std::string raw_host = "aeron:udp?raw=true|term-length=64k|endpoint=10.77.0.2:26477";
const std::string raw_group = "aeron:udp?raw=true|term-length=64k|endpoint=239.54.12.110:26477";
constexpr std::uint32_t kFirstHost = 0x0A4D0001;

/// A subscription, and all that it has told in order.
struct RawReader {
    RawReader(Client& client, const std::string& channel)
        : subscription(client
                           .add_subscription(channel, kStream,
                               {.on_available_image =
                                       [this](Image& image) {
                                           image.on_gap([this](const Gap& gap) {
                                               CHECK(gap.cause == GapCause::kOverrun);
                                               told.push_back("lost " + std::to_string(gap.datagrams()));
                                           });
                                       }})
                           .value()) {}

    int poll(int limit = 64) { return subscription->poll(whole, limit); }

    std::vector<std::string> told;
    std::int64_t reserved_value = 0;
    FragmentAssembler<std::function<void(std::span<const std::byte>, const Header&)>> whole{
        [this](std::span<const std::byte> bytes, const Header& header) {
            told.emplace_back(reinterpret_cast<const char*>(bytes.data()), bytes.size());
            reserved_value = header.reserved_value();
        }};
    std::unique_ptr<Subscription> subscription;
};

struct RawSite {
    explicit RawSite(SleepWorld::Threading threading = SleepWorld::Threading::kDedicated) {
        site.allows_raw = true;
        near = &site.add_driver(threading);
        far = &site.add_driver(threading);
        writer = &site.add_program(*near);
        reader = &site.add_program(*far);
    }

    std::unique_ptr<ExclusivePublication> publish(const std::string& channel) const {
        return writer->client->add_exclusive_publication(channel, kStream).value();
    }
    template <class Stream>
    void send(Stream& publication, const std::string& text, std::int64_t reserved_value = 0) {
        (void)site.run_until([&] {
            const OfferResult result = publication.offer(std::as_bytes(std::span(text)), reserved_value);
            REQUIRE((result || result.is_worth_retrying()));
            return static_cast<bool>(result);
        });
    }
    /// Lets time pass, and reads all that has come.
    void settle(std::initializer_list<RawReader*> readers) {
        for (int work = 1; work > 0;) {
            site.run_for(milliseconds(2));
            work = 0;
            for (RawReader* each : readers) {
                work += each->poll(1000) + each->poll(1000);
            }
        }
    }
    [[nodiscard]] std::string refusal(const std::string& channel, bool publishes = false) const {
        Client& client = *reader->client;
        const auto text = [](const auto& added) { return added ? std::string() : added.error().message; };
        return publishes ? text(client.add_publication(channel, kStream))
                         : text(client.add_subscription(channel, kStream));
    }

    SleepWorld site;
    DriverCore* near = nullptr;
    DriverCore* far = nullptr;
    SleepWorld::Program* writer = nullptr;
    SleepWorld::Program* reader = nullptr;
};

std::int64_t total_of(const DriverCore& driver, std::int32_t type) {
    std::int64_t total = 0;
    observe::for_each_counter(driver.cnc().counter_metadata(), driver.cnc().counter_values(),
        [&](const observe::CounterView& view) { total += view.type_id == type ? view.value : 0; });
    return total;
}

std::string numbered(int number, std::size_t length) {
    std::string text = std::to_string(number);
    text.resize(length, '.');
    return text;
}

}  // namespace

TEST_CASE("raw: datagrams of every length arrive whole and in order, with their sender") {
    RawSite raw;
    RawReader whole(*raw.reader->client, raw_host);
    RawReader fragments(*raw.reader->client, raw_host + "|mtu=1408");
    const auto out = raw.publish(raw_host + "|interface=10.77.0.1:5000");
    CHECK(out->is_connected());
    std::vector<std::string> sent;
    for (int length = 0; length <= 1472; ++length) {
        raw.send(*out, sent.emplace_back(numbered(length, static_cast<std::size_t>(length))));
        if (length % 16 == 0) {
            raw.settle({&whole, &fragments});
        }
    }
    CHECK(whole.told == sent);
    CHECK(fragments.told == sent);
    CHECK(RawAddress::of(whole.reserved_value) == RawAddress{kFirstHost, 5000});
    CHECK(total_of(*raw.far, layout::counter_type::kRawOverruns) == 0);
}

TEST_CASE("raw: an offer that is too long for one datagram is refused") {
    RawSite raw;
    const std::vector<std::byte> bytes(1473);
    const std::array messages{std::span<const std::byte>(bytes)};
    const auto check = [&](auto publication) {
        BufferClaim claim;
        CHECK(publication->max_message_length() == 1472);
        CHECK(publication->offer(bytes).is_bad_length());
        CHECK(publication->try_claim(1473, claim).is_bad_length());
        CHECK(publication->offer_many(messages).count == 0);
        CHECK(publication->offer(std::span(bytes).first(1472)));
    };
    check(raw.publish(raw_host));
    check(raw.writer->client->add_publication(raw_host, kStream).value());
}

TEST_CASE("raw: a slow reader is told of each loss in its place, and delays no other") {
    RawSite raw;
    RawReader quick(*raw.reader->client, raw_host);
    RawReader slow(*raw.reader->client, raw_host);
    const auto out = raw.publish(raw_host);
    constexpr int kCount = 2000;
    base::Prng prng(7, 1);
    for (int number = 0; number < kCount; ++number) {
        raw.send(*out, numbered(number, static_cast<std::size_t>(prng.between(8, 1400))));
        raw.site.run_for(microseconds(20));
        (void)quick.poll();
        if (number % 50 == 0 && number < kCount - 200) {
            (void)slow.poll(5);
        }
    }
    raw.settle({&quick, &slow});
    CHECK(quick.told.size() == kCount);
    int next = 0;
    int lost = 0;
    for (const std::string& line : slow.told) {
        const bool is_gap = line.starts_with("lost ");
        REQUIRE((is_gap || line == quick.told.at(static_cast<std::size_t>(next))));
        lost += is_gap ? std::stoi(line.substr(5)) : 0;
        next += is_gap ? std::stoi(line.substr(5)) : 1;
    }
    CHECK(next == kCount);
    CHECK(lost > kCount / 2);
    CHECK(total_of(*raw.far, layout::counter_type::kRawOverruns) == lost);
    CHECK(total_of(*raw.far, layout::counter_type::kRawOverrunPort) == 26477);
}

TEST_CASE("raw: the last overrun is told although no datagram follows it") {
    RawSite raw;
    RawReader stopped(*raw.reader->client, raw_host);
    const auto out = raw.publish(raw_host);
    for (int number = 0; number < 100; ++number) {
        raw.send(*out, numbered(number, 992));
    }
    raw.site.run_for(milliseconds(50));
    raw.settle({&stopped});
    REQUIRE(stopped.told.size() == 65);
    CHECK(stopped.told.back() == "lost 36");
}

TEST_CASE("raw: a server answers from its subscription's address, and sleepers are woken") {
    using enum SleepWorld::Threading;
    for (const auto threading : {kInline, kShared, kDedicated}) {
        RawSite raw(threading);
        RawReader requests(*raw.reader->client, raw_host);
        const auto answers =
            raw.reader->client->add_publication("aeron:udp?raw=true|interface=10.77.0.2:26477", kStream)
                .value();
        raw.reader->work = [&] {
            const int count = requests.poll(1);
            return count > 0 && answers->offer(
                                    std::as_bytes(std::span(requests.told.back())), requests.reserved_value)
                       ? 1
                       : count;
        };
        RawReader echoes(*raw.writer->client, "aeron:udp?raw=true|endpoint=10.77.0.1:0");
        const auto out =
            raw.publish(raw_host + "|interface=" + echoes.subscription->local_socket_addresses().at(0));
        raw.writer->work = [&] { return echoes.poll(); };
        raw.site.run_for(microseconds(313'700));
        raw.send(*out, "ping");
        CHECK(raw.site.run_until([&] { return !echoes.told.empty(); }) < microseconds(100));
        CHECK(echoes.told.front() == "ping");
        CHECK(echoes.reserved_value == RawAddress{kFirstHost + 1, 26477}.reserved_value());
        // The publication keeps the address, so nothing waits for its port.
        raw.writer->work = [] { return 0; };
        CHECK(echoes.subscription->close_and_wait());

        raw.send(*answers, "to nobody");
        raw.site.run_for(milliseconds(200));
        CHECK(total_of(*raw.far, layout::counter_type::kRawDropped) == 1);
        CHECK(total_of(*raw.far, layout::counter_type::kRawDroppedPort) == 26477);
    }
}

TEST_CASE("raw: a subscription shares the address of an earlier publication, and its ttl") {
    RawSite raw;
    const std::string from = "aeron:udp?raw=true|interface=10.77.0.2:26477";
    const auto answers = raw.reader->client->add_publication(from + "|ttl=8", kStream).value();
    RawReader requests(*raw.reader->client, raw_host + "|interface=10.77.0.2");
    const auto out = raw.publish(raw_host);
    raw.send(*out, "ping");
    raw.settle({&requests});
    CHECK(requests.told == std::vector<std::string>{"ping"});
    CHECK(raw.refusal(from + "|ttl=9", true).find("different ttl") != std::string::npos);
}

TEST_CASE("raw: a peer of an Aeron stream cannot claim an overrun") {
    RawSite raw;
    const std::string channel = "aeron:udp?term-length=64k|endpoint=10.77.0.2:26477";
    RawReader reader(*raw.reader->client, channel);
    const auto out = raw.publish(channel);
    (void)raw.site.run_until([&] { return out->is_connected(); });
    raw.send(*out, "before");
    BufferClaim claim;
    REQUIRE(out->try_claim(8, claim));
    claim.set_reserved_value(5);
    (claim.data().data() - wire::kDataHeaderLength)[wire::field::kFlags] |= std::byte{wire::flag::kOverrun};
    claim.abort();
    raw.send(*out, "after");
    raw.site.run_for(milliseconds(200));
    raw.settle({&reader});
    CHECK(reader.told == std::vector<std::string>{"before", "after"});
}

TEST_CASE("raw: a damaged frame is not sent, and ends its publication") {
    RawSite raw;
    RawReader reader(*raw.reader->client, raw_host);
    const auto out = raw.publish(raw_host);
    raw.send(*out, "new");
    BufferClaim claim;
    REQUIRE(out->try_claim(8, claim));
    std::byte* const frame = claim.data().data() - wire::kDataHeaderLength;
    claim.commit();
    SUBCASE("of another term") {
        base::store_le(frame, wire::field::kTermId, out->initial_term_id() - 3);
    }
    SUBCASE("without a length") {
        base::store_le<std::int32_t>(frame, wire::field::kFrameLength, 0);
    }
    for (int i = 0; i < 30; ++i) {
        (void)out->offer(std::as_bytes(std::span("behind")));
        raw.site.run_for(milliseconds(100));
    }
    raw.settle({&reader});
    CHECK(reader.told == std::vector<std::string>{"new"});
    CHECK(out->offer(std::as_bytes(std::span("later"))).is_not_connected());
    CHECK(total_of(*raw.near, layout::counter_type::kRawDamagedPort) != 0);
    CHECK(system_counter(*raw.near, layout::SystemCounter::kErrors) == 1);
}

TEST_CASE("raw: groups of one port number stay apart, and a source is the only sender") {
    RawSite raw;
    const std::string odd_group = "aeron:udp?raw=true|term-length=64k|endpoint=239.54.12.111:26477";
    RawReader even(*raw.reader->client, raw_group + "|channel-rcv-ts-offset=reserved");
    RawReader odd(*raw.reader->client, odd_group);
    RawReader of_first(*raw.reader->client, raw_group + "|source=10.77.0.1");
    const auto to_even = raw.publish(raw_group);
    const auto to_odd = raw.publish(odd_group);
    const auto stranger = raw.reader->client->add_publication(raw_group, kStream).value();
    raw.send(*to_even, "even");
    raw.send(*to_odd, "odd");
    raw.settle({&even, &odd, &of_first});
    raw.send(*stranger, "stranger");
    raw.settle({&even, &odd, &of_first});
    CHECK(even.told == std::vector<std::string>{"even", "stranger"});
    CHECK(odd.told == std::vector<std::string>{"odd"});
    CHECK(of_first.told == std::vector<std::string>{"even"});
    CHECK(raw.site.world.clock.epoch_ms() - even.reserved_value / 1'000'000 < 10);
    CHECK(raw.site.world.clock.epoch_ms() - even.reserved_value / 1'000'000 >= 0);
}

TEST_CASE("raw: wrong channels are refused with their reason") {
    RawSite raw;
    const RawReader host(*raw.reader->client, raw_host);
    const RawReader group(
        *raw.reader->client, "aeron:udp?raw=true|endpoint=239.54.12.111:1|source=10.77.0.1");
    for (const auto& [channel, words] : std::vector<std::pair<std::string, std::string>>{
             {raw_host + "|reliable=false", "no key 'reliable'"}, {raw_host + "|sourc=10.77.0.1", "source"},
             {raw_host + "|source=239.0.0.1", "sender's IPv4 address"},
             {raw_host + "|media-rcv-ts-offset=0", "`reserved`"}, {"aeron:ipc?raw=true", "plain UDP"},
             {"aeron:udp?raw=true|endpoint=[::1]:26477", "IPv4 only"},
             {"aeron:udp?raw=true|interface=10.77.0.2:9", "endpoint=ADDRESS:PORT"},
             {"aeron:udp?endpoint=10.77.0.2:26477", "either raw or Aeron's"},
             {"aeron:udp?endpoint=239.54.12.111:1", "either raw or Aeron's"}}) {
        const std::string refusal = raw.refusal(channel);
        const bool is_named = refusal.find(words) != std::string::npos;
        CHECK_MESSAGE(is_named, refusal);
    }
    CHECK(raw.refusal(raw_host + "|source=10.77.0.1", true).find("receives nothing") != std::string::npos);
    client::Requested<ExclusivePublication> of_a_server;
    CHECK_FALSE(of_a_server.ask(*raw.reader->client, raw_host, kStream));
}

TEST_CASE("raw: an address that was just closed takes the other protocol") {
    RawSite raw;
    for (const std::string address : {"10.77.0.2:26477", "239.54.12.111:26477"}) {
        for (const char* key : {"", "|raw=true", "", "|raw=true"}) {
            CHECK(raw.refusal("aeron:udp?term-length=64k|endpoint=" + address + key) == "");
        }
    }
}

TEST_CASE("raw: a publication needs allow-raw, and an older driver gets no raw channel") {
    SleepWorld site;
    const DriverCore& driver = site.add_driver(SleepWorld::Threading::kInline);
    Client& client = *site.add_program(driver).client;
    CHECK(client.add_subscription(raw_group, kStream));
    const auto refused = client.add_publication(raw_group, kStream);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message.find("allow-raw=true") != std::string::npos);

    const auto cnc = site.world.memory.open(driver.options().dir + "/cnc.dat", true).value();
    base::store_le<std::int32_t>(cnc->bytes().data(), layout::cnc_field::kHasRaw, 0);
    const auto unknown = client.add_subscription(raw_group, kStream);
    REQUIRE_FALSE(unknown);
    CHECK(unknown.error().code == ErrorCode::kNotSupported);
}

TEST_CASE("raw: a subscription without the key that gets only foreign datagrams is shown") {
    RawSite raw;
    const auto plain =
        raw.reader->client->add_subscription("aeron:udp?endpoint=10.77.0.2:26477", kStream).value();
    const auto out = raw.publish(raw_host);
    for (int number = 0; number < 20; ++number) {
        CHECK(total_of(*raw.far, layout::counter_type::kForeignPort) == (number < 16 ? 0 : 26477));
        raw.send(*out, "a datagram of some exchange's feed");
        raw.site.run_for(milliseconds(200));
    }
}

TEST_CASE("raw: closed streams deliver their last messages and leave nothing behind") {
    RawSite raw;
    RawReader in(*raw.reader->client, raw_host);
    auto out = raw.publish(raw_host);
    const auto local = raw.writer->client->add_subscription(kIpc, kStream).value();
    raw.send(*out, "last");
    out.reset();
    raw.settle({&in});
    CHECK(in.told == std::vector<std::string>{"last"});
    CHECK(local->image_count() == 0);
    CHECK(in.subscription->close_and_wait());
    raw.site.run_for(milliseconds(500));
    for (const DriverCore* driver : {raw.near, raw.far}) {
        CHECK(driver->conductor().endpoint_count() == 0);
        CHECK(system_counter(*driver, layout::SystemCounter::kBytesCurrentlyMapped) == 0);
        CHECK(system_counter(*driver, layout::SystemCounter::kErrors) == 0);
    }
}

TEST_CASE("raw: a driver shuts down with open streams") {
    RawSite raw(SleepWorld::Threading::kInline);
    const RawReader in(*raw.writer->client, raw_group);
    const auto out = raw.publish(raw_group);
    raw.near->close(raw.site.now());
    CHECK(raw.near->conductor().is_shut_down());
    CHECK(system_counter(*raw.near, layout::SystemCounter::kBytesCurrentlyMapped) == 0);
}

}  // namespace fulmar::agent
