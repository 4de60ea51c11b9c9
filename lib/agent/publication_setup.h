/// What network and IPC publications have in common when one is made or shared.
/// threads: the conductor.
#pragma once

#include <cstdint>
#include <string_view>

#include "agent/conductor_services.h"
#include "agent/driver_state.h"
#include "agent/pending_add.h"
#include "layout/log_buffer.h"

namespace fulmar::agent {

/// errors: kInvalidChannel when the channel of an add contradicts the publication that it would share.
[[nodiscard]] Status check_match(
    const PublicationState& publication, const PendingAdd& add, std::int32_t term_length);

[[nodiscard]] bool spies_simulate_connection(const DriverOptions& options, const PendingAdd& add);

/// Where the log begins that an add asks for.
[[nodiscard]] std::int64_t start_position(const PendingAdd& add, std::int32_t term_length);

/// How far publishers may be ahead of readers: as asked for, at most half a term.
/// errors: kInvalidChannel when that is less than the mtu.
[[nodiscard]] Result<std::int32_t> publication_window(
    const PendingAdd& add, std::int32_t usual, std::int32_t term_length, std::int32_t mtu);

/// Fills in what the add says, and takes over its log file.
void describe_publication(ConductorServices& services, PendingAdd& add, PublicationState& publication);

/// Writes the log's metadata and where it starts. endpoint: null for IPC.
[[nodiscard]] layout::LogBuffer create_log(const DriverOptions& options, const PendingAdd& add,
    PublicationState& publication, std::int32_t term_length, std::int32_t window,
    const SendChannelEndpoint* endpoint);

/// A counter that is freed with the publication.
[[nodiscard]] observe::Counter allocate_stream_counter(ConductorServices& services,
    PublicationState& publication, std::int32_t type_id, std::string_view name, std::int64_t initial_value);
/// Frees them and gives the log back to the add. errors: kGeneric when one was not to be had.
[[nodiscard]] Status check_stream_counters(
    ConductorServices& services, PublicationState& publication, PendingAdd& add);

}  // namespace fulmar::agent
