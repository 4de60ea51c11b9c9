// Whole drivers with sealed links: modes, `peer=`, `ats=`, and whom an image belongs to.
#include "client/link_state.h"
#include "config/call_tag.h"
#include "fulmar/client.h"
#include "tests/stand_in/crypto.h"
#include "tests/unit/agent/driver_harness.h"
#include "tests/unit/allocations.h"

namespace fulmar::agent {
namespace {

using layout::LinkMode;
using layout::LinkRefusal;

struct Machine {
    std::unique_ptr<secure::Links> links;
    std::unique_ptr<port::PacketPort> sealed;
    std::shared_ptr<port::Lane> lane;
    std::unique_ptr<DriverCore> driver;
    std::unique_ptr<Client> client;

    [[nodiscard]] auto publish(const std::string& channel) const {
        return client->add_exclusive_publication(channel, kStream);
    }
    [[nodiscard]] auto subscribe(const std::string& channel) const {
        return client->add_subscription(channel, kStream);
    }
    [[nodiscard]] std::uint64_t refused(LinkRefusal reason) const {
        return links->journal().refusals(reason);
    }
    [[nodiscard]] std::string last_refusal() const {
        return client::last_link_refusal(client->counters(), 0);
    }
};

struct MachineOptions {
    std::string name;
    LinkMode mode = LinkMode::kRequire;
    std::string default_peer = "reader";
    bool allows_plain_channels = false;
    bool has_fast_path = false;
};

/// Machine i has the address 10.77.0.(i + 1).
struct SealedSite {
    explicit SealedSite(
        const std::vector<MachineOptions>& all = {{"a.gateway.test"}, {"b.member.test"}, {"c.reader.test"}}) {
        for (const MachineOptions& options : all) {
            start(options);
        }
    }

    void start(const MachineOptions& options) {
        port::PacketPort& loop = world.network.port(static_cast<int>(machines.size()));
        Machine& machine = machines.emplace_back();
        if (options.mode != LinkMode::kOff) {
            machine.links = crypto.links({options.name}, {.mode = options.mode});
            machine.sealed = machine.links->seal(loop);
        }
        machine.lane = options.has_fast_path ? std::make_shared<port::Lane>() : nullptr;
        DriverParts parts;
        parts.options = small_options("/" + options.name);
        parts.options.link_peer = options.default_peer;
        parts.options.allows_plain_channels = options.allows_plain_channels;
        parts.ports = {machine.sealed != nullptr ? machine.sealed.get() : &loop};
        parts.links = machine.links.get();
        parts.memory = &world.memory;
        parts.clock = &world.clock;
        parts.resolver = &world.resolver;
        parts.lane = machine.lane;
        parts.seed = machines.size();
        parts.on_notice = [this](const std::string& line) { notices.push_back(line); };
        machine.driver = DriverCore::create(std::move(parts)).value();
        ClientOptions client;
        client.dir = "/" + options.name;
        client.lane = machine.lane;
        client.on_wait = [this] { turn(microseconds(100)); };
        machine.client = Client::connect(std::move(client), {&world.memory, &world.clock}).value();
    }
    Machine& operator[](std::size_t index) { return machines[index]; }

    void turn(Duration step) {
        world.clock.advance(step);
        for (Machine& machine : machines) {
            machine.driver->poll_inline(world.clock.now());
            if (machine.links != nullptr) {
                machine.links->keeper().poll(world.clock.now());
            }
        }
    }
    void run(Duration duration = milliseconds(250)) {
        for (const Instant end = world.clock.now() + duration; world.clock.now() < end;) {
            turn(milliseconds(1));
            for (Machine& machine : machines) {
                machine.client->poll();
            }
        }
    }
    /// Offers the text, and returns what the subscription gets.
    std::string pass(ExclusivePublication& from, Subscription& to, std::string_view text = "order") {
        run();
        (void)from.offer(std::as_bytes(std::span(text)));
        run(milliseconds(10));
        std::string got;
        to.poll([&](secure::Bytes body,
                    const Header&) { got.append(reinterpret_cast<const char*>(body.data()), body.size()); },
            10);
        return got;
    }

