/// Adds in progress, and the commands that a client has sent since. One client's commands stay in order, and
/// nobody else waits for them.
///
/// Exclusive publications without a tag and destinations of publications are the exception: no other add can
/// refer to them before they are there, so their client's next adds go on beside them. A program that serves
/// many others, each by a stream of its own, waits for none of their names.
///
/// An add whose name server is slow delays only the commands that refer to it.
/// threads: the conductor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "agent/pending_add.h"

namespace fulmar::agent {

class PendingCommands {
  public:
    /// What one client may have waiting: more than the adds of as many subscriptions as a driver holds.
    /// units: bytes
    static constexpr std::size_t kWaitingMax = 16 * 1024 * 1024;
    /// So many adds of one client may be in progress at a time.
    static constexpr std::size_t kAddsMax = 64;

    struct Command {
        std::int32_t type = 0;
        std::vector<std::byte> record;
    };

    [[nodiscard]] bool empty() const { return clients_.empty(); }
    [[nodiscard]] bool has(std::int64_t client_id) const { return find(client_id) != nullptr; }

    /// Whether the client's next command has to wait for what is in progress.
    [[nodiscard]] bool must_wait(std::int64_t client_id, std::int32_t type) const;
    /// Its command did not have to wait.
    void start(PendingAdd add);
    /// The add that waits for a task of the resource agent, or null.
    [[nodiscard]] PendingAdd* find_by_task(std::uint64_t task_id);
    /// Calls step(add) for each that waits for no task. It may finish the add.
    template <class Step>
    void step_ready(Step&& step);
    [[nodiscard]] PendingAdd finish(const PendingAdd& add);

    /// Keeps a command of a client that has something here.
    /// errors: kResourceTemporarilyUnavailable when too much of it waits.
    [[nodiscard]] Status defer(std::int64_t client_id, std::int32_t type, std::span<const std::byte> record);
    /// The next command that has to wait no more.
    [[nodiscard]] std::optional<Command> next(Instant now);
    /// The driver ends: commands that wait get no answer.
    void drop_waiting();

  private:
    struct Client {
        std::int64_t id = 0;
        std::vector<std::unique_ptr<PendingAdd>> adds;
        std::deque<Command> waiting;
        std::vector<Command> parked;  ///< These refer to a slow add, and come first when an add has finished.
        std::size_t waiting_bytes = 0;

        /// A command of this type goes on beside what is in progress.
        [[nodiscard]] bool lets_pass(std::int32_t type, Instant now = {}) const;
    };

    [[nodiscard]] Client* find(std::int64_t client_id) const;
    void forget_idle();

    /// By pointer, since steps hold on to an add while others start.
    std::vector<std::unique_ptr<Client>> clients_;
};

template <class Step>
void PendingCommands::step_ready(Step&& step) {
    for (const auto& client : clients_) {
        for (std::size_t i = 0; i < client->adds.size();) {
            const PendingAdd* add = client->adds[i].get();
            if (add->task_id == 0) {
                step(*client->adds[i]);
            }
            const bool is_there = i < client->adds.size() && client->adds[i].get() == add;
            i += is_there ? 1 : 0;
        }
    }
    forget_idle();
}

}  // namespace fulmar::agent
