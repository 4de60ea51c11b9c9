/// The conductor agent: executes clients' commands, creates and ends publications and images, moves publisher
/// limits, and notices who is gone.
///
/// Clients, subscriptions, publications, images and channel endpoints are classes of their own, which know of
/// each other only what their constructors take. The conductor decodes commands (_commands), takes adds from
/// step to step
/// (_add), and does what concerns several of them: destinations (_destinations), response channels
/// (_responses), a client's end.
///
/// A command that needs a name resolved, a socket or a log file waits for the resource agent, and its
/// client's later commands wait behind it where they could refer to it. Other clients' commands, publications
/// and images are served on.
/// threads: one; the other agents are reached by queues.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "agent/client_counters.h"
#include "agent/clients.h"
#include "agent/conductor_services.h"
#include "agent/driver_state.h"
#include "agent/images.h"
#include "agent/ipc_publications.h"
#include "agent/link_counters.h"
#include "agent/network_publications.h"
#include "agent/pending_add.h"
#include "agent/pending_commands.h"
#include "agent/publication_links.h"
#include "agent/raw_streams.h"
#include "agent/receive_endpoints.h"
#include "agent/send_endpoints.h"
#include "agent/session_ids.h"
#include "agent/subscriber_links.h"
#include "agent/subscriptions.h"
#include "layout/commands.h"
#include "layout/fulmar_commands.h"
#include "wake/watched.h"

namespace fulmar::agent {

/// Of both kinds together. More are refused, with an error that names it.
/// A session with a cluster over IPC takes two.
inline constexpr std::size_t kPublicationsMax = 32 * 1024;

class Conductor {
  public:
    explicit Conductor(ConductorContext context);
    ~Conductor();
    Conductor(const Conductor&) = delete;
    Conductor& operator=(const Conductor&) = delete;

    /// One duty cycle; returns work done. Idle, it costs a few loads per queue and per publication.
    int poll(Instant now);

    /// For DriverWatch.
    void plan_sleep(bool has_silent_client, wake::Nap& nap);
    /// Whether its next cycle can wait for the network: no command has come lately, and no IPC stream has
    /// moved.
    [[nodiscard]] bool can_wait(Instant now) const { return now >= lively_until_ && ipc_limits_moved_ == 0; }

    /// A client asked for it and the validator agreed.
    [[nodiscard]] bool terminate_requested() const { return terminate_requested_; }

    /// Prepares drain(). It executes the commands that wait, and ends the subscriptions of these clients,
    /// which will read no more.
    void begin_drain(Instant now, std::span<const std::int64_t> leaving);
    /// Ends all publications, and returns what they still have to deliver. Poll all agents from this thread
    /// for as long as that is awaited.
    [[nodiscard]] transport::Backlog drain(Instant now);

    /// Takes everything from the other agents. Keep polling all of them until is_shut_down(), then destroy.
    void shut_down();
    [[nodiscard]] bool is_shut_down() const;

    // For tests and tools of this process; any time between polls.
    [[nodiscard]] std::size_t client_count() const { return clients_.size(); }
    [[nodiscard]] std::size_t network_publication_count() const { return network_publications_.size(); }
    [[nodiscard]] std::size_t ipc_publication_count() const { return ipc_publications_.size(); }
    [[nodiscard]] std::size_t subscription_count() const { return subscriptions_.size(); }
    [[nodiscard]] std::size_t image_count() const { return images_.size(); }
    [[nodiscard]] std::size_t endpoint_count() const {
        return send_endpoints_.size() + receive_endpoints_.size();
    }

  private:
    // conductor.cc: duty cycle
    void ring_others(Instant now);
    int poll_resource(Instant now);
    int poll_commands(Instant now);
    bool read_command(Instant now);
    [[nodiscard]] bool waits_in_line(std::int32_t type, std::span<const std::byte> record);
    int poll_agent_events();
    int poll_life_cycles(Instant now);
    void on_timer(Instant now);
    void on_late_poll(Instant now);
    void check_for_blocked_command(Instant now);
    void release_client(Instant now, std::int64_t client_id);
    void on_sender_event(std::int32_t type, std::span<const std::byte> record);
    void on_rejection(const Rejection& rejection, std::string_view reason);

