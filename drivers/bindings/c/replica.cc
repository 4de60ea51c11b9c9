// The C library's replica: a ReplicaProgram that runs a table of callbacks.
#include <algorithm>
#include <utility>

#include "drivers/bindings/c/application.h"
#include "drivers/bindings/c/handles.h"
#include "drivers/bindings/c/options.h"
#include "drivers/bindings/c/own_driver.h"
#include "drivers/output/output.h"
#include "drivers/sequencer_runtime/replica_program.h"

namespace fulmar::c {
namespace {

/// The replica whose callbacks this thread may be in.
constinit thread_local const fulmar_replica* polled_replica = nullptr;

std::vector<std::string> arguments_of(int argc, const char* const* argv) {
    if (argc < 1) {
        raise(FULMAR_INVALID, "argc is not positive: give at least the program's name");
    }
    std::vector<std::string> words;
    for (const char* word : std::span(&required(argv, "argv"), static_cast<std::size_t>(argc))) {
        words.emplace_back(&required(word, "a word of argv"));
    }
    return words;
}

void print_trace(std::string_view lines) {
    while (!lines.empty()) {
        std::string line(lines.substr(0, lines.find('\n')));
        lines.remove_prefix(std::min(lines.size(), line.size() + 1));
        std::ranges::replace(line, '\t', ' ');
        drivers::print_error_line(line);
    }
}

class ReplicaObject final : public Object {
  public:
    static constexpr Kind kKind = Kind::kReplica;

    ReplicaObject(const fulmar_factory* factory, int argc, const char* const* argv)
        : Object(kKind, std::make_shared<Turnstile>()),
          factory_(factory),
          program_({factory_.name, factory_.table.version, arguments_of(argc, argv),
              {factory_.build, factory_.check_command, factory_.check_environment},
              [this](std::string& dir, const drivers::Sealing& sealing) -> Status {
                  FULMAR_TRY(driver, OwnDriver::unless_found(dir, sealing));
                  own_driver_ = std::move(driver);
                  return Done{};
              }}) {}

    /// These return the exit status, once there is one.
    std::optional<int> begin() {
        has_begun_ = true;
        try {
            application_.emplace(factory_, observer_);
        } catch (const std::exception& thrown) {
            return status_ = program_.begin_unconstructed(thrown.what());
        }
        return status_ = program_.begin(*application_, application_->has_own_hash()
                                                           ? drivers::SnapshotChecks::kInNewRun
                                                           : drivers::SnapshotChecks::kImpossible);
    }
    std::optional<int> poll() {
        if (status_ || (!has_begun_ && begin())) {
            return status_;
        }
        status_ = program_.poll();
        if (!status_ && observer_.abandoned != FULMAR_OK && had_time_to_report()) {
            drivers::print_error_line("the application '" + factory_.name +
                                      "' has run out of memory or was interrupted, so this replica ends");
            status_ = 1;
        }
        return status_;
    }
    void wait(std::int64_t timeout_ns) {
        const Instant deadline = deadline_of(timeout_ns, program_);
        if (has_begun_ && !status_) {
            program_.wait(deadline);
        }
    }

    void rouse() override { program_.stop(); }
    [[nodiscard]] drivers::ReplicaProgram& program() { return program_; }

  private:
    /// A replica tells the leader, and ends by itself. But it would outlive a failed snapshot or hash.
    [[nodiscard]] bool had_time_to_report() {
        end_at_ = earlier(end_at_, program_.now() + seconds(2));
        return observer_.abandoned == FULMAR_INTERRUPTED || program_.now() >= end_at_;
    }

    const Factory factory_;
    Observer observer_{print_trace};
    std::optional<TableApplication> application_;
    std::shared_ptr<OwnDriver> own_driver_;
    drivers::ReplicaProgram program_;
    bool has_begun_ = false;
    Instant end_at_ = Instant::never();
    std::optional<int> status_;
};

}  // namespace
}  // namespace fulmar::c

using namespace fulmar::c;

int fulmar_follow(const fulmar_factory* factory, int argc, const char* const* argv) {
    int exit_status = 1;
    const fulmar_status status = guarded([&] {
        ReplicaObject replica(factory, argc, argv);
        const std::optional<int> begun = replica.begin();
        exit_status =
            begun ? *begun
                  : fulmar::drivers::run_until_signal([&] { return replica.poll(); }, replica.program());
    });
    if (status != FULMAR_OK) {
        fulmar::drivers::print_error_line(fulmar_last_error()->text);
    }
    return exit_status;
}

fulmar_status fulmar_replica_open(
    const fulmar_factory* factory, int argc, const char* const* argv, fulmar_replica** replica) {
    return guarded([&] {
        auto& handle = result(replica);
        open_handle(std::make_unique<ReplicaObject>(factory, argc, argv), handle);
    });
}

fulmar_status fulmar_replica_poll(fulmar_replica* replica, int* exit_status) {
    const fulmar_replica* const before = std::exchange(polled_replica, replica);
    const fulmar_status status = guarded([&] {
        int& found = result(exit_status) = 1;
        const std::optional<int> end = Use<ReplicaObject>(replica)->poll();
        found = end.value_or(0);
        return end ? refuse(FULMAR_ENDED, "the replica has ended: close it", fulmar::EndReason::kClosed)
                   : FULMAR_OK;
    });
    polled_replica = before;
    return status;
}

fulmar_status fulmar_replica_wait(fulmar_replica* replica, int64_t timeout_ns) {
    return guarded([&] { Use<ReplicaObject>(replica)->wait(timeout_ns); });
}

void fulmar_replica_stop(fulmar_replica* replica) {
    if (const Pin pin(replica, Kind::kReplica); pin.object() != nullptr) {
        pin.object()->rouse();
    }
}

void fulmar_replica_close(fulmar_replica* replica) {
    replica == polled_replica ? fulmar_replica_stop(replica) : close_handle(replica, Kind::kReplica);
}

int fulmar_is_snapshot_check() {
    return fulmar::is_snapshot_check() ? 1 : 0;
}
