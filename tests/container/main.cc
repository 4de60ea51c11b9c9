// The stand-in or its caller as a process, with the arguments and the output of
// tests/interop/programs/Tally.java. usage: tally container DRIVER_DIR FOLDER BALLAST
//        tally caller DRIVER_DIR ID=HOST:PORT,...
//        tally login DRIVER_DIR ID=HOST:PORT,... STREAM CREDENTIALS [RESPONSE...]
//        tally flood DRIVER_DIR HOST:PORT OWN_HOST:PORT COUNT
// The container obeys the files `major`, `hang`, `throw`, `fail-start`, `fail-snapshot`, `write-nothing`,
// `answer-long` and `authenticate` in its folder. It writes the files `versions`, of its terms, and
// `principal` there.
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>

#include "fulmar/idle.h"
#include "tests/container/authenticator.h"
#include "tests/container/caller.h"
#include "tests/container/stand_in.h"

using namespace fulmar;
using namespace fulmar::container;

namespace {

/// Calls `step` until it returns a negative number, and prints the line of `look` whenever that has changed.
void run(Client& client, auto step, auto look) {
    BackoffIdle idle;
    std::string said;
    Instant look_at;
    for (int work = 0; work >= 0 && !client.is_closed(); work = step()) {
        idle.idle(work + client.poll());
        if (client.now() >= look_at) {
            look_at = client.now() + milliseconds(20);
            if (const std::string line = look(); line != std::exchange(said, line)) {
                std::puts(line.c_str());
                std::fflush(stdout);
            }
        }
    }
}

void run_container(Client& client, const std::filesystem::path& folder, std::size_t ballast) {
    StandIn::Habits habits{.ballast = ballast,
        .fails_start = exists(folder / "fail-start"),
        .writes_nothing = exists(folder / "write-nothing")};
    std::ifstream(folder / "major") >> habits.major;
    StandIn container(client, habits);
    bool hangs = false;
    std::optional<Authenticator> authenticator;
    std::string principal;
    std::size_t terms = 0;
    run(
        client,
        [&] {
            const int logins = authenticator && !hangs ? authenticator->poll() : 0;
            return container.has_ended() ? -1 : logins + (hangs ? 0 : container.poll());
        },
        [&] {
            hangs = exists(folder / "hang");
            if (!exists(folder / "authenticate")) {
                authenticator.reset();
            } else if (!authenticator) {
                authenticator.emplace(client);
            }
            if (std::exchange(principal, container.principal()) != container.principal()) {
                std::ofstream(folder / "principal") << principal;
            }
            habits.fails_snapshot = exists(folder / "fail-snapshot");
            habits.padding = exists(folder / "answer-long") ? 3 << 20 : 0;
            habits.throws = exists(folder / "throw");
            habits.ballast = ballast + (habits.throws ? 100'000 : 0);  // Its state differs from then on.
            if (std::exchange(terms, container.versions().size()) != container.versions().size()) {
                std::ofstream(folder / "versions")
                    << fmt::format("{}\n", fmt::join(container.versions(), " "));
            }
            const Tally& tally = container.tally();
            return fmt::format(
                R"({{"position":{},"hash":{},"requests":{},"messages":{},"timers":{},"sessions":{},"fault":"{}"}})",
                tally.position, tally.hash, tally.requests, tally.messages, tally.timers.size(),
                tally.sessions.size(), container.fault());
        });
}

void run_caller(Client& client, const std::string& members) {
    ClusterClientOptions options;
    options.ingress_endpoints = members;
    Caller caller(client, options, milliseconds(2));
    run(
        client, [&] { return caller.poll(client.now()); },
        [&] {
            return fmt::format(R"({{"answered":{},"is_sound":{},"end":"{}"}})", caller.answered,
                caller.is_sound, caller.long_end);
        });
}

/// Prints the challenges and the outcome, and keeps its session.
void run_login(Client& client, std::span<const std::string> words) {
    ClusterClientOptions options;
    options.ingress_endpoints = words[0];
    options.ingress_stream_id = std::stoi(words[1]);
    std::size_t next = 2;
    const auto shown = [&](std::size_t index) {
        return with_bytes({}, index < words.size() ? std::as_bytes(std::span(words[index])) : View());
    };
    options.credentials.initial = [&] { return shown(2); };
    options.credentials.on_challenge = [&](View challenge) {
        fmt::print("challenge {}\n",
            std::string_view(reinterpret_cast<const char*>(challenge.data()), challenge.size()));
        return shown(++next);
    };
    const auto session = ClusterClient::connect(client, options);
    if (!session) {
        return fmt::print("refused: {}\n", session.error().message);
    }
    run(
        client, [&] { return (*session)->poll(client.now()); },
        [&] { return std::string((*session)->is_open() ? "logged in" : "ended"); });
}

/// Asks for so many sessions, and answers no challenge. It repeats dropped requests, but not for so long that
/// the first ones would time out.
void run_flood(Client& client, const std::string& member, const std::string& own, int count) {
    const std::string channel = "aeron:udp?term-length=64k|endpoint=" + own;
    const auto answers = client.add_subscription(channel, 102).value();
    const auto requests = client.add_publication("aeron:udp?term-length=1m|endpoint=" + member, 101).value();
    std::int64_t asked = 0;
    int challenged = 0;
    const Instant begin = client.now();
    const auto step = [&] {
        const std::int64_t repeats = std::min<std::int64_t>((client.now() - begin).ns / seconds(1).ns, 3);
        const Message request = with_text(to_member(3, asked + 1, 102, 0), channel);
        const bool has_asked = asked < count + repeats * std::max(count - challenged, 0) &&
                               requests->offer(with_text(with_text(request, "alice"), "")).is_ok();
        asked += has_asked ? 1 : 0;
        return (has_asked ? 1 : 0) + answers->poll(
                                         [&](View answer, const Header& /*header*/) {
                                             challenged += at<std::uint16_t>(answer, 2) == 7 ? 1 : 0;
                                         },
                                         16);
    };
    run(client, step, [&] { return fmt::format("challenged {}", std::min(challenged, count)); });
}

}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> words(argv + 1, argv + argc);
    ClientOptions options;
    options.dir = words.at(1);
    options.own_thread = false;
    const auto client = Client::connect(options);
    if (!client) {
        std::fprintf(stderr, "%s\n", client.error().message.c_str());
    } else if (words.at(0) == "container") {
        run_container(**client, words.at(2), std::stoul(words.at(3)));
    } else if (words.at(0) == "flood") {
        run_flood(**client, words.at(2), words.at(3), std::stoi(words.at(4)));
    } else if (words.at(0) == "login") {
        run_login(**client, std::span(words).subspan(2));
    } else {
        run_caller(**client, words.at(2));
    }
    return 1;
}
