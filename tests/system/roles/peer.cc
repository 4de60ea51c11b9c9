// A client that sets no `peer=`, as a stock one does.
//
// usage: roles_peer DIRECTORY tell CHANNEL STREAM ANSWER_CHANNEL ANSWER_STREAM
//        roles_peer DIRECTORY merge ARCHIVE_CHANNEL FEED...
//
// `tell` sends each line of hexadecimal digits in its input as a message, and prints each answer likewise.
// `merge` replays recording 0, merges it with the first feed, and then adds the others. It prints `merged`,
// and the position after each message.
#include <cstdio>
#include <iostream>
#include <poll.h>
#include <string>
#include <unistd.h>
#include <vector>

#include "apps/examples/example.h"
#include "fulmar/archive/replay_merge.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/idle.h"

namespace roles_peer {

namespace {

using namespace fulmar;
using Words = std::vector<std::string>;

constexpr std::int32_t kFeedStream = 110;

std::vector<std::byte> from_hex(const std::string& line) {
    std::vector<std::byte> bytes;
    for (std::size_t at = 0; at + 1 < line.size(); at += 2) {
        bytes.push_back(static_cast<std::byte>(std::stoi(line.substr(at, 2), nullptr, 16)));
    }
    return bytes;
}

Status tell(Client& client, const Words& words) {
    FULMAR_TRY(answers, client.add_subscription(words[2], std::stoi(words[3])));
    FULMAR_TRY(requests, client.add_exclusive_publication(words[0], std::stoi(words[1])));
    FragmentAssembler print([](std::span<const std::byte> message, const Header& /*header*/) {
        for (const std::byte each : message) {
            std::printf("%02x", static_cast<unsigned>(each));
        }
        std::printf("\n");
    });
    (void)std::setvbuf(stdin, nullptr, _IONBF, 0);  // Otherwise poll() would miss buffered lines.
    std::vector<std::byte> request;
    while (examples::running) {
        pollfd input{.fd = request.empty() ? STDIN_FILENO : -1, .events = POLLIN, .revents = 0};
        if (std::string line; ::poll(&input, 1, 5) > 0 && std::getline(std::cin, line)) {
            request = from_hex(line);
        }
        if (!request.empty() && requests->offer(request).is_ok()) {
            request.clear();
        }
        (void)client.poll();
        answers->poll(print, 100);
    }
    return Done{};
}

Status merge(Client& client, const Words& words) {
    ArchiveClientOptions options;
    options.control_request_channel = words[0];
    auto archive = ArchiveClient::connect(client, options);
    if (!archive) {
        return fail(ErrorCode::kGeneric, archive.error().message);
    }
    FULMAR_TRY(feed, client.add_subscription("aeron:udp?control-mode=manual|session-id=7107", kFeedStream));
    const auto start = (*archive)->start_position(0);
    if (!start) {
        return fail(ErrorCode::kGeneric, start.error().message);
    }
    auto merging = ReplayMerge::create(**archive, *feed,
        {.recording_id = 0,
            .start_position = *start,
            .replay_channel = "aeron:udp?session-id=7107",
            .live_destination = words[1],
            .progress_timeout = seconds(30)});
    if (!merging) {
        return fail(ErrorCode::kGeneric, merging.error().message);
    }
    const auto print = [](std::span<const std::byte> /*message*/, const Header& header) {
        std::printf("%lld\n", static_cast<long long>(header.position()));
    };
    BackoffIdle idle;
    while (examples::running && !(*merging)->is_merged()) {
        idle.idle((*merging)->poll(print, 100) + client.poll());
        if ((*merging)->has_failed()) {
            return fail(ErrorCode::kGeneric, (*merging)->error()->message);
        }
    }
    for (const std::string& other : std::span(words).subspan(2)) {
        FULMAR_TRY_VOID(feed->add_destination(other));
    }
    std::printf("merged\n");
    Image* image = (*merging)->image();
    while (examples::running && !image->is_closed()) {
        idle.idle(image->poll(print, 100) + client.poll());
    }
    return examples::running ? fail(ErrorCode::kGeneric, "the merged image has ended") : Status(Done{});
}

}  // namespace

extern "C" int roles_peer_main(int argc, char** argv) {
    const Words words(argv, argv + argc);
    const bool tells = argc == 7 && words[2] == "tell";
    if (!tells && (argc < 5 || words[2] != "merge")) {
        std::fprintf(stderr, "usage: roles_peer DIRECTORY tell|merge ...\n");
        return 2;
    }
    examples::stop_on_signal();
    (void)std::setvbuf(stdout, nullptr, _IOLBF, 0);
    auto client = examples::connect(words[1], "roles_peer");
    if (!client) {
        return examples::failed(client.error());
    }
    const Status done = (tells ? tell : merge)(**client, {words.begin() + 3, words.end()});
    return done ? 0 : examples::failed(done.error());
}

}  // namespace roles_peer
