// Runs the applications 'calm' and 'book' in one Follower. 'book' answers with its number of messages, and
// aborts where --aborts says.
#include <cstdlib>
#include <cstring>
#include <string>
#include <sys/resource.h>

#include "apps/examples/example.h"
#include "fulmar/sequencer.h"
#include "fulmar/waiter.h"

namespace pair_peer {

using namespace fulmar;
using namespace fulmar::examples;

namespace {

class Tally final : public Application {
  public:
    Tally(bool answers, std::string aborts) : answers_(answers), aborts_(std::move(aborts)) {}

    void on_message(const Sequenced& message, Turn& turn) override {
        const std::string answer = std::to_string(++count_);
        abort_at({reinterpret_cast<const char*>(message.bytes.data()), message.bytes.size()});
        if (answers_) {
            turn.reply(std::as_bytes(std::span(answer)));
        }
    }
    void on_live(std::uint64_t) override { abort_at("on_live"); }
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override { return 1; }
    void on_version(std::uint32_t version) override { abort_at("version" + std::to_string(version)); }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        writer.write(bytes_of(count_));
        return true;
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        std::memcpy(&count_, record.data(), sizeof count_);
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override {
        abort_at("state_hash");
        return count_;
    }

  private:
    void abort_at(std::string_view where) const {
        if (where == aborts_) {
            std::abort();
        }
    }

    const bool answers_;
    const std::string aborts_;
    std::uint64_t count_ = 0;
};

}  // namespace

extern "C" int pair_main(int argc, char** argv) {
    const rlimit no_core{0, 0};
    (void)::setrlimit(RLIMIT_CORE, &no_core);
    std::string dir;
    FollowerOptions options;
    options.waits_for_cluster = true;
    options.checks_snapshots = false;  // The trial of a check would meet the aborts first.
    options.sequencer.on_error = [](const Error& error) { (void)failed(error); };
    CommandLine command("Runs two applications.");
    command.add("--dir", dir, "The driver's directory");
    command.require("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.require("--replica", options.replica, "Its name");
    command.add("--aborts", options.build, "A message, on_live, state_hash, version1 or version2");
    command.parse(argc, argv);
    stop_on_signal();
    Tally calm(false, "");
    Tally book(true, options.build);
    const auto client = connect(dir, "pair").value();
    const auto follower = Follower::join(*client, options).value();
    follower->add("calm", 1, calm);
    follower->add("book", 2, book);
    Waiter waiter(*client);
    for (bool was_live = false; running && !follower->error();) {
        const Instant now = client->now();
        const int work = follower->poll(now);
        if (follower->is_live() && !std::exchange(was_live, true)) {
            std::puts("live at index");
            std::fflush(stdout);
        }
        waiter.idle(work, follower->next_due(now));
    }
    return follower->error() ? failed(*follower->error()) : 0;
}

}  // namespace pair_peer
