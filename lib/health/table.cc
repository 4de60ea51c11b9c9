#include "health/table.h"

#include <algorithm>
#include <array>
#include <functional>

namespace fulmar::health {
namespace {

using enum About;
using enum Severity;

constexpr std::string_view kClaimRemedy =
    "[[{?no_room}make room on the member's disk, which sets that limit|"
    "{?login}{?sequencer}see that `fulmar backup run` runs and keeps up, or end its claim with "
    "<sequencer retire {subject}>|"
    "see that `fulmar backup run` runs and keeps up, or end its claim with <backup retire {subject} "
    "--members {members}>|{?backup}see that `fulmar backup run` runs and keeps up|"
    "{?lost}{?idle}only a replica with a later snapshot in its folder can still run|"
    "{?lost}keep its replicas running until one has taken a snapshot|"
    "{?unregistered}run a replica that takes snapshots|"
    "see that a replica runs and can take a snapshot, which one with --from-start cannot]]"
    "[[{?idle}; if it is gone for good, give up its state with <sequencer retire {subject}>]]";

constexpr auto kTable = std::to_array<KindRow>({
    // A cluster as a whole
    {Kind::kSuperseded, "superseded", kCritical, kCluster, "fulmar_cluster_superseded",
        "FulmarClusterSuperseded",
        "[[{?second}this cluster was founded by a member of an older one|"
        "{?rival}another cluster was recovered from the same history|"
        "{?export}another cluster was recovered from this one|"
        "another cluster has taken its place]], so {it} has suspended itself",
        "[[{?rival}stop the one that is to go, and run <cluster resume> in the other; in the stopped one, "
        "{export}restart the members with empty directories|"
        "{export}restart its members with empty directories, and follow the other leader's status; to "
        "keep this cluster instead, stop the other one, move its directories aside, and run <cluster "
        "resume>|<cluster status> says what to do]]"},
    {Kind::kNeedsRecovery, "needs_recovery", kCritical, kCluster, "fulmar_cluster_needs_recovery",
        "FulmarClusterNeedsRecovery",
        "too many members have [[{?memory}restarted under durability `memory`|"
        "other disks than this member's log names]], so no leader can be elected",
        "[[see <cluster status --members {members}>; only if no member leads, stop all and run `fulmar "
        "cluster recover DIR` with each `dir` that is left; otherwise stop this member, move the directory "
        "aside, keep it, and start again|if no member leads, <cluster status> says how to recover]]"},
    {Kind::kNoQuorum, "no_quorum", kCritical, kCluster, "fulmar_cluster_failures_bearable",
        "FulmarClusterWithoutQuorum",
        "[[{?all}nothing is committed, because durability `all` waits for a missing voter|"
        "member {leaderless} reaches neither a leader nor enough members for an election|too few members are left to go on]][[, since {missing} cannot be reached]]",
        "[[{?all}start that member, or remove it|"
        "{?unrouted}start what is down, and check the DPDK port's router and prefix, as the further troubles say|"
        "start what is down in zone {zone}, or check the line to it; as a last resort, keep that zone stopped "
        "and take over with `fulmar cluster takeover --to ZONE`, which loses the messages that only that zone has|"
        "{?missing}start what is down, or check the network|"
        "{?root}<cluster status> shows who is missing]]"},
    {Kind::kNoCommits, "no_commits", kCritical, kCluster, "fulmar_cluster_stall",
        "FulmarClusterCommitsNothing",
        "the leader gets no work done[[{?not_received}, because too few members receive its log|"
        "{?not_acknowledged}, because too few members acknowledge its log|"
        "{?own_disk}, because its disk does not finish a write|"
        "{?not_applied}, because it has not applied the committed log yet|"
        "{?apart}, because it differs from a quorum]]",
        "[[{?throttled}remove the CPU quota that pauses a member, or raise it|"
        "{?not_received}check that UDP passes both ways at the members' ports for the log, which are 2 and "
        "3 above those in [members]|{?not_acknowledged}check the other members' disks, and that UDP passes "
        "both ways at their ports for the log, which are 2 and 3 above those in [members]|"
        "{?own_disk}check the disk of member {leading}|"
        "{?not_applied}wait while it replays its log or takes a snapshot|{?apart}<cluster status> says how|"
        "{?of_leader}its own status says why|see <errors> on member {leading}, and restart it if that lasts|"
        "see <errors> on the leader]]"},
    {Kind::kNoSpareVoter, "no_spare_voter", kWarning, kCluster, "fulmar_cluster_failures_bearable",
        "FulmarClusterCannotBearFailure", "the next failure of a member stops {it}",
        "[[{?removed}<cluster status> says how to take the removed members in|"
        "{?root}<cluster status> shows who is missing]]"},
    {Kind::kLearnerInServingZone, "learner_in_serving_zone", kWarning, kCluster, "fulmar_troubles",
        "FulmarTroubleLasts",
        "the next failure of a voter stops {it}, and [[member {member}|a member]] of the serving zone has no vote",
        "give it one with [[<cluster promote {member}>|`fulmar cluster promote ID`]]"},
    {Kind::kVoterLeaving, "voter_leaving", kWarning, kCluster, "fulmar_cluster_leaving_voter",
        "FulmarClusterVoterLeaving", "member {member} loses its vote as soon as the other voters answer",
        "start them, or withdraw that with <cluster promote {member}>"},
    {Kind::kEvenVoters, "even_voters", kWarning, kCluster, "fulmar_cluster_voters", "FulmarClusterEvenVoters",
        "{voters} voters bear no more failures than {fewer}, and need a larger quorum",
        "promote or demote a member"},
    {Kind::kSuspended, "suspended", kWarning, kCluster, "fulmar_cluster_suspended", "FulmarClusterSuspended",
        "{it} is suspended", "all commands and messages wait for <cluster resume>"},
    {Kind::kTimeAhead, "time_ahead", kWarning, kCluster, "fulmar_cluster_time_ahead_seconds",
        "FulmarClusterTimeAhead", "{its} time is ahead of the members' clocks by {time}",
        "it loses 1 ms a second until they agree, so check why the clocks were set back"},
    {Kind::kInputsRefused, "inputs_refused", kCritical, kCluster, "fulmar_sequencer_inputs",
        "FulmarSequencerRefusing",
        "gateways' messages are refused[[ after index {index}]][[ for '{application}']]",
        "[[{?root}<sequencer status> says why]]"},
    {Kind::kInputsHeld, "inputs_held", kWarning, kCluster, "fulmar_sequencer_inputs_stopped_seconds",
        "FulmarSequencerHolding",
        "gateways' messages are held[[ after index {index}]][[ for '{application}']]",
        "[[{?root}<sequencer status> says why]]"},
    {Kind::kDiskAtReserve, "disk_at_reserve", kCritical, kCluster, "fulmar_sequencer_disk_at_reserve",
        "FulmarDiskAtReserve",
        "[[the disk of member {member}|"
        "a member's disk]] has only its reserve left[[{?holds}, so gateways' messages are held]]",
        "free space on it[[{?member}|; <sequencer status> names it]]"},
    {Kind::kRetentionShortened, "retention_shortened", kWarning, kCluster,
        "fulmar_sequencer_retention_shortened", "FulmarRetentionShortened",
        "[[{?only_copy}no backup has the log, and the members delete it before `sequencer.retention`|"
        "the members keep {kept} of log, which is less than `sequencer.retention`]][[ ({wanted}), because "
        "they have room for {room}]]",
        "[[{?only_copy}start `fulmar backup run`, ]]raise `sequencer.log-max`, free disk space, or lower the retention"},
    {Kind::kSourceIdsLow, "source_ids_low", kWarning, kCluster, "fulmar_sequencer_source_ids",
        "FulmarSourceIdsLow", "{taken} of the 65,535 source ids are taken, and none is ever reused",
        "let gateways and applications open under names that they have had before"},
    {Kind::kLimited, "limited", kNotice, kCluster, "fulmar_sequencer_limits", "",
        "an operator has [[{?shut}shut '{subject}' out|limited '{subject}' to {rate} messages a second|limited some gateways]]"
        "[[, for '{to}']][[{?reached}; it sends more than that now]]",
        "[[<sequencer limit {subject} --remove --to {to}> ends that|<sequencer limit {subject} --remove> ends that|"
        "<status> names them]]"},
    {Kind::kTenantsNameHeld, "tenants_name_held", kWarning, kCluster, "fulmar_troubles", "FulmarTroubleLasts",
        "[[the gateway '{subject}' is not of the tenant {tenant}|a gateway is not of a tenant]], but its name has that "
        "tenant's prefix",
        "give it another name, since applications may take it for the tenant's"},
    {Kind::kNoStandby, "no_standby", kWarning, kCluster, "fulmar_troubles", "FulmarTroubleLasts",
        "no standby zone is left after the takeover",
        "bring the old zone back as the guide's page on a standby says, or add another by `fulmar site standby --zone NEW-NAME`; "
        "to do without one, remove the lost hosts by `fulmar site remove`, deploy, and restart one member after the other"},
    {Kind::kZonesSimilar, "zones_similar", kWarning, kCluster, "fulmar_troubles", "FulmarTroubleLasts",
        "two zones have names that differ only in case",
        "give the members of one data centre the same `zone`, and restart those that change"},
    {Kind::kZoneNotReady, "zone_not_ready", kWarning, kCluster, "fulmar_zone_not_ready", "FulmarZoneNotReady",
        "zone {subject} could not take over[[, because {lack}]][[{?silent}, and it is {time} behind]]",
        "[[{?silent}check the line to it, and start its members that are down|"
        "{?slow}see what slows that replica, or run it on a quicker machine|"
        "{?no_replica}wait for one that catches up, start those that have ended, or start a standby replica on the driver of one of its members|"
        "{?logins}deploy again, or give all members the same `credentials-file` and reload them|"
        "{?behind}check the line to it, and its members' disks|"
        "{?lack}wait while its members copy the snapshots; if that lasts, their output says why|"
        "<cluster status> on the leader says why]]"},
    {Kind::kZoneBehind, "zone_behind", kWarning, kCluster, "fulmar_zone_behind", "FulmarZoneBehind",
        "zone {subject} is behind the committed log[[ by {count} and {time}| by {time}]], and a takeover "
        "would lose what it lacks",
        "check the line to it, and its members' disks"},
    {Kind::kFeedOpen, "feed_open", kWarning, kCluster, "fulmar_troubles", "FulmarTroubleLasts",
        "[[{?sealed}any driver but a tenant|anybody who reaches the members]] can read the live feed without a login, because the level is below 7",
        "link the feed's readers with this release, and then run <cluster upgrade>"},

    // One member
    {Kind::kNoLeader, "no_leader", kCritical, kMember, "fulmar_cluster_leader", "FulmarClusterWithoutLeader",
        "{it} knows no leader[[; its directory is empty, but member {caller} knows it from an existing "
        "cluster, so it founds none|{?waits}; its directory is empty, and it founds no cluster by itself|"
        "{?new}; its directory is new]]",
        "[[{?unlisted}restart it with that cluster's [members], and ]]"
        "[[{?caller}follow `fulmar cluster status --dir DRIVER-DIR` on that member's host; if that cluster "
        "is no longer wanted, stop its members and restart this one|"
        "{?waits}check that its `dir` is mounted; if the cluster has run before, <cluster status --members "
        "{members}> says whether `replace`, `add` or `recover` helps; only for a new cluster, run <cluster "
        "found>, and see \"Found a new cluster\" in CHANGELOG.md|"
        "{?unrouted}start the other members, and check the DPDK port's router and prefix, as the further troubles say|"
        "{?new}if the cluster has run before, <cluster status --members {members}> says whether `replace` "
        "or `recover` helps, and a member that it does not list needs `add`; at a cluster's first start, "
        "start all voters, and run <cluster found> again|"
        "{?root}wait for the election; if that lasts, check the network between the members]]"},
    {Kind::kMemberRefused, "member_refused", kCritical, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "[[member {by} has|there is]] no link with {it}[[{?stops}, and too few members are left to go on]]",
        "[[{reason}|one of the two refuses the other, and their output says why]]"},
    {Kind::kUnreachable, "unreachable", kCritical, kMember, "fulmar_cluster_peer_link",
        "FulmarClusterMemberUnreachable", "{it} cannot be reached",
        "[[{?root}start it, or check its machine and the network]]"},
    {Kind::kLostDisk, "lost_disk", kCritical, kMember, "fulmar_cluster_standing",
        "FulmarClusterMemberLostDisk", "{it} has lost its disk and has no vote",
        "[[{?recover}|"
        "{?leaderless}once the voters have a leader, take it in with <cluster replace {subject}>|"
        "take it in with <cluster replace {subject}>]]"},
    {Kind::kRestarted, "restarted", kCritical, kMember, "fulmar_cluster_standing",
        "FulmarClusterMemberLostDisk",
        "{it} has restarted [[{?changed}with another `durability`, and has no vote|"
        "under durability `memory`, and has no vote until a leader takes it in]]",
        "[[{?recover}|{?changed}give all members the same; if it still has no vote, take it in with "
        "<cluster replace {subject}>|"
        "{?leaderless}start every member, and the status then says whether the cluster needs `recover`]]"},
    {Kind::kRemoved, "removed", kWarning, kMember, "fulmar_cluster_standing", "FulmarClusterMemberRemoved",
        "{it} is configured, but not in the membership",
        "[[to take it in, {export}start it with an empty directory, and once the voters have a leader, run "
        "|see <cluster status>]]"
        "[[{?export}{?own}<cluster replace {subject} --dir DRIVER-DIR> with the `driver-dir` of another "
        "member|{?export}{?address}<cluster add {subject} {address}>|{?export}<cluster replace {subject}>]]"
        "[[{?export}; if it has left for good, stop it and delete it from [members] on each member]]"},
    {Kind::kCatchingUp, "catching_up", kWarning, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} [[{?beyond}has gone on in the history before the recovery, so it cannot catch up|"
        "{?learner}has no vote until it has caught up|{?unheard}does not follow the leader's log yet|"
        "is catching up with the log]][[{?slows}, and the leader slows clients because it is too slow for their load]]",
        "[[{export}start it with an empty directory, and run <cluster replace {subject}>|"
        "{?beyond}<cluster status> says how to take it in|"
        "{?slows}check its disk and its network; <cluster demote {member}> ends the slowing, and leaves it without a vote|"
        "{?root}wait before you stop another member]]"},
    {Kind::kMemberBehind, "member_behind", kWarning, kMember, "fulmar_cluster_member_lag_seconds",
        "FulmarClusterMemberBehind", "{it} is behind the committed log by {size}",
        "[[{?root}if that lasts, check its disk, the network and how long its service takes]]"},
    {Kind::kMembersDiffer, "members_differ", kCritical, kCluster, "fulmar_cluster_differences",
        "FulmarClusterMembersDiffer", "members differ", "<cluster status> says how"},
    {Kind::kSequencerDisabled, "sequencer_disabled", kCritical, kMember, "fulmar_sequencer_disabled",
        "FulmarSequencerDisabled",
        "{it} holds an order, but its sequencer is not enabled, so it serves no gateway and no application",
        "restart it with `enabled = true` in its [sequencer] table"},
    {Kind::kNoContainer, "no_container", kCritical, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "{its} Java container [[{?absent}has not started|{?doubled}was started twice|"
        "{?hangs}has stopped reading the log, or has died|does not work]], so the member serves no clients",
        "[[{?doubled}stop one of the two, or wait 10 s if one was killed|{?hangs}see its output and its threads, and restart it with its member|"
        "start a ClusteredServiceContainer with the member's `driver-dir` and `cluster-id`; "
        "if one runs, see its output, and restart it unless it is still starting]]"},
    {Kind::kContainerThrew, "container_threw", kWarning, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "{its} Java container has caught an exception, so its service's state may differ from the others'",
        "see the container's output; then run <cluster snapshot --wait>, which takes the state of a member without "
        "an exception if there is one, and restart this member with its container"},
    {Kind::kAuthenticatorSilent, "authenticator_silent", kCritical, kMember, "fulmar_troubles",
        "FulmarTroubleLasts",
        "{its} Java authenticator does not answer, so no client can log in while this member leads",
        "see the container's output and its threads, and check that its main starts IpcAuthenticator"},
    {Kind::kLoginsLate, "logins_late", kWarning, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} has lately turned logins away, because too many came at once or its Java authenticator was too slow",
        "stop the client that floods it with connects, or make the authenticator quicker"},
    {Kind::kServiceWaits, "service_waits", kWarning, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "{its} Java service waits while [[the client of session {session}|a client]] reads a long answer, so "
        "other clients wait too",
        "let that client read faster or ask for less, or raise `container.slowest-client` to end such sessions"},
    {Kind::kSnapshotEmpty, "snapshot_empty", kCritical, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} has started from a snapshot to which its service wrote nothing, so it lacks any earlier state",
        "if the service has no state, let it write one record or, in Java, set `container.empty-snapshots = true`, and take "
        "a snapshot; otherwise stop this member, and replace it on a disk that holds the others' log; if all show this, move "
        "the empty snapshots out of each `dir` that has an earlier one with state, or else restore a backup"},
    {Kind::kIngressLost, "ingress_lost", kCritical, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} has lost the link or the address at which clients reach it, or its driver-dir, so it leads only if no other "
        "member can serve them",
        "repair the interface of its [ingress] address; if its driver-dir was deleted, restart it and set RemoveIPC=no for logind"},
    {Kind::kClientsLost, "clients_lost", kWarning, kMember, "fulmar_cluster_clients_lost",
        "FulmarClusterClientsLost", "{its} last clients have timed out, and none has connected since",
        "either they died, or its ingress address cannot be reached; start them, or [[let another member "
        "lead with <cluster transfer {other}>|repair its network]]"},
    {Kind::kAnswersLost, "answers_lost", kCritical, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} leads, and its answers reach none of the clients that ask for a session",
        "check that UDP passes both ways between it and the address that the clients give for answers"},
    {Kind::kSessionsFull, "sessions_full", kCritical, kMember, "fulmar_cluster_sessions_full",
        "FulmarClusterSessionsFull",
        "{it} leads and has reached its limit of {limit} sessions, so it refuses further clients",
        "end the clients that are not needed, or restart each member with a higher `max-sessions`"},
    {Kind::kFeedFull, "feed_full", kWarning, kMember, "fulmar_cluster_feed_full", "FulmarFeedFull",
        "{its} feed has reached the limit of 256 readers, so further ones depend on slower replays",
        "let gateways read only their inbox (`Reads::kInbox`), or let the readers on each machine share a driver"},
    {Kind::kDiskLow, "disk_low", kCritical, kMember, "fulmar_cluster_disk_low", "FulmarClusterDiskLow",
        "{its} disk is nearly full[[ ({free} free)]], and "
        "[[{?holds}no snapshot succeeds, so requests wait|a full disk ends a member]]",
        "[[{?holds}remove the cause of the failed snapshots, but ]]"
        "first make room for two snapshots and a segment on every member's disk; then run <cluster "
        "snapshot>, and again when the status shows the new snapshot, so that old log is removed"},
    {Kind::kDiskSlow, "disk_slow", kNotice, kMember, "fulmar_cluster_slow_vote_seconds", "",
        "{its} disk is slow[[ ({time} to store a vote)]], so elections and commits take longer",
        "[[{?stops}wait for the election, and ]]check whether the disk is throttled or shared, or use a quicker one"},
    {Kind::kMayFoundAlone, "may_found_alone", kWarning, kMember, "fulmar_cluster_may_found_alone",
        "FulmarClusterMayFoundAlone",
        "{it} lists only itself in [members], so it could found a second cluster after losing its disk",
        "restart it with `may-found = false`"},
    {Kind::kAwaitsTakeover, "awaits_takeover", kWarning, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} is marked for a takeover that has not finished, so it follows no other zone",
        "finish that with `fulmar cluster takeover --to ZONE`, or add --abort to undo it"},
    {Kind::kWaitsForRoom, "waits_for_room", kWarning, kMember, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} keeps its log, and has no room to catch up beside that[[, with {free} free]]",
        "give its disk more space; a standby also goes on when another member of its zone has caught up, and a "
        "Java service when another member has a recent snapshot that counts"},
    {Kind::kRingMissing, "ring_missing", kWarning, kMember, "fulmar_cluster_ring_missing",
        "FulmarClusterRingMissing", "{it} cannot make its member.ring, so commands take longer",
        "check its disk and free space; <errors> has the reason"},
    {Kind::kSnapshotFailing, "snapshot_failing", kWarning, kMember, "fulmar_cluster_snapshot_failing",
        "FulmarClusterSnapshotFailing", "{its} last snapshot failed",
        "[[{reason}|<cluster status> says why]]"},
    {Kind::kClockWrong, "clock_wrong", kWarning, kMember, "fulmar_cluster_clock_wrong",
        "FulmarClusterClockWrong", "{its} clock is wrong[[ ({difference})]], so it campaigns last",
        "check the time synchronisation"},

    // An application, or another holder of the log
    {Kind::kThrows, "throws", kCritical, kApplication, "fulmar_sequencer_stopped_at_index",
        "FulmarApplicationThrows",
        "{it} [[{fault}|{?version}throws outside on_message at index {index}|throws at index {index}]]"
        "[[{?survived}, so a replica runs without snapshots]]",
        "[[{?undecided}wait for the live replica that has yet to get there|"
        "{?memory}{?absent}start a replica with more memory|{?absent}start a replica again, which parks there|"
        "{?memory}start its replicas with more memory and run <sequencer continue {subject}>; otherwise go back with "
        "<sequencer switch {subject} --to {former}>|"
        "{?memory}{?skippable}start its replicas with more memory and run <sequencer continue {subject}>; otherwise "
        "pass that event with <sequencer skip {subject} {index}>, although the request may be innocent|"
        "{?memory}start its replicas with more memory and run <sequencer continue {subject}>|"
        "{?untried}let it try again with <sequencer continue {subject}>, since it may have lacked memory|"
        "go back with <sequencer switch {subject} --to {former}>, or correct the build|"
        "let the waiting version handle that with <sequencer switch {subject} --to {next}>, or correct the build|"
        "start a corrected build of version {version}|"
        "{?skippable}pass that event with <sequencer skip {subject} {index}>, or correct the build|"
        "<sequencer status> says what helps]]"},
    {Kind::kReplicaParked, "replica_parked", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "[[{several} replicas of {it} are parked|replica '{replica}' of {it} is parked|{it} has a parked replica]]"
        "[[{?beside} with another application of its process|{?several}, and '{replica}' {fault}|"
        "{?several}, and one {fault}|, which alone {fault}]]",
        "[[{?beside}deal with that one|{?untried}{?memory}start it with more memory and run <sequencer continue {subject}>|"
        "{?untried}let it try again with <sequencer continue {subject}>|"
        "{?promote}first let a standby write with <sequencer promote {subject}>|"
        "let it begin after that event with <sequencer snapshot {subject} {other}>|"
        "{?replica}replace it with a corrected build|<sequencer status> says what helps]]"},
    {Kind::kHangs, "hangs", kCritical, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "[[replica '{replica}' of {it}|{it} has a replica that]] [[{fault}|hangs in a handler]]",
        "[[{?passed}that event has been handled before, so wait for it; otherwise|unless it is only slow,]] "
        "end it[[ with `kill -9 {process}`]] on [[{host}|its machine]], and start it again"},
    {Kind::kHandingOver, "handing_over", kNotice, kApplication, "fulmar_sequencer_handing_over",
        "FulmarHandOverSlow", "{it} is handing over to [[version {version}|another version]]",
        "<sequencer switch {subject} --cancel> ends that"},
    {Kind::kHandOverDoubted, "hand_over_doubted", kCritical, kApplication, "fulmar_troubles",
        "FulmarTroubleLasts",
        "{it} may have a wrong state, because [[its writer '{replica}'|a late writer]] had another one at the "
        "hand-over[[ after index {index}]]",
        "check the state, and restore the backup to that index if it is wrong; <sequencer continue {subject}> accepts it"},
    {Kind::kHalted, "halted", kWarning, kApplication, "fulmar_sequencer_application_state",
        "FulmarApplicationHalted",
        "[[replica '{replica}' of {it} waits, because its build was halted|"
        "{it} is halted, so gateways' messages get no answer from it]]",
        "to go on, deploy another build, or let this one write again with <sequencer continue {subject}>"
        "[[{?idle}; if it is gone for good, give up its state with <sequencer retire {subject}>]]"},
    {Kind::kStarting, "starting", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} has no replica that has caught up yet",
        "[[{?root}wait for one; if that lasts, its output says why]]"},
    {Kind::kApplicationBehind, "application_behind", kWarning, kApplication, "fulmar_troubles",
        "FulmarTroubleLasts", "{it} is more than `sequencer.lead-max` messages behind",
        "see whether its replicas hang"},
    {Kind::kStalled, "stalled", kCritical, kApplication, "fulmar_sequencer_application_state",
        "FulmarApplicationStalled", "{it} has stopped handling messages",
        "see whether its replicas hang or have died, and start another one"},
    {Kind::kAway, "away", kCritical, kApplication, "fulmar_sequencer_application_state",
        "FulmarApplicationAway", "{it} has no live replica",
        "[[wait until its replica '{recovering}' has caught up|"
        "{?spare}its replicas have diverged after loading a snapshot that may lack state, so let them begin "
        "earlier with <sequencer snapshot {subject} --drop {snapshot}>|"
        "<sequencer continue {subject}> accepts the order and lets the diverged ones write; if their snapshot "
        "lacks state too, withdraw it instead with <sequencer snapshot {subject} --drop {snapshot}>|"
        "{?standby}start one, or let a standby write with <sequencer promote {subject}>|"
        "{?diverged}<sequencer continue {subject}> accepts the order and lets the diverged ones write|"
        "{?unswitched}start the build that ran during its last switch, which then takes the snapshot that the "
        "others wait for|"
        "start one, or go back with <sequencer switch {subject} --to {former}>|start one]]"
        "[[{?mild}; no gateway waits for it|{?recovering}|, or do without its answers by <sequencer halt {subject}>]]"},
    {Kind::kHeld, "held", kCritical, kApplication, "fulmar_sequencer_application_state",
        "FulmarApplicationHeld", "{it} is held because its replicas disagree",
        "[[the diverged replicas agree with each other, so first end replica {outvoted} unless its state is "
        "right; ]]<sequencer continue {subject}> accepts the order as correct"
        "[[{?doubted}|, <sequencer halt {subject}> ends the application]]"},
    {Kind::kDiverged, "diverged", kWarning, kApplication, "fulmar_sequencer_replicas_diverged",
        "FulmarReplicaDiverged",
        "[[replica '{replica}' of {it} differs from the active version at index {index}|"
        "{it} has a replica that has diverged, and writes nothing until it is restarted]]",
        "[[if that is meant, start it without --no-await-switch and run <sequencer switch {subject} --to "
        "{version}>|start a corrected build in its place; <sequencer status> names it]]"},
    {Kind::kOverloaded, "overloaded", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} is overloaded, so gateways wait, and refuse requests that would be late[[; '{sender}' sends the most]]",
        "send less, or make its handlers quicker[[, or protect the others with <sequencer limit {sender} --rate {rate} --to {subject}>]]"},
    {Kind::kAnswerLoop, "answer_loop", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} and [['{other}'|another application]] answer each other without end",
        "replace its replicas with a corrected build; until then, run <sequencer halt {subject}>"},
    {Kind::kNoFeed, "no_feed", kCritical, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} is a gateway that the feed does not reach, so it gets no answers",
        "check that UDP passes both ways between its machine and the members' feed ports, also in packets of "
        "full length"},
    {Kind::kUnlisted, "unlisted", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} is not in `sequencer.applications`, and may write only because it was there before",
        "shut it out with <sequencer halt {subject}>, or add it to the list on all members"},
    {Kind::kOnlyEager, "only_eager", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} is served only by eager replicas beside the leader, which may have to restart after an election",
        "start a replica beside another member, or one without --eager"},
    {Kind::kLastReplica, "last_replica", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} has only one of its {replicas} replicas left",
        "start another; if one is enough, this ends after a day, or with the next leader"},
    {Kind::kReplicaBehind, "replica_behind", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "[[replica '{replica}' of {it}|{it} has a replica that]] stays [[{time}|seconds]] or more behind, so "
        "answers wait whenever no quicker one runs",
        "see what slows it, or run it on a quicker machine"},
    {Kind::kSlowRecovery, "slow_recovery", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "[[replica '{replica}' of {it}|{it} has a replica that]] would need [[about {time}|long]] after a restart",
        "<sequencer snapshot {subject}> shortens that once; to keep it short, [[{?no_folder}start the replica with --snapshots, and ]]"
        "[[{?unset}set `sequencer.recovery-time = \"10s\"` and have two writers|{?no_folder}have two writers|"
        "{?alone}have two writers that keep up|{?doubted}restart it, since its state is in doubt|"
        "set `sequencer.recovery-time`, have two writers, and make its snapshots quick]]; "
        "or accept it with a `sequencer.recovery-time` above a sixth of that time"},
    {Kind::kCanaryDiffers, "canary_differs", kNotice, kApplication, "fulmar_sequencer_canary_differences", "",
        "{it} has a canary that differs", "<sequencer status> says where"},
    {Kind::kNeedsSnapshot, "needs_snapshot", kWarning, kApplication, "fulmar_sequencer_log_needed_bytes",
        "FulmarApplicationNeedsSnapshot",
        "{it} has [[{?old}only an old|no]] snapshot[[ and needs {size} of log|"
        ", so the members keep the whole log for it]]"
        "[[; beyond {limit} (`sequencer.log-max`, or the disk's room) it cannot start again]]",
        "have a replica that was started with --snapshots store one, with [[<sequencer snapshot {subject}>|"
        "<sequencer snapshot>]]"},
    {Kind::kCannotLoad, "cannot_load", kCritical, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} [[{fault}|cannot load its snapshot]]",
        "[[{?memory}{?absent}start a replica with more memory|"
        "{?memory}start its replicas with more memory and run <sequencer continue {subject}>|"
        "{?untried}let it try again with <sequencer continue {subject}>, since it may have lacked memory|"
        "go back with <sequencer switch {subject} --to {former}>, or correct the build|"
        "{?spare}begin elsewhere with <sequencer snapshot {subject} --drop {index}>, or correct the build|"
        "{?second}start a corrected build, or if this snapshot is wrong too, withdraw it with "
        "<sequencer snapshot {subject} --drop {index}>|"
        "{?own}start a corrected build, or move that file out of the folder of replica '{replica}'|"
        "{?replica}start a corrected build|<sequencer status> says what helps]]"},
    {Kind::kCannotRestart, "cannot_restart", kCritical, kApplication, "fulmar_sequencer_application_log",
        "FulmarApplicationCannotRestart",
        "{it} cannot start again without a new snapshot, since the log that it needs is removed",
        "keep its replicas running, and have one that takes snapshots store one, with <sequencer snapshot "
        "{subject}>"},
    {Kind::kClaimHigh, "claim_high", kWarning, kApplication, "fulmar_sequencer_claim", "FulmarClaimHigh",
        "{it} holds {size} of log, over half of the limit[[; at {limit} {?firm}gateways' messages will be "
        "held|; at {limit} its claim gives way]]",
        kClaimRemedy},
    {Kind::kClaimNearLimit, "claim_near_limit", kCritical, kApplication, "fulmar_sequencer_claim",
        "FulmarClaimNearLimit",
        "{it} holds {size} of log, over four fifths of the limit[[; at {limit} {?firm}gateways' messages "
        "will be held|; at {limit} its claim gives way]]",
        kClaimRemedy},
    {Kind::kClaimLost, "claim_lost", kCritical, kApplication, "fulmar_sequencer_claim", "FulmarClaimLost",
        "the members have removed log that {it} [[{?backup}lacks, so it may have a gap|"
        "needs, so it cannot start again]]",
        kClaimRemedy},
    {Kind::kLogFull, "log_full", kCritical, kApplication, "fulmar_sequencer_claim", "FulmarClaimNearLimit",
        "the log is full until {it} has a new snapshot[[, since it has reached {limit}]]; gateways' "
        "messages are held, and then refused",
        "see that a replica runs without --from-start and can take one, or start a corrected build if that fails; if it is gone "
        "for good, give up its state with <sequencer retire {subject}>"},
    {Kind::kBackupSilent, "backup_silent", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} has not reported for {time}",
        "[[{?branched}the new history needs a new backup: deploy again, or name a new machine by `deploy backup "
        "MACHINE`, or give `fulmar backup run` an empty directory|see that `fulmar backup run` runs]][[, or end its claim with <backup retire {subject} --members {members}>]]"},
    {Kind::kBackupGap, "backup_gap", kWarning, kApplication, "fulmar_troubles", "FulmarTroubleLasts",
        "{it} has {gaps}, since the members removed log before it was copied",
        "run the backup more often, or let the members keep more; once the log before the gap is no longer "
        "needed, remove it with `fulmar backup prune`"},
    {Kind::kSnapshotsUnusable, "snapshots_unusable", kWarning, kApplication, "fulmar_sequencer_snapshots",
        "FulmarSnapshotsNotKept",
        "{it} [[(version {version}) ]]has no usable snapshots[[ ({reason})]], so it needs its whole log to start again",
        "implement or fix take_snapshot and load_snapshot, which are save and load in Python and Java; if its state was only empty, the leader will ask again"},
    {Kind::kSnapshotsFailing, "snapshots_failing", kWarning, kApplication, "fulmar_sequencer_snapshots",
        "FulmarSnapshotsNotKept", "the last snapshot of {it} has failed, and the leader will ask again",
        "[[{reason}|<sequencer status> says why]]"},
    {Kind::kSnapshotsDisputed, "snapshots_disputed", kWarning, kApplication, "fulmar_sequencer_snapshots",
        "FulmarSnapshotsNotKept",
        "[[{it} may have a wrong state in {tied}, because a hand-over has found no majority|"
        "{it} takes no snapshots, because its replicas have differed]]",
        "[[{?tied}restart those replicas one at a time, and each rebuilds its state|{?doubted}accept the order with <sequencer continue {subject}>|"
        "decide with <sequencer continue {subject}> or <sequencer halt {subject}>]]"},
    {Kind::kSnapshotDoubted, "snapshot_doubted", kWarning, kApplication, "fulmar_sequencer_snapshots",
        "FulmarSnapshotsNotKept",
        "{it} would restart from [[its snapshot at index {index}|a snapshot]], which may be wrong because the "
        "replica that took it has differed from others",
        "keep the replicas that have not diverged running until [[{?disputed}<sequencer continue {subject}> "
        "has let one of them take another|<sequencer snapshot {subject}> has replaced it]]"},
    {Kind::kSnapshotsLacking, "snapshots_lacking", kWarning, kApplication,
        "fulmar_sequencer_snapshots_lacking", "FulmarSnapshotsLacking",
        "[[no member holds the snapshot of {it} at index {index} any more|"
        "member {member} lacks {file}, and {?no_room}has no room for it|"
        "member {member} lacks {file}, and no other member has sent it|"
        "member {member} gets no vote, because its log begins at position {position} and older log is "
        "claimed|member {member} cannot get an application's snapshot|"
        "a member lacks a snapshot or claimed log]]",
        "[[{?can_start}its replicas start from an earlier place, so run one, and the leader asks it for a "
        "new snapshot|"
        "{?index}only a replica that runs or has it in its folder can take a new one, so keep such a "
        "replica running|{?no_room}make room on its disk|"
        "{?file}start the members that are down, or remove those that are gone for good|"
        "{?position}run <sequencer snapshot --free-log>, which moves the applications' claims|"
        "{?member}that member's output says why|see <sequencer status>]]"
        "[[{?idle}; if it is gone for good, give up its state with <sequencer retire {subject}>]]"},

    // A process or a device, which only its driver's counters show
    {Kind::kSilent, "silent", kCritical, kProcess, "fulmar_client_up", "FulmarClientSilent",
        "its process has been silent for {time}"},
    {Kind::kWriterStuck, "writer_stuck", kCritical, kProcess, "fulmar_sequencer_waiting_messages",
        "FulmarSequencerWriterStuck", "its messages do not get into the order, or it cannot read them back"},
    {Kind::kGatewayHeld, "gateway_held", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "its messages are held", "the sequencer's status at a member says why"},
    {Kind::kGatewayRefused, "gateway_refused", kCritical, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "its messages are refused[[ ({reason})]]", "the sequencer's status at a member says what helps"},
    {Kind::kReaderBehind, "reader_behind", kWarning, kProcess, "fulmar_sequencer_lag_seconds",
        "FulmarSequencerReaderBehind", "it is behind the end of the order"},
    {Kind::kReaderStopped, "reader_stopped", kCritical, kProcess, "fulmar_subscriber_position_bytes",
        "FulmarSubscriberStandsStill", "it has stopped reading the order",
        "a handler may be blocked, or a snapshot takes long"},
    {Kind::kReplicaSnapshotFailing, "replica_snapshot_failing", kWarning, kProcess,
        "fulmar_sequencer_failed_snapshots", "FulmarReplicaSnapshotFailing", "its snapshots fail",
        "its output says why"},
    {Kind::kArchiveDiskLow, "archive_disk_low", kCritical, kProcess, "fulmar_archive_disk_low",
        "FulmarArchiveDiskLow", "its disk is nearly full, so it refuses new recordings",
        "purge old recordings, or make room"},
    {Kind::kRecordingDamaged, "recording_damaged", kWarning, kProcess, "fulmar_archive_recordings_damaged",
        "FulmarRecordingDamaged", "a recording is damaged", "<archive list> names it"},
    {Kind::kRecordingUnlisted, "recording_unlisted", kWarning, kProcess, "fulmar_archive_recordings_unlisted",
        "FulmarRecordingUnlisted", "its catalog lacks recordings", "<errors> says what to do"},
    {Kind::kRecordingNotSynced, "recording_not_synced", kWarning, kProcess,
        "fulmar_recording_written_position_bytes", "FulmarRecordingNotSynced",
        "it waits for its disk to sync"},
    {Kind::kNotRecorded, "not_recorded", kCritical, kProcess, "fulmar_topic_unrecorded",
        "FulmarTopicNotRecorded", "its archive cannot record it, and keeps trying", "<errors> says why"},
    {Kind::kPortCannotSend, "port_cannot_send", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "it cannot send some packets[[ ({reason})]]",
        "[[the path's MTU is {mtu}, so lower the channel's `mtu`|"
        "check the route, the router and the firewall; the driver's output says which]]"},
    {Kind::kPortWithoutLink, "port_without_link", kCritical, kProcess, "fulmar_port_link",
        "FulmarPortWithoutLink", "it has no link"},
    {Kind::kPortRefusesGroups, "port_refuses_groups", kCritical, kProcess, "fulmar_port_groups_refused",
        "FulmarPortRefusesGroups", "its device does not let all multicast groups in"},
    {Kind::kPortDeviceGone, "port_device_gone", kCritical, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "its card was removed, or its interface deleted", "the driver's output says what to do"},
    {Kind::kAddressConflict, "address_conflict", kCritical, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "another machine has the same address as a DPDK port here[[{?silent}, which stays silent]]",
        "give one of them another `ip=`; the driver's output has the other's MAC address; behind a router that "
        "answers for every address, give the port `probe=off`"},
    {Kind::kNoRouter, "no_router", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "another member is beyond the subnet of the DPDK port here, which has no router",
        "give each host its `router` in site.toml, or the port its `gw=`, and restart the members"},
    {Kind::kArpUnanswered, "arp_unanswered", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "[[{?router}the router of a DPDK port here does not answer ARP|"
        "a DPDK port here asks for its neighbours by ARP, and none has ever answered]]",
        "[[{?router}check the host's `router` in site.toml, or the port's `gw=`|"
        "start the other end, and check the cable and the VLAN; where only the router answers, as on GCP, write "
        "`ip=ADDRESS/32,gw=ROUTER`, or `prefix = 32` and `router` in site.toml]]"},
    {Kind::kCoreShared, "core_shared", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "[[{party}|a program]] spins on a core[[ (cpu {cpu})]] on which another thread of Fulmar polls, so each delays the other",
        "give each a `cpu` on a core of its own; `lscpu -e` shows which processors share one"},
    {Kind::kThrottled, "throttled", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "a CPU quota pauses all threads of [[member {at}|the driver]] in {percent} % of its periods, which delays messages",
        "remove the quota (CPUQuota=, or the container's limit), or raise it above one processor for each thread that spins"},
    {Kind::kBondLinkLost, "bond_link_lost", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "its bond has lost a link",
        "check the cable and the switch of the link that the driver's output names"},
    {Kind::kNoSpace, "no_space", kCritical, kProcess, "fulmar_space_lacking_bytes", "FulmarSharedMemoryFull",
        "[[member {subject}|the driver]] has no space for a stream's buffer[[ of {size}]] in "
        "[[{directory}|its shared memory]], so streams cannot start or go on"
        "[[{?small} once the log has filled what there is]]"
        "[[{?leads}; it leads, so open gateways still work, but new ones cannot open]]",
        "enlarge that file system (a container's --shm-size) or the memory limit, or free some space"},
    {Kind::kPeerLacksSpace, "peer_lacks_space", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "a receiver's shared memory is full, so its programs get no new streams, and cannot follow a new leader",
        "[[{reason}|free some space on that machine]]"},
    {Kind::kWindowLimited, "window_limited", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "a socket buffer of {size} bytes holds a stream's rate back, because `net.core.rmem_max` allows no more",
        "run `sysctl -w net.core.rmem_max={wanted}` as root on the driver's machine, and restart the driver or member"},
    {Kind::kPacketsTooLong, "packets_too_long", kCritical, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "a stream with an MTU of {mtu} bytes loses all its long packets, although its short ones arrive"
        "[[{?client}, so a client's messages do not reach the leader]]",
        "raise the path's MTU, or lower `mtu` in the sender's channel or `mtu-length` in its driver; a "
        "cluster's log keeps its MTU, so give the senders' routes the path's with `ip route change ... mtu`"},
    {Kind::kLossyPath, "lossy_path", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "a stream loses {percent} % of its packets however small its window is, so congestion control holds it back",
        "repair the link; if it is your own and not overloaded, give the receiving driver `congestion-control=static`"},
    {Kind::kForeignDatagrams, "foreign_datagrams", kWarning, kProcess, "fulmar_troubles",
        "FulmarTroubleLasts",
        "a subscription on UDP port {port} gets only datagrams that are not Aeron's protocol, and drops them",
        "add `raw=true` to its channel to read plain UDP, or use another port"},
    {Kind::kRawOverrun, "raw_overrun", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "a raw subscription on UDP port {port} loses datagrams, because its reader is a whole term behind",
        "make the reader faster, or raise its channel's `term-length`"},
    {Kind::kRawDropped, "raw_dropped", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "a raw channel on UDP port {port} drops messages that are too long, or that cannot reach their destination",
        "see <errors> for the cause"},
    {Kind::kRawMissed, "raw_missed", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "raw subscriptions, such as one on UDP port {port}, may lose datagrams, because the NIC or a socket drops packets",
        "give the driver a core of its own, and on kernel sockets raise `so-rcvbuf` and `net.core.rmem_max`"},
    {Kind::kRawDamaged, "raw_damaged", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "a raw publication on UDP port {port} has stopped, because a frame in its log is damaged",
        "correct the publisher, which probably writes beyond a claim, and restart it"},
    {Kind::kReloadFailed, "reload_failed", kWarning, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "the last reload of the configuration failed, so the former logins and keys still count",
        "correct the file that <errors> names, and send SIGHUP again"},

    // A driver's links
    {Kind::kRoleLost, "role_lost", kCritical, kProcess, "fulmar_troubles", "FulmarTroubleLasts",
        "[[member {subject}|the driver]] has lost its role, so peers with the same `roles` refuse it",
        "give {name} a role in the file `roles` of each `secure-dir`, and remove any `deny` line for it"},
    {Kind::kCertificateExpired, "certificate_expired", kCritical, kProcess,
        "fulmar_link_certificate_expiry_timestamp_seconds", "FulmarCertificateExpired",
        "the certificate of [[member {subject}|the driver]] or of its authority has expired, so its links end "
        "at their next handshake",
        "check the clock, or put new files from `fulmar secure renew` or your own authority into its `secure-dir`"},
    {Kind::kLinkRefused, "link_refused", kWarning, kProcess, "fulmar_link_address_refused",
        "FulmarLinkRefused", "there is no link with [[{address}|a peer]]",
        "[[{reason}|the driver's output says why]]"},
    {Kind::kSecureFilesRejected, "secure_files_rejected", kWarning, kProcess, "fulmar_troubles",
        "FulmarTroubleLasts",
        "[[member {subject}|the driver]] has rejected the changed files in its `secure-dir`, and keeps the "
        "former ones",
        "[[{reason}|its output says why]]"},
    {Kind::kCertificateExpiring, "certificate_expiring", kWarning, kProcess,
        "fulmar_link_certificate_expiry_timestamp_seconds", "FulmarCertificateExpiring",
        "the certificate of [[member {subject}|the driver]] or of its authority expires in {time}",
        "put new files from `fulmar secure renew` or your own authority into its `secure-dir`"},
    {Kind::kPeerCertificateExpiring, "peer_certificate_expiring", kWarning, kProcess, "fulmar_troubles",
        "FulmarTroubleLasts",
        "the certificate of {name}, a peer of [[member {subject}|the driver]], [[expires in {time}|has expired]]",
        "put new files from `fulmar secure renew` or your own authority into that peer's `secure-dir`"},
    {Kind::kLinksNotRequired, "links_not_required", kWarning, kProcess, "fulmar_link_mode",
        "FulmarLinksNotRequired",
        "[[member {subject}|the driver]] has `secure` at {mode}, and only require protects"
        "[[{?flows}; plain packets still flow|; no plain packet has passed for 5 s]]",
        "[[{?accepts}when every driver has a `secure-dir`, restart each with `secure` at send|"
        "{?flows}before the last round, restart every driver with `secure` at send|"
        "when every driver says that, restart each with `secure` at require]]"},
    {Kind::kPeersRefused, "peers_refused", kNotice, kProcess, "fulmar_link_refusals_total",
        "FulmarPeersRefused", "[[member {subject}|the driver]] has had a refusal in the last minute",
        "[[{reason}]]"},

    // What another member or version says
    {Kind::kOther, "other", kWarning, kCluster, "", "",
        "[[member {leader} leads, and reports that the service has stopped|"
        "the member reports '{kind}', which only a later `fulmar` can explain|"
        "{count} more troubles do not fit into the status|the member reports a trouble]]",
        "[[{?leader}<status> says why]]"},
});
static_assert(kTable.size() == static_cast<std::size_t>(Kind::kOther) + 1 &&
                  std::ranges::adjacent_find(kTable, std::greater_equal(), &KindRow::kind) == kTable.end(),
    "each kind has its row, in order");

}  // namespace

std::string_view to_string(Severity severity) {
    constexpr std::array kNames{"none", "notice", "warning", "critical"};
    return kNames.at(static_cast<std::size_t>(severity));
}

std::span<const KindRow> table() {
    return kTable;
}

const KindRow& row_of(Kind kind) {
    return kTable.at(static_cast<std::size_t>(kind));
}

}  // namespace fulmar::health