    // conductor_commands.cc
    void on_command(Instant now, std::int32_t type, std::span<const std::byte> record);
    void dispatch(Instant now, layout::CommandType type, std::span<const std::byte> record);
    template <class Command, class Execute>
    void decode_and(std::span<const std::byte> record, layout::CommandType type, Execute&& execute);
    template <class Command>
    [[nodiscard]] bool admit_client(const Command& command);
    void on_add(PendingAdd add);
    void on_add_destination(PendingAdd::Kind kind, const layout::DestinationCommand& command);
    void on_reject_image(Instant now, const layout::RejectImage& command);
    void on_terminate(const layout::TerminateDriver& command);
    void on_next_session_id(const layout::GetNextAvailableSessionId& command);
    void on_set_fault(const layout::SetFault& command);

    // conductor_add.cc: an add command, step by step
    void advance_add(PendingAdd& add);
    void finish_add(const PendingAdd& add, Status status);
    void on_add_result(PendingAdd& add, ResourceTask& task);
    Result<AddStep> step_add(PendingAdd& add);
    Result<AddStep> step_network_publication(PendingAdd& add);
    Result<AddStep> step_ipc_publication(PendingAdd& add);
    Result<AddStep> step_network_subscription(PendingAdd& add);
    Result<AddStep> step_spy(PendingAdd& add);
    Result<AddStep> step_raw(PendingAdd& add);
    Status adopt_tagged_session(PendingAdd& add) const;
    template <class InUse>
    Status choose_session(PendingAdd& add, InUse&& in_use);
    Result<AddStep> create_publication_log(PendingAdd& add, std::int32_t term_length);
    void add_subscription(const PendingAdd& add, ReceiveChannelEndpoint* endpoint);
    void link_local(SubscriptionState& subscription);
    void discard(PendingAdd& add);

    // conductor_destinations.cc
    [[nodiscard]] Result<SendChannelEndpoint*> multi_destination_publication(std::int64_t registration_id);
    Result<AddStep> step_send_destination(PendingAdd& add);
    void on_remove_send_destination(const layout::DestinationCommand& command);
    [[nodiscard]] Result<SubscriptionState*> multi_destination_subscription(std::int64_t registration_id);
    Result<AddStep> step_receive_destination(PendingAdd& add);
    void on_remove_receive_destination(const layout::DestinationCommand& command);
    void on_remove_destination_by_id(const layout::RemoveDestinationById& command);

    // conductor_responses.cc
    Status check_response(PendingAdd& add) const;
    void answer_image(const NetworkPublicationState& publication);
    void answer_ipc(const IpcPublicationState& response);
    void on_response_named(const ResponseNamed& named);
    void on_response_connected(const ResponseConnected& connected);

    ConductorContext context_;
    ConductorServices services_;
    const DriverOptions& options_;
    bool terminate_requested_ = false;
    bool shutting_down_ = false;

    Clients clients_;
    ClientCounters client_counters_;
    SubscriberLinks subscriber_links_;
    Subscriptions subscriptions_;
    SessionIds session_ids_;
    SendEndpoints send_endpoints_;
    ReceiveEndpoints receive_endpoints_;
    NetworkPublications network_publications_;
    IpcPublications ipc_publications_;
    PublicationLinks publication_links_;
    Images images_;
    RawStreams raw_streams_;
    LinkCounters link_counters_;

    PendingCommands pending_;
    observe::Counter unknown_keys_;
    std::vector<std::byte> record_;  ///< private copy of the command being decoded

    Instant last_poll_;
    Instant next_life_cycle_;
    Instant next_timer_;
    std::int64_t epoch_offset_ms_ = 0;  // Only the timer reads the wall clock.
    int ipc_limits_moved_ = 0;          ///< in the last cycle
    Instant lively_until_;              ///< life cycles take their next steps soon after any change
    bool has_told_clients_ = false;     ///< since the last sleep
    bool started_ = false;
    std::uint64_t commands_read_ = 0;
    std::uint64_t commands_read_before_ = 0;  ///< at the last progress check
    Instant ring_progress_;
    std::int64_t ring_corruptions_ = 0;
};

}  // namespace fulmar::agent
