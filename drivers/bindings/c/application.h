/// An Application that calls a C program's table.
/// threads: one.  errors: a failed callback becomes an exception.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/bindings/c/loans.h"
#include "fulmar/application.h"
#include "fulmar/c.h"
#include "sequencer/application/records_hash.h"

namespace fulmar::c {

/// A checked copy of a caller's factory.
struct Factory {
    /// errors: it raises.
    explicit Factory(const fulmar_factory* given);

    fulmar_factory table;
    std::string name;
    std::string build;
    std::vector<std::string> check_command;
    std::vector<std::string> check_environment;
};

/// Tells a replica or a bench about its applications' calls.
struct Observer {
    /// Receives the lines of a failure after the first.
    std::function<void(std::string_view lines)> on_trace;
    /// If it is set, it receives each state hash and each record of a snapshot.
    std::function<void(std::span<const std::byte>)> on_state{};
    /// If true, a refusal that the application has no callback for counts as a failure.
    bool is_strict = false;
    /// FULMAR_NO_MEMORY or FULMAR_INTERRUPTED, once a callback has returned that.
    fulmar_status abandoned = FULMAR_OK;
};

class TableApplication final : public Application, public sequencer::RecordsHash {
  public:
    /// The observer outlives it.  errors: it throws a std::exception.
    TableApplication(const Factory& factory, Observer& observer);
    ~TableApplication() override;
    TableApplication(const TableApplication&) = delete;
    TableApplication& operator=(const TableApplication&) = delete;

    [[nodiscard]] bool has_own_hash() const override { return table_.state_hash != nullptr; }
    [[nodiscard]] std::uint64_t hash_of_records() const override;

    void on_message(const Sequenced& message, Turn& turn) override;
    void on_timer(std::uint64_t timer, Turn& turn) override;
    void on_source(const SequencerSource& source, SourceEvent event, Turn& turn) override;
    void on_skipped(const Sequenced& message, Turn& turn) override;
    void on_live(std::uint64_t index) override;
    void on_version(std::uint32_t version) override;
    bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) override;
    Result<bool> take_older_snapshot(
        std::uint32_t version, SnapshotWriter& writer, std::size_t bytes_wanted) override;
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) override;
    [[nodiscard]] std::uint64_t state_hash() const override;
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override;
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override;
    [[nodiscard]] std::optional<std::uint64_t> hash_interval() const override;

  private:
    [[gnu::cold]] void on_refused(const fulmar_message& message, Turn& turn);
    /// Calls the callback, unless it is null, with the arguments and a handle of the turn.
    template <class Callback, class... Arguments>
    void in_turn(Callback callback, Turn& turn, Arguments... arguments);
    /// Calls write(writer's handle, is_complete).
    template <class Write>
    [[nodiscard]] Result<bool> with_writer(SnapshotWriter& writer, Write&& write) const;
    [[nodiscard]] bool write_state(SnapshotWriter& writer, std::size_t bytes_wanted) const;

    void check(fulmar_status status) const {
        if (status != FULMAR_OK) [[unlikely]] {
            throw_failure(status);
        }
    }
    [[noreturn, gnu::cold]] void throw_failure(fulmar_status status) const;
    /// Returns the failure's first line.  errors: it throws if the process cannot go on.
    [[nodiscard]] std::string explain(fulmar_status status) const;

    Observer& observer_;
    void* self_ = nullptr;
    fulmar_application table_{};
    Lender<Turn> turns_;
    Lender<SnapshotWriter> writers_;
};

}  // namespace fulmar::c
