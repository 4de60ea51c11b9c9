// A visitor for tests. It prints what a member describes, or copies its log or one of its snapshots to a
// file.
#include <chrono>
#include <cstdio>
#include <fstream>
#include <string>
#include <thread>

#include "apps/examples/example.h"
#include "cluster/visit_description.h"
#include "cluster_client/visit_download.h"
#include "cluster_client/visit_log.h"

namespace visits_peer {

using namespace fulmar;
using namespace fulmar::cluster_client;
using namespace fulmar::examples;

namespace {

int refused(const VisitResult& result) {
    std::fprintf(stderr, "fault %d: %s\n", static_cast<int>(result.fault), result.text.c_str());
    return 1;
}

void pause_if_idle(int work) {
    if (work == 0) {
        std::this_thread::sleep_for(std::chrono::microseconds(50));
    }
}

bool append(std::ofstream& file, std::span<const std::byte> bytes) {
    file.write(reinterpret_cast<const char*>(bytes.data()), std::ssize(bytes));
    return true;
}

int describe(Client& client, Visitor& visitor, VisitTarget target) {
    const VisitId id = visitor.ask(target, encode_visit<cluster::Describe>([](auto&) {}));
    std::optional<VisitResult> result;
    while (!(result = visitor.take(id))) {
        pause_if_idle(visitor.poll(client.now()));
    }
    const auto description = cluster::decode_description(result->bytes);
    if (!description) {
        return refused(*result);
    }
    std::string snapshots;
    for (const auto& each : description->snapshots) {
        snapshots += (snapshots.empty() ? "[" : ",[") + std::to_string(each.position) + "," +
                     std::to_string(each.length) + "]";
    }
    std::printf(R"({"member":%d,"level":%d,"branches":%zu,"commit":%s,"sequencer":%d,"snapshots":[%s]})"
                "\n",
        description->member_id, static_cast<int>(description->history.level),
        description->history.branches.size(), std::to_string(description->commit_position).c_str(),
        static_cast<int>(description->is_sequencer), snapshots.c_str());
    return 0;
}

int copy_log(Client& client, LogDownload& download, std::int64_t until, std::ofstream& file) {
    while (download.position() < until && !download.failure()) {
        pause_if_idle(download.poll(client.now(),
            [&](std::int64_t, std::span<const std::byte> frames) { return append(file, frames); }));
    }
    const auto& failure = download.failure();
    return failure ? refused(*failure) : 0;
}

int copy_snapshot(
    Client& client, Visitor& visitor, VisitTarget target, std::int64_t position, std::ofstream& file) {
    ChunkDownload download(visitor, target, [position](std::int64_t offset, std::int32_t max) {
        return encode_visit<cluster::ReadSnapshot>([&](sbe::Encoder<cluster::ReadSnapshot>& read) {
            read.set<"position">(position).set<"offset">(offset).set<"max">(max);
        });
    });
    while (!download.is_done() && !download.failure()) {
        pause_if_idle(download.poll(
            client.now(), [&](std::span<const std::byte> bytes) { return append(file, bytes); }));
    }
    const auto& failure = download.failure();
    return failure ? refused(*failure) : 0;
}

}  // namespace

extern "C" int visits_peer_main(int argc, char** argv) {
    std::string dir;
    std::string login;
    std::string out;
    std::int32_t member = -1;
    std::int64_t log_until = -1;
    std::int64_t snapshot = -1;
    std::uint64_t history = 0;
    Visitor::Options options{.members = "", .channel = "aeron:udp?endpoint=127.0.0.1:0", .is_bulk = true};
    CommandLine command("A visitor for tests.");
    command.add("--dir", dir, "The driver's directory");
    command.require("--members", options.members, "0=host:port,1=host:port,...");
    command.add("--member", member, "The member to ask");
    command.add("--login", login, "PRINCIPAL:SECRET");
    command.add("--log-until", log_until, "Copies the log up to this position");
    command.add("--history", history, "The low half of the history that the log must have");
    command.add("--snapshot", snapshot, "Copies the snapshot at this position");
    command.add("--out", out, "The file for the copy");
    command.parse(argc, argv);
    if (!login.empty()) {
        options.credentials.initial = [&login] {
            const auto bytes = std::as_bytes(std::span(login));
            return std::vector(bytes.begin(), bytes.end());
        };
    }
    const auto client = connect(dir, "visits_peer");
    if (!client) {
        return failed(client.error());
    }
    Visitor visitor(**client, options);
    const VisitTarget target = member < 0 ? VisitTarget::any() : VisitTarget::member(member);
    std::ofstream file(out, std::ios::binary);
    if (log_until >= 0) {
        LogDownload download(visitor, target, 0, {0, history});
        return copy_log(**client, download, log_until, file);
    }
    return snapshot >= 0 ? copy_snapshot(**client, visitor, target, snapshot, file)
                         : describe(**client, visitor, target);
}

}  // namespace visits_peer