    std::vector<std::string> notices;
    stand_in::Crypto crypto;
    World world{{.port_count = 3, .queue_capacity = 256}};
    std::deque<Machine> machines;
};

std::string peer_of(const Subscription& subscription) {
    REQUIRE(subscription.images().size() == 1);
    const LinkPeer* peer = subscription.images().front()->peer();
    return peer != nullptr ? peer->name + " " + std::string(link_role_name(peer->role)) : "";
}

template <class T>
void check_refusal(const Result<T>& result, std::string_view words) {
    REQUIRE_FALSE(result);
    CHECK_MESSAGE(result.error().message.find(words) != std::string::npos, result.error().message);
}

const std::string controlled = "aeron:udp?control-mode=dynamic|control=10.77.0.2:40200";

}  // namespace

TEST_CASE("secure: each pair of modes seals, sends in the clear, or says why not") {
    constexpr std::array kModes{LinkMode::kOff, LinkMode::kAccept, LinkMode::kSend, LinkMode::kRequire};
    for (const bool has_control : {false, true}) {
        std::string outcomes;
        for (const LinkMode dialler : kModes) {
            for (const LinkMode answerer : kModes) {
                SealedSite site({{"a.gateway.test", dialler}, {"b.member.test", answerer}});
                const auto publication =
                    (has_control ? site[1].publish(controlled) : site[0].publish(kUdp)).value();
                const auto subscription =
                    (has_control ? site[0].subscribe(controlled + "|endpoint=10.77.0.1:0")
                                 : site[1].subscribe(kUdp))
                        .value();
                if (site.pass(*publication, *subscription) == "order") {
                    outcomes += peer_of(*subscription).empty() ? 'p' : 's';
                } else {
                    outcomes += site[0].last_refusal().empty() ? '?' : '-';
                }
            }
            outcomes += ' ';
        }
        CAPTURE(has_control);
        CHECK(outcomes == "ppp- ppp- -sss -sss ");
    }
}

TEST_CASE("secure: a stream connects before its setup is repeated, also within one driver") {
    SealedSite site;
    for (const std::size_t from : {0U, 1U}) {
        const auto subscription =
            site[1].subscribe(kUdp + std::string(from == 0 ? "" : "|alias=own")).value();
        const auto publication = site[from].publish(kUdp).value();
        site.run(milliseconds(30));
        CHECK(publication->is_connected());
        CHECK(site.pass(*publication, *subscription) == "order");
        CHECK(
            subscription->images().back()->peer()->name == (from == 0 ? "a.gateway.test" : "b.member.test"));
    }
}

TEST_CASE("secure: peer= and the driver's default choose who writes and who reads") {
    SealedSite site(
        {{"a.gateway.test"}, {.name = "b.member.test", .default_peer = "gateway"}, {"c.reader.test"}});
    const auto orders = site[1].subscribe(kUdp).value();
    CHECK(site.pass(*site[2].publish(kUdp).value(), *orders) == "");
    CHECK(site[2].last_refusal().find("not for this peer") != std::string::npos);
    const auto misled = site[0].publish(kUdp + "|peer=x.member.test").value();
    const auto right = site[0].publish(kUdp + "|peer=Member").value();
    CHECK(site.pass(*misled, *orders) == "");
    CHECK(site.pass(*right, *orders) == "order");
    CHECK(peer_of(*orders) == "a.gateway.test gateway");
    check_refusal(site[1].subscribe(kUdp + "|peer=reader"), "has peer=gateway, and this one has peer=reader");
    check_refusal(site[1].subscribe(kUdp + "|peer=a..b"), "must be reader, gateway");

    const auto feed = site[1].publish(controlled + "|peer=c.reader.test").value();
    const auto admitted = site[2].subscribe(controlled + "|endpoint=10.77.0.3:0").value();
    const auto other = site[0].subscribe(controlled + "|endpoint=10.77.0.1:0").value();
    CHECK(site.pass(*feed, *admitted) == "order");
    CHECK(other->images().empty());
}

TEST_CASE("secure: a peer cannot write into another's image") {
    SealedSite site;
    const std::string same = kUdp + "|session-id=7|term-length=64k|init-term-id=1|term-id=1|term-offset=0";
    const auto subscription = site[1].subscribe(kUdp).value();
    const auto owner = site[0].publish(same).value();
    site.run();
    const auto intruder = site[2].publish(same).value();
    CHECK(site.pass(*intruder, *subscription, "forged") == "");
    CHECK(site[1].refused(LinkRefusal::kNotOwner) > 0);
    CHECK(site.pass(*owner, *subscription) == "order");
    CHECK(peer_of(*subscription) == "a.gateway.test gateway");
}

TEST_CASE("secure: a peer cannot hide a frame of another session behind its own") {
    SealedSite site;
    const auto subscription = site[1].subscribe(kUdp).value();
    const auto intruder = site[2].publish(kUdp).value();
    REQUIRE(site.pass(*intruder, *subscription) == "order");
    REQUIRE(intruder->offer(std::as_bytes(std::span("own"))));
    BufferClaim claim;
    REQUIRE(intruder->try_claim(8, claim));
    base::store_le(
        claim.data().data() - wire::kDataHeaderLength, wire::field::kSessionId, intruder->session_id() + 1);
    claim.commit();
    CHECK(site.pass(*intruder, *subscription) == "");
    CHECK(site[1].refused(LinkRefusal::kNotOwner) > 0);
}

TEST_CASE("secure: a stream begins anew when its peer's role changes, and is not called foreign") {
    SealedSite site;
    const auto subscription = site[1].subscribe(kUdp).value();
    const auto publication = site[0].publish(kUdp).value();
    REQUIRE(site.pass(*publication, *subscription) == "order");
    REQUIRE(site[1].links->keeper().use(site.world.clock.now(), site.crypto.credentials({"b.member.test"}),
        secure::Roles::parse("member *.member.test\nreader *.gateway.test").value()));
    site.run(small_options("/").image_liveness_timeout * 2 + seconds(2));
    CHECK(peer_of(*subscription) == "a.gateway.test reader");
    CHECK(site[1].refused(LinkRefusal::kNotOwner) == 0);
}

TEST_CASE("secure: a call finds its own route, even if another peer's has the same tag") {
    SealedSite site;
    const std::string tag = config::call_tag_parameter(config::make_call_tag(7));
    const auto called = site[1].subscribe("aeron:udp?endpoint=10.77.0.2:40123").value();
    const std::string unreachable = "aeron:udp?endpoint=10.77.0.9:40124" + tag;
    const auto first = site[1].publish(unreachable + "|peer=c.reader.test").value();
    const auto answers = site[1].publish(unreachable + "|peer=a.gateway.test").value();
    const auto caller =
        site[0].subscribe("aeron:udp?control-mode=dynamic|control=10.77.0.2:40123" + tag).value();
    site.run(seconds(2));
    CHECK(site.pass(*answers, *caller) == "order");
    CHECK_FALSE(first->is_connected());
}

TEST_CASE("secure: in the second round the log names who still sends plain packets") {
    SealedSite site({{"plain", LinkMode::kOff}, {"b.member.test", LinkMode::kSend}});
    const auto subscription = site[1].subscribe(kUdp).value();
    REQUIRE(site.pass(*site[0].publish(kUdp).value(), *subscription) == "order");
    REQUIRE(site.notices.size() == 1);
    CHECK(site.notices.front().starts_with("10.77.0.1:"));
}

TEST_CASE("secure: a plain call takes no sealed stream") {
    SealedSite site({{.name = "b.member.test", .allows_plain_channels = true}, {"plain", LinkMode::kOff}});
    const std::string tag = config::call_tag_parameter(config::make_call_tag(7));
    const auto open = site[0].subscribe("aeron:udp?endpoint=10.77.0.1:40123|ats=false").value();
    const auto answers = site[0].publish("aeron:udp?endpoint=10.77.0.3:40124" + tag).value();
    const auto caller =
        site[1].subscribe("aeron:udp?control-mode=dynamic|control=10.77.0.1:40123" + tag).value();
    site.run(seconds(2));
    CHECK(site.pass(*answers, *caller) == "");
}

TEST_CASE("secure: a subscription with control= takes frames only from that driver") {
    SealedSite site;
    const auto subscription = site[0].subscribe(controlled + "|endpoint=10.77.0.1:40123").value();
    const auto forger = site[2].publish("aeron:udp?endpoint=10.77.0.1:40123").value();
    CHECK(site.pass(*forger, *subscription, "forged") == "");
    const auto feed = site[1].publish(controlled).value();
    site.run(seconds(1));
    CHECK(site.pass(*feed, *subscription) == "order");
    CHECK(peer_of(*subscription) == "b.member.test member");
}

TEST_CASE("secure: each destination of a subscription has its own peer") {
    SealedSite site;
    const auto subscription = site[1].subscribe(kManual + "|peer=member").value();
    REQUIRE(subscription->add_destination(kUdp));
    REQUIRE(subscription->add_destination("aeron:udp?endpoint=10.77.0.2:40124|peer=gateway"));
    CHECK(site.pass(*site[0].publish(kUdp).value(), *subscription) == "");
    CHECK(
        site.pass(*site[0].publish("aeron:udp?endpoint=10.77.0.2:40124").value(), *subscription) == "order");
}

TEST_CASE("secure: a response goes only to the peer that has asked") {
    SealedSite site;
    const std::string answers = "aeron:udp?control-mode=response|control=10.77.0.2:40200";
    const auto requests = site[1].subscribe(kUdp).value();
    const auto asker = site[0].subscribe(answers).value();
    const auto request =
        site[0]
            .publish(kUdp + "|response-correlation-id=" + std::to_string(asker->registration_id()))
            .value();
    REQUIRE(site.pass(*request, *requests) == "order");
    const std::string reply =
        answers + "|response-correlation-id=" + std::to_string(requests->images().front()->correlation_id());
    check_refusal(site[1].publish(reply + "|peer=member"), "the request is from a.gateway.test");
    const auto response = site[1].publish(reply).value();
    CHECK(site.pass(*response, *asker, "done") == "done");
    CHECK(peer_of(*asker) == "b.member.test member");
}

TEST_CASE("secure: multicast and other plain channels need ats=false and the driver's consent") {
    SealedSite site({{"a.gateway.test"}, {.name = "b.member.test", .allows_plain_channels = true},
        {"plain", LinkMode::kOff}});
    const std::string group = "aeron:udp?endpoint=224.0.1.1:40456|interface=10.77.0.0/24";
    check_refusal(site[1].publish(group), "multicast cannot be sealed");
    check_refusal(site[1].subscribe(group), "multicast cannot be sealed");
    check_refusal(
        site[1].publish(kManual).value()->add_destination("aeron:udp?endpoint=224.0.1.1:40456"), "multicast");
    check_refusal(site[0].publish(group + "|ats=false"), "secure-plain-channels");
    check_refusal(site[1].publish(kUdp + "|ats=false|peer=member"), "a plain channel has no peer");
    check_refusal(site[2].publish(kUdp + "|ats=true"), "ats=true needs sealed links");
    check_refusal(site[2].publish(kUdp + "|peer=member"), "peer= needs sealed links");
    check_refusal(site[1].subscribe(kUdp + "|Peers=member"), "write peer=");
    check_refusal(site[2].subscribe(kUdp + "|per=member"), "write peer=");
    check_refusal(site[2].publish(kUdp + "|atss=true"), "write ats=");

    const auto listener = site[1].subscribe(group + "|ats=false").value();
    CHECK(site.pass(*site[2].publish(group).value(), *listener) == "order");
    const auto sealed = site[1].subscribe(kUdp + "|ats=true").value();
    check_refusal(site[1].subscribe(kUdp + "|ats=false"), "this one has ats=false");
    CHECK(site.pass(*site[0].publish(kUdp + "|ats=true").value(), *sealed) == "order");
}

TEST_CASE("secure: a sealed echo takes the fast path, and allocates nothing") {
    SealedSite site({{"a.gateway.test"}, {.name = "b.member.test", .has_fast_path = true}});
    const std::string back = "aeron:udp?endpoint=10.77.0.1:40124";
    const auto requests = site[1].subscribe(kUdp).value();
    const auto answers = site[0].subscribe(back).value();
    const auto asking = site[0].publish(kUdp).value();
    const auto replies = site[1].publish(back).value();
    REQUIRE((site.pass(*asking, *requests) == "order" && site.pass(*replies, *answers) == "order"));
    const Image& image = *requests->images().front();
    constexpr int kRounds = 2000;
    int lent = 0;
    int echoed = 0;
    int asked = 0;
    const auto echo = [&](secure::Bytes body, const Header& header) {
        lent += header.frame() != image.log().at(image.position()) &&
                std::bit_cast<std::uintptr_t>(header.frame()) % 32 == 0;
        for (int tries = 0; tries < 2 && !replies->offer(body).is_ok(); ++tries) {
        }
    };
    const std::array<std::byte, 32> message{};
    const std::size_t before = test::allocations;
    for (int i = 0; i < kRounds; ++i) {
        site.turn(microseconds(20));
        site.turn(microseconds(20));
        asked += asking->offer(message).is_ok() ? 1 : 0;
        site.turn(nanoseconds(100));
        requests->poll(echo, 10);
        site[0].driver->poll_inline(site.world.clock.now());
        echoed += answers->poll([](secure::Bytes, const Header&) {}, 10);
    }
    CHECK(test::allocations == before);
    CHECK(echoed == asked);
    CHECK(lent > kRounds * 9 / 10);
}

}  // namespace fulmar::agent
