/// The calls whose instructions are counted: each runs in a function `measured_...`, which callgrind is told
/// to look at. All answer how many messages went through it.
/// threads: one.
#pragma once

#include <cstdint>

#include "fulmar/sequencer.h"

namespace fulmar::instructions {

/// Offers, the sender's turns, the receiver's turns and polls of one stream.
[[nodiscard]] std::int64_t send_stream(bool is_exclusive);
/// Duty cycles of two drivers that so many streams join, on which nobody sends.
[[nodiscard]] std::int64_t idle(int streams);
/// Commands to a cluster of three members, and their replies: every turn of everybody.
[[nodiscard]] std::int64_t command_cluster();
/// Messages of a gateway into a sequencer's order, and an application's answers, which count as well. The
/// first of the followers runs the application, and the others only follow.
[[nodiscard]] std::int64_t sequence(int followers, bool has_backup, std::int32_t mtu = 1408);
/// The same for a gateway that gets its inbox, while so many other gateways are open and idle.
[[nodiscard]] std::int64_t sequence_to_inbox(int idle_gateways);
/// One request at a time from a requester, with every turn of everybody until its answer, also the empty
/// ones. is_eager: the application is an eager replica on the leader's driver.
[[nodiscard]] std::int64_t request_alone(bool is_eager, Reads reads);
/// The same as sequence(), until a backup has written all of them.
[[nodiscard]] std::int64_t back_up();
/// Single messages from a gateway to an application and back. It prints the hops
/// of each, and callgrind dumps each turn (series.py).
void pass_in_series(bool has_inbox);
/// Records through the rings between threads.
std::int64_t pass_rings();

}  // namespace fulmar::instructions
