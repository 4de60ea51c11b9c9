// Publications, subscriptions, and a session with a cluster.
#include <cstdio>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "rig.h"

namespace c_test {
namespace {

void offer(const Client& client, fulmar_publication* publication, const std::string& text) {
    fulmar_status status = FULMAR_OK;
    while ((status = fulmar_publication_offer(publication, text.data(), text.size(), nullptr)) != FULMAR_OK) {
        REQUIRE_MESSAGE((status == FULMAR_BACK_PRESSURED || status == FULMAR_NOT_CONNECTED), last_text());
        REQUIRE_OK(fulmar_client_wait(client.handle, FULMAR_FOREVER));
    }
}

}  // namespace

TEST_CASE("c streams: messages come whole, and each refusal has its status") {
    const Client writer;
    const Client reader;
    fulmar_publication* publication = nullptr;
    fulmar_subscription* subscription = nullptr;
    expect_error(
        fulmar_publication_open(writer.handle, "aeron:smoke", 1, &publication), FULMAR_INVALID, "smoke");
    expect_error(fulmar_subscription_open(reader.handle, nullptr, 1, &subscription), FULMAR_INVALID, "NULL");
    REQUIRE_OK(fulmar_publication_open(writer.handle, "aeron:ipc?term-length=1m", 1, &publication));
    expect_error(
        fulmar_publication_offer(publication, "x", 1, nullptr), FULMAR_NOT_CONNECTED, "start fulmard");
    REQUIRE_OK(fulmar_subscription_open(reader.handle, "aeron:ipc", 1, &subscription));
    const std::vector<std::string> texts{"first", "", std::string(100'000, 'y')};
    for (const std::string& text : texts) {
        offer(writer, publication, text);
    }
    const auto received = collect(reader, fulmar_subscription_poll, subscription, texts.size());
    for (std::size_t i = 0; i < texts.size(); ++i) {
        CHECK(received[i].text == texts[i]);
    }
    const std::string too_long(200'000, 'z');
    expect_error(fulmar_publication_offer(publication, too_long.data(), too_long.size(), nullptr),
        FULMAR_TOO_LONG, "131072");
    fulmar_status status = FULMAR_OK;
    while (status == FULMAR_OK) {
        status = fulmar_publication_offer(publication, too_long.data(), 1000, nullptr);
    }
    CHECK(status == FULMAR_BACK_PRESSURED);
    fulmar_client_close(writer.handle);
    fulmar_client_close(reader.handle);
    const fulmar_batch* batch = nullptr;
    REQUIRE_OK(fulmar_subscription_poll(subscription, &batch));
    CHECK(batch->count > 0);
    fulmar_publication_close(publication);
    fulmar_subscription_close(subscription);
}

TEST_CASE("c streams: an offer of many counts what it has written before each refusal") {
    const Client client;
    fulmar_publication* publication = nullptr;
    fulmar_subscription* subscription = nullptr;
    REQUIRE_OK(fulmar_subscription_open(client.handle, "aeron:ipc", 3, &subscription));
    REQUIRE_OK(fulmar_publication_open(client.handle, "aeron:ipc?term-length=64k", 3, &publication));
    offer(client, publication, "first");
    const std::string too_long(9000, 'z');
    const std::vector<fulmar_bytes> messages{
        {"a", 1}, {nullptr, 0}, {too_long.data(), 5000}, {too_long.data(), 9000}, {"b", 1}, {nullptr, 1}};
    std::size_t taken = 9;
    REQUIRE_OK(fulmar_publication_offer_many(publication, nullptr, 0, &taken));
    CHECK(taken == 0);
    expect_error(
        fulmar_publication_offer_many(publication, messages.data(), 6, &taken), FULMAR_TOO_LONG, "9000");
    CHECK(taken == 3);
    expect_error(fulmar_publication_offer_many(publication, &messages[4], 2, &taken), FULMAR_INVALID, "NULL");
    CHECK(taken == 1);
    const std::vector<fulmar_bytes> flood(2000, {"c", 1});
    CHECK(fulmar_publication_offer_many(publication, flood.data(), flood.size(), &taken) ==
          FULMAR_BACK_PRESSURED);
    CHECK(taken > 256);
    const auto received = collect(client, fulmar_subscription_poll, subscription, 5 + taken);
    REQUIRE(received.size() == 5 + taken);
    CHECK(received[1].text + received[2].text + received[3].text + received[4].text + received[5].text ==
          "a" + too_long.substr(0, 5000) + "bc");
    fulmar_publication_close(publication);
    fulmar_subscription_close(subscription);
}

TEST_CASE("c streams: a program that ends at once loses nothing, and an event loop gets it all") {
    constexpr int kCount = 20'000;
    bool closes = false;
    SUBCASE("after a close") {
        closes = true;
    }
    SUBCASE("with open handles") {}
    const std::string channel = "aeron:udp?endpoint=127.0.0.1:" + variable("FREE_PORT");
    (void)std::fflush(nullptr);
    const pid_t child = ::fork();
    const Client client;
    if (child == 0) {
        fulmar_publication* publication = nullptr;
        REQUIRE_OK(fulmar_publication_open(client.handle, channel.c_str(), 1, &publication));
        for (int number = 0; number < kCount; ++number) {
            offer(client, publication, std::to_string(number));
        }
        if (closes) {
            fulmar_publication_close(publication);
            fulmar_client_close(client.handle);
        }
        std::exit(0);  // NOLINT(concurrency-mt-unsafe): the library's handler for the exit is the subject
    }
    fulmar_subscription* subscription = nullptr;
    REQUIRE_OK(fulmar_subscription_open(client.handle, channel.c_str(), 1, &subscription));
    pollfd ready{.events = POLLIN};
    REQUIRE_OK(fulmar_client_descriptor(client.handle, &ready.fd));
    for (int next = 0, may_block = 0; next < kCount;) {
        const fulmar_batch* batch = nullptr;
        REQUIRE_OK(fulmar_subscription_poll(subscription, &batch));
        for (std::size_t i = 0; i < batch->count; ++i) {
            REQUIRE(text_of(*batch->messages[i]) == std::to_string(next++));
        }
        REQUIRE_OK(fulmar_client_may_block(client.handle, &may_block));
        REQUIRE((may_block == 0 || ::poll(&ready, 1, -1) == 1));
    }
    int status = -1;
    CHECK((::waitpid(child, &status, 0) == child && status == 0));
    fulmar_subscription_close(subscription);
}

TEST_CASE("c cluster: commands and questions each end once, under numbers of their own") {
    const Client client({"members=" + variable("SERVICE_MEMBERS")});
    fulmar_cluster* cluster = nullptr;
    expect_error(
        fulmar_cluster_open(client.handle, Options{"term-length=3"}.get(), &cluster), FULMAR_ENDED, "term");
    REQUIRE_OK(fulmar_cluster_open(client.handle, nullptr, &cluster));
    std::uint64_t command = 0;
    std::uint64_t question = 0;
    REQUIRE_OK(fulmar_cluster_send(cluster, "do", 2, &command));
    REQUIRE_OK(fulmar_cluster_read(cluster, "ask", 3, &question));
    CHECK(command != question);
    for (const Kept& end : collect(client, fulmar_cluster_poll, cluster, 2)) {
        CHECK(end.kind == FULMAR_ANSWERED);
        CHECK(end.number == (end.text == "do" ? command : question));
    }
    const std::string too_long(1 << 20, 'x');
    expect_error(fulmar_cluster_send(cluster, too_long.data(), too_long.size(), nullptr), FULMAR_TOO_LONG,
        "term-length");
    std::size_t open = 0;
    while (fulmar_cluster_send(cluster, "x", 1, nullptr) == FULMAR_OK) {
        ++open;
    }
    expect_error(fulmar_cluster_send(cluster, "x", 1, nullptr), FULMAR_BACK_PRESSURED, "poll");
    CHECK(collect(client, fulmar_cluster_poll, cluster, open).size() == open);
    fulmar_cluster_close(cluster);
}

}  // namespace c_test
