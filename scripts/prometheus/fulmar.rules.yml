# Alerts on the metrics of Fulmar's daemons and of `fulmar metrics --http`. apps/manual/reference/alerts.md is made from this file.
#
# Two clusters may have the same id, so a healthy member never cancels the alert of another one with that id.
groups:
  - name: fulmar-processes
    rules:
      # A daemon serves its own metrics, so they end when it dies.
      - alert: FulmarTargetDown
        expr: up == 0 and on (job, instance) (last_over_time(fulmar_up[1d]) or up{job=~"(?i).*fulmar.*"})
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          description: The daemon is dead or cut off, or the token is wrong. Look at its service and its output.
      - alert: FulmarMetricsAbsent
        expr: absent(fulmar_up)
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Prometheus has no metrics of any Fulmar daemon.
          description: All daemons are dead, or none is among the targets of Prometheus.
      - alert: FulmarDriverDown
        expr: fulmar_up == 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: The driver watched by {{ $labels.instance }} does not run.
          description: Its clients end by themselves. Start it again; `fulmar errors` shows its last errors.
      - alert: FulmarDriverErrors
        expr: increase(fulmar_errors_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The driver watched by {{ $labels.instance }} has logged errors.
          description: "`fulmar errors` shows each kind once, with how often it came."
      - alert: FulmarClientSilent
        expr: fulmar_client_up == 0
        labels: {severity: warning}
        annotations:
          summary: Client {{ $labels.client }} ({{ $labels.name }}) of {{ $labels.instance }} has stopped its heartbeat.
          description: The process is stopped, blocked or dead. The driver will drop it after its timeout.
      - alert: FulmarClientTimedOut
        expr: increase(fulmar_client_timeouts_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The driver watched by {{ $labels.instance }} has dropped a client that was silent.
          description: "`fulmar history` names the client. Start it again."
      # The table of troubles names this rule for those that usually pass by themselves.
      - alert: FulmarTroubleLasts
        expr: count without (rule) (fulmar_troubles{rule="FulmarTroubleLasts", severity!="notice"})
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} has shown the trouble {{ $labels.trouble }} of {{ $labels.subject }} for a minute."
          description: "`fulmar top` describes it, and says what helps."
      - alert: FulmarSharedMemoryFull
        expr: max_over_time(fulmar_space_lacking_bytes[1m]) > 0
        labels: {severity: critical}
        annotations:
          summary: The driver watched by {{ $labels.instance }} has no space for a stream's buffer.
          description: Enlarge its `/dev/shm`, or free some space there. `fulmar errors` names the directory and the size.
      - alert: FulmarAgentStalled
        expr: increase(fulmar_agent_long_cycles_total[5m]) > 5
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.agent }} of {{ $labels.instance }} was held up {{ $value | humanize }} times.
          description: Something else runs on its processor. `fulmar doctor` and `scripts/cpus` show what.

  - name: fulmar-links
    rules:
      - alert: FulmarCertificateExpiring
        expr: fulmar_link_certificate_expiry_timestamp_seconds - time() > 0 < 30 * 86400 unless fulmar_link_certificate_due_timestamp_seconds > time()
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.instance }} or of its authority expires within 30 days.
          description: Put new files from `fulmar secure renew` or your own authority into its `secure-dir`. It needs no restart.
      - alert: FulmarCertificateExpired
        expr: fulmar_link_certificate_expiry_timestamp_seconds - time() <= 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: The certificate of {{ $labels.instance }} or of its authority has expired.
          description: Its links end at their next handshake. Put new files from `fulmar secure renew` or your own authority into its `secure-dir`.
      - alert: FulmarLinksNotRequired
        expr: fulmar_link_mode{state=~"accept|send"} == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had `secure` at {{ $labels.state }} for an hour."
          description: Only require protects. `fulmar top` says whether the next round is safe.
      - alert: FulmarLinkRefused
        expr: fulmar_link_address_refused == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets no link with {{ $labels.address }}."
          description: One end refuses the other. `fulmar top` says why.
      # Only a peer with a certificate of the authority can cause these reasons, so a stranger raises no alert.
      - alert: FulmarPeersRefused
        expr: increase(fulmar_link_refusals_total{reason=~"expired|no-role|denied|wrong-peer|not-owner|key-limit"}[2m]) > 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing a known peer ({{ $labels.reason }})."
          description: Its output has the peer's name and address, and says what helps.

  - name: fulmar-streams
    rules:
      - alert: FulmarSubscriberStandsStill
        expr: >-
          (max by (instance, channel, stream, session) (fulmar_receiver_position_bytes)
          - on (instance, channel, stream, session) group_right fulmar_subscriber_position_bytes) > 0
          and delta(fulmar_subscriber_position_bytes[1m]) == 0
          unless on (instance) fulmar_cluster_standing{state="removed"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: A subscriber to stream {{ $labels.stream }} of {{ $labels.channel }} reads nothing, although there is data.
          description: It holds up its sender. `fulmar streams` names it; look at the process that has it.
      - alert: FulmarStreamDelayed
        expr: fulmar_stream_queueing_delay_seconds > 1
        for: 5s
        labels: {severity: warning}
        annotations:
          summary: Data of stream {{ $labels.stream }} of {{ $labels.channel }} waits for more than a second.
          description: "`fulmar top` says for whom it waits."
      - alert: FulmarDataLost
        expr: rate(fulmar_naks_sent_total[5m]) > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} asks for lost data {{ $value | humanize }} times a second."
          description: "`fulmar loss` tells on which streams. Look at the ports' dropped and missed packets, then at the network."
      - alert: FulmarDataMissing
        expr: fulmar_stream_missing_bytes > 0
        labels: {severity: critical}
        annotations:
          summary: Stream {{ $labels.stream }} of {{ $labels.channel }} has lost data for good.
          description: "Its subscribers and recordings on this driver have a gap. `fulmar loss` says when it happened."
      - alert: FulmarPortWithoutLink
        expr: fulmar_port_link == 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.port }} has no link."
          description: The driver goes on by itself when the link is back. Look at cable and switch.
      - alert: FulmarPortRefusesGroups
        expr: fulmar_port_groups_refused == 1
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.port }} does not let all multicast groups in."
          description: Streams of some groups get nothing. Use fewer groups on this port.
      - alert: FulmarPortOverrun
        expr: rate(fulmar_port_missed_packets_total[5m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.port }} loses packets, because they are not read in time."
          description: Give the receiver a processor of its own with `scripts/cpus`, or a queue of its own with `--threading dedicated`.

  - name: fulmar-cluster
    rules:
      # A member that stands for election may still name its last leader. Aeron's own members name none, so the last part looks
      # for a leader within their job.
      - alert: FulmarClusterWithoutLeader
        expr: >-
          (max without (member) (fulmar_cluster_leader) == -1 or fulmar_cluster_role == 1
          or max without (instance) (fulmar_cluster_role unless ignoring (member) fulmar_cluster_leader) < 2)
          unless on (instance, cluster) fulmar_cluster_standing{state="removed"} == 1
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Cluster {{ $labels.cluster }} has no leader.
          description: It needs more than half of its members. `fulmar cluster status --dir DRIVER-DIR` tells what each one says.
      # A member in term 0 is new, and may only be waiting to be added.
      - alert: FulmarClusterWithoutQuorum
        expr: >-
          max without (member) (fulmar_cluster_failures_bearable) < 0
          unless on (instance, cluster) (fulmar_cluster_standing{state="removed"} == 1 or fulmar_cluster_term == 0)
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Cluster {{ $labels.cluster }} lacks the voters that a commit needs.
          description: "`fulmar cluster status --dir DRIVER-DIR` says which are missing."
      # The member has already waited for 5 s.
      - alert: FulmarClusterCommitsNothing
        expr: count without (instance, member, state) (fulmar_cluster_stall{state!="none"} == 1)
        labels: {severity: critical}
        annotations:
          summary: The leader of cluster {{ $labels.cluster }} has work waiting, and commits nothing.
          description: "`fulmar status --dir DRIVER-DIR` says why. A firewall may have closed the port of the members' log."
      - alert: FulmarClusterNeedsRecovery
        expr: fulmar_cluster_needs_recovery == 1
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Cluster {{ $labels.cluster }} has lost too many disks to elect a leader.
          description: Stop the members that are left, and run `fulmar cluster recover DIR` on each. It says how to go on.
      # A cluster that is configured with one or two members, or with durability `all`, never bears a failure, so that is no news.
      - alert: FulmarClusterCannotBearFailure
        expr: >-
          max without (member) (fulmar_cluster_failures_bearable) <= 0
          and count without (member)
          (fulmar_cluster_peer_link unless ignoring (state) fulmar_cluster_peer_standing{state="permanent_learner"} == 1) >= 2
          unless on (instance, cluster) (fulmar_cluster_voters >= 3) <= on (instance, cluster) sum by (instance, cluster)
          (fulmar_cluster_peer_standing{state="voter"} or fulmar_cluster_standing{state="voter"})
          unless on (instance, cluster) fulmar_cluster_standing{state="removed"} == 1
        for: 5s
        labels: {severity: warning}
        annotations:
          summary: Cluster {{ $labels.cluster }} cannot bear the failure of another member.
          description: Stop no member now. `fulmar cluster status --dir DRIVER-DIR` says which one is missing.
      - alert: FulmarClusterEvenVoters
        expr: >-
          count without (instance, member)
          ((fulmar_cluster_voters > 2) % 2 == 0 unless on (instance, cluster) fulmar_cluster_standing{state="removed"} == 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Cluster {{ $labels.cluster }} has an even number of voters.
          description: It bears no more failures than with one voter fewer. Promote or demote a member.
      - alert: FulmarClusterVoterLeaving
        expr: max without (instance, member) (fulmar_cluster_leaving_voter) >= 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $value }} of cluster {{ $labels.cluster }} waits to lose its vote.
          description: Start the other voters, or withdraw the step with `fulmar cluster promote {{ $value }} --dir DRIVER-DIR`.
      - alert: FulmarClusterMemberRemoved
        expr: max without (state) (fulmar_cluster_standing{state="removed"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.member }} runs, but is not in the membership of cluster {{ $labels.cluster }}.
          description: Stop it, or take it in as `fulmar cluster status --dir DRIVER-DIR` says.
      - alert: FulmarClusterMemberUnreachable
        expr: >-
          count without (instance, state)
          ((fulmar_cluster_peer_link == 0 or ignoring (state) fulmar_cluster_peer_standing{state="unreachable"} == 1)
          unless on (instance, cluster) (fulmar_cluster_standing{state="removed"} == 1 or fulmar_cluster_term == 0))
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.member }} of cluster {{ $labels.cluster }} cannot be reached.
          description: "If it votes, the cluster bears one failure fewer. Start the member again, or look at its network."
      - alert: FulmarClusterMemberLostDisk
        expr: >-
          count without (instance, state)
          (fulmar_cluster_standing{state="lost_disk"} == 1 or fulmar_cluster_peer_standing{state="lost_disk"} == 1)
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.member }} of cluster {{ $labels.cluster }} has lost its disk and has no vote.
          description: Take it in again with `fulmar cluster replace {{ $labels.member }} --dir DRIVER-DIR`. Under durability memory it has only restarted, and needs a leader.
      - alert: FulmarClusterMemberBehind
        expr: max without (instance) (fulmar_cluster_member_lag_seconds) > 1
        for: 5s
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.member }} of cluster {{ $labels.cluster }} is behind the committed log.
          description: "`fulmar top` on the leader shows by how much. Look at the member's disk and network."
      # The leader has let these two last for 5 s already.
      - alert: FulmarZoneBehind
        expr: max without (instance, member) (fulmar_zone_behind) == 1
        labels: {severity: warning}
        annotations:
          summary: Zone {{ $labels.zone }} of cluster {{ $labels.cluster }} is behind the committed log.
          description: "A takeover would lose what it lacks. `fulmar status` says how much. Look at the line to the zone, and at its members' disks."
      - alert: FulmarZoneNotReady
        expr: max without (instance, member) (fulmar_zone_not_ready) == 1
        labels: {severity: warning}
        annotations:
          summary: Zone {{ $labels.zone }} of cluster {{ $labels.cluster }} could not take over.
          description: "`fulmar status` says whether it lacks members, snapshots, a replica that keeps up, logins or log."
      - alert: FulmarClusterMembersDiffer
        expr: >-
          fulmar_cluster_differences > 0
          unless on (instance, cluster) (fulmar_cluster_standing{state="removed"} == 1 or fulmar_cluster_term == 0)
        labels: {severity: critical}
        annotations:
          summary: Members of cluster {{ $labels.cluster }} have different states.
          description: "`fulmar cluster status --dir DRIVER-DIR` names them."
      - alert: FulmarClusterSuspended
        expr: max without (instance, member) (fulmar_cluster_suspended unless fulmar_cluster_superseded == 1) == 1
        for: 5s
        labels: {severity: warning}
        annotations:
          summary: Cluster {{ $labels.cluster }} is suspended.
          description: Its clients wait until somebody runs `fulmar cluster resume --dir DRIVER-DIR`.
      - alert: FulmarClusterClientsLost
        expr: fulmar_cluster_clients_lost == 1
        for: 5s
        labels: {severity: warning}
        annotations:
          summary: The last clients of leader {{ $labels.member }} of cluster {{ $labels.cluster }} have timed out, and none has connected since.
          description: Either they died, or its ingress address cannot be reached. Start them, or let another member lead with `fulmar cluster transfer ID --dir DRIVER-DIR`.
      - alert: FulmarClusterClockWrong
        expr: fulmar_cluster_clock_wrong == 1
        for: 5s
        labels: {severity: warning}
        annotations:
          summary: The clock of member {{ $labels.member }} of cluster {{ $labels.cluster }} differs from the other members' clocks.
          description: Look at the time synchronisation of its machine.
      - alert: FulmarClusterTimeAhead
        expr: max without (instance, member) (fulmar_cluster_time_ahead_seconds) > 0.01
        for: 5s
        labels: {severity: warning}
        annotations:
          summary: The time of cluster {{ $labels.cluster }} is {{ $value | humanizeDuration }} ahead of its members' clocks.
          description: The clocks were set back. Timestamps are wrong until the clocks have caught up.
      - alert: FulmarClusterSessionsFull
        expr: max_over_time(fulmar_cluster_sessions_full[1m]) > 0
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.member }} has reached its limit of {{ $value }} sessions, and refuses further clients.
          description: End the clients that are not needed, or restart each member with a higher `max-sessions`.
      - alert: FulmarClusterDiskLow
        expr: fulmar_cluster_disk_low == 1
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: The disk of member {{ $labels.member }} of cluster {{ $labels.cluster }} is nearly full.
          description: First make room for two snapshots and a segment on every member's disk. `fulmar cluster status --dir DRIVER-DIR` says how to shorten the log then.
      - alert: FulmarClusterSuperseded
        expr: fulmar_cluster_superseded == 1
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.member }} of cluster {{ $labels.cluster }} is in a cluster whose place another one has taken.
          description: It may hold the only copy of some messages. `fulmar cluster status --dir DRIVER-DIR` says how to export them.
      - alert: FulmarClusterMayFoundAlone
        expr: fulmar_cluster_may_found_alone == 1
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.member }} of cluster {{ $labels.cluster }} could found a second cluster after losing its disk.
          description: Set `may-found = false` in its configuration, and restart it.
      - alert: FulmarClusterRingMissing
        expr: fulmar_cluster_ring_missing == 1
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.member }} of cluster {{ $labels.cluster }} cannot make its write-ahead ring.
          description: Commands are as safe, but take longer. `fulmar errors` says why.
      - alert: FulmarClusterSnapshotFailing
        expr: fulmar_cluster_snapshot_failing == 1
        labels: {severity: warning}
        annotations:
          summary: The last snapshot of member {{ $labels.member }} of cluster {{ $labels.cluster }} failed.
          description: The log grows until a snapshot succeeds. `fulmar errors` says why it failed.
      - alert: FulmarClusterQueriesFail
        expr: increase(fulmar_cluster_failed_queries_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Queries fail at member {{ $labels.member }} of cluster {{ $labels.cluster }}.
          description: A service threw, or its answer was too long. `fulmar errors` has the reason.

  - name: fulmar-sequencer
    rules:
      - alert: FulmarSequencerDisabled
        expr: fulmar_sequencer_disabled == 1
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.member }} of cluster {{ $labels.cluster }} holds an order, but its sequencer is not enabled.
          description: It serves no gateway and no application. Restart it with `enabled = true` in its [sequencer] table.
      - alert: FulmarSequencerRefusing
        expr: max without (state) (fulmar_sequencer_inputs{state="refused"}) == 1
        labels: {severity: critical}
        annotations:
          summary: Sequencer {{ $labels.cluster }} refuses the gateways' messages.
          description: An application is away or held, or has filled the log. `fulmar sequencer status --dir DRIVER-DIR` names it.
      - alert: FulmarSequencerHolding
        expr: fulmar_sequencer_inputs_stopped_seconds > 1 and ignoring (state) fulmar_sequencer_inputs{state="held"} == 1
        labels: {severity: warning}
        annotations:
          summary: Sequencer {{ $labels.cluster }} has made the gateways' messages wait for more than a second.
          description: "`fulmar sequencer status --dir DRIVER-DIR` says what they wait for."
      - alert: FulmarOptionalApplicationAway
        expr: >-
          count without (instance, member, state)
          (fulmar_sequencer_application_state{state="away"} == 1 and ignoring (state) fulmar_sequencer_application_optional == 1)
        for: 5s
        labels: {severity: warning}
        annotations:
          summary: The optional application {{ $labels.name }} has no live replica.
          description: Gateways go on without it. Start a replica before the log that it needs is purged.
      - alert: FulmarApplicationAway
        expr: >-
          count without (instance, member, state)
          (fulmar_sequencer_application_state{state="away"} == 1 unless ignoring (state) fulmar_sequencer_application_optional == 1)
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Application {{ $labels.name }} has no live replica.
          description: Start a replica or promote a standby, unless `fulmar sequencer status --dir DRIVER-DIR` names a fault of the build. If the application is gone for good, `fulmar sequencer retire APPLICATION --dir DRIVER-DIR` gives up its state.
      - alert: FulmarApplicationThrows
        expr: count without (instance, member) (fulmar_sequencer_stopped_at_index > 0)
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Application {{ $labels.name }} throws or dies at an event.
          description: A restart does not help. `fulmar sequencer status --dir DRIVER-DIR` on the leader says what does.
      - alert: FulmarHandOverSlow
        expr: count without (instance, member) (fulmar_sequencer_handing_over > 0)
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: Application {{ $labels.name }} takes long to hand over to another version.
          description: See whether replicas of both versions run, or end it with `fulmar sequencer switch APPLICATION --cancel --dir DRIVER-DIR`.
      - alert: FulmarApplicationStalled
        expr: count without (instance, member, state) (fulmar_sequencer_application_state{state="stalled"} == 1)
        labels: {severity: critical}
        annotations:
          summary: Application {{ $labels.name }} has stopped handling messages.
          description: See whether its replicas hang or have died, and start another one.
      - alert: FulmarApplicationHeld
        expr: count without (instance, member, state) (fulmar_sequencer_application_state{state="held"} == 1)
        labels: {severity: critical}
        annotations:
          summary: Application {{ $labels.name }} is held because its replicas disagree.
          description: "`fulmar sequencer status --dir DRIVER-DIR` has both values. Decide with `fulmar sequencer continue APPLICATION --dir DRIVER-DIR` or `fulmar sequencer halt APPLICATION --dir DRIVER-DIR`."
      - alert: FulmarApplicationHalted
        expr: count without (instance, member, state) (fulmar_sequencer_application_state{state="halted"} == 1)
        for: 5s
        labels: {severity: warning}
        annotations:
          summary: Application {{ $labels.name }} is halted, so gateways' messages get no answer from it.
          description: Deploy another build, or let this one write again with `fulmar sequencer continue {{ $labels.name }} --dir DRIVER-DIR`.
      - alert: FulmarReplicaDiverged
        expr: fulmar_sequencer_replicas_diverged > 0
        labels: {severity: warning}
        annotations:
          summary: A replica of {{ $labels.name }} has computed something other than the order has.
          description: It has stopped writing. `fulmar sequencer status --dir DRIVER-DIR` names it and has both values.
      - alert: FulmarReplicaSnapshotFailing
        expr: fulmar_sequencer_failed_snapshots > 0
        labels: {severity: warning}
        annotations:
          summary: The snapshots of {{ $labels.name }} fail.
          description: The replica prints the reason. It needs more and more log to start until a snapshot succeeds.
      - alert: FulmarApplicationNeedsSnapshot
        expr: >-
          max without (instance, member) (fulmar_sequencer_log_needed_bytes / fulmar_sequencer_log_allowed_bytes) > 0.5
          or max without (instance, member, name, state) (fulmar_sequencer_application_log{state="whole_log"}) == 1
        for: 5s
        labels: {severity: warning}
        annotations:
          summary: An application of sequencer {{ $labels.cluster }} has no snapshot, or a very old one.
          description: Run `fulmar sequencer snapshot --dir DRIVER-DIR` before the log that it needs is removed.
      - alert: FulmarApplicationCannotRestart
        expr: count without (instance, member, state) (fulmar_sequencer_application_log{state="lost"} == 1)
        labels: {severity: critical}
        annotations:
          summary: Application {{ $labels.name }} could not start again, because the log that it needs is removed.
          description: Keep its replicas running, and run `fulmar sequencer snapshot --dir DRIVER-DIR`.
      - alert: FulmarClaimHigh
        expr: >-
          count without (instance, member, state) (
          label_replace(fulmar_sequencer_claim{state=~"half|four_fifths"} == 1, "kind", "application", "", "")
          or label_replace(fulmar_cluster_backup_claim{state=~"half|four_fifths"} == 1, "kind", "backup", "", ""))
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.kind }} {{ $labels.name }} holds more than half of the log that the members may keep."
          description: Start its replica or its backup. `fulmar sequencer status --dir DRIVER-DIR` says more, or `fulmar cluster status --dir DRIVER-DIR` in a plain cluster.
      - alert: FulmarClaimNearLimit
        expr: >-
          count without (instance, member, state) (
          label_replace(fulmar_sequencer_claim{state=~"four_fifths|full"} == 1, "kind", "application", "", "")
          or label_replace(fulmar_cluster_backup_claim{state="four_fifths"} == 1, "kind", "backup", "", ""))
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.kind }} {{ $labels.name }} holds more than four fifths of the log that the members may keep."
          description: At the limit its claim gives way, or gateways' messages are refused. `fulmar sequencer status --dir DRIVER-DIR` says which.
      - alert: FulmarClaimLost
        expr: >-
          count without (instance, member, state) (
          label_replace(fulmar_sequencer_claim{state="lost"} == 1, "kind", "application", "", "")
          or label_replace(fulmar_cluster_backup_claim{state="lost"} == 1, "kind", "backup", "", ""))
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The members have removed log that the {{ $labels.kind }} {{ $labels.name }} needs.
          description: An application cannot start again without a new snapshot, and a backup gets a gap. Retire the name if it is gone for good.
      - alert: FulmarSnapshotsNotKept
        expr: count without (instance, member, state) (fulmar_sequencer_snapshots{state!="fine"} == 1)
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: The members get no snapshots of {{ $labels.name }}.
          description: They fail, its take_snapshot is a stub, its replicas differ, or no replica has replaced a doubted one. `fulmar sequencer status --dir DRIVER-DIR` says which.
      - alert: FulmarSnapshotsLacking
        expr: max without (instance, member) (fulmar_sequencer_snapshots_lacking) == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: A member of sequencer {{ $labels.cluster }} cannot get an application's snapshot, or the claimed log.
          description: It removes no log meanwhile, or gets no vote. `fulmar sequencer status --dir DRIVER-DIR` on the leader names it.
      - alert: FulmarDiskAtReserve
        expr: max without (instance, member) (fulmar_sequencer_disk_at_reserve) == 1
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: A member of sequencer {{ $labels.cluster }} has only its reserve of disk left.
          description: Free space on it. `fulmar sequencer status --dir DRIVER-DIR` names it, and says whether gateways' messages are held.
      - alert: FulmarRetentionShortened
        expr: max without (instance, member) (fulmar_sequencer_retention_shortened) == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: Sequencer {{ $labels.cluster }} keeps its log for less than its retention.
          description: Run a backup, raise `log-max`, free disk space, or lower `retention`.
      - alert: FulmarSourceIdsLow
        expr: max without (instance, member) (fulmar_sequencer_source_ids) >= 52428
        labels: {severity: warning}
        annotations:
          summary: Sequencer {{ $labels.cluster }} has used four fifths of its source ids.
          description: Ids are never reused. Let gateways open under names that they have had before.
      - alert: FulmarFeedFull
        expr: max_over_time(fulmar_cluster_feed_full[1m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The feed of member {{ $labels.member }} has reached the limit of 256 readers.
          description: Further ones depend on slower replays. Let gateways read only their inbox.
      - alert: FulmarSequencerWriterStuck
        expr: min_over_time(fulmar_sequencer_waiting_messages[1m]) > 0 and changes(fulmar_sequencer_last_index[1m]) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The messages of {{ $labels.name }} do not get into the order.
          description: "`fulmar sequencer status --dir DRIVER-DIR` on the leader says for which application the order waits."
      - alert: FulmarSequencerReaderBehind
        expr: fulmar_sequencer_lag_seconds > 1
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} is {{ $value | humanizeDuration }} behind the end of the order."
          description: "`fulmar sequencer status --dir DRIVER-DIR` shows each source and replica."

  - name: fulmar-archive
    rules:
      - alert: FulmarArchiveErrors
        expr: increase(fulmar_archive_errors_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: Archive {{ $labels.archive }} has logged errors.
          description: Its output names the recording. `fulmar archive verify --archive-dir DIR` finds what is damaged.
      - alert: FulmarRecordingDamaged
        expr: fulmar_archive_recordings_damaged > 0
        labels: {severity: warning}
        annotations:
          summary: Archive {{ $labels.archive }} has a damaged recording.
          description: "`fulmar archive list --dir DRIVER-DIR` names it. Stop the archive and repair the recording, or purge it."
      - alert: FulmarRecordingUnlisted
        expr: fulmar_archive_recordings_unlisted > 0
        labels: {severity: warning}
        annotations:
          summary: The catalog of archive {{ $labels.archive }} lacks recordings whose segments are there.
          description: "Stop the archive, and move those segments elsewhere or restore a catalog that has them."
      - alert: FulmarTopicNotRecorded
        expr: fulmar_topic_unrecorded == 1
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Archive {{ $labels.archive }} cannot record the topic {{ $labels.topic }}.
          description: "`fulmar errors --dir DRIVER-DIR` says why. The archive keeps trying."
      - alert: FulmarArchiveDiskLow
        expr: fulmar_archive_disk_low == 1
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: The disk of archive {{ $labels.archive }} is nearly full, so it refuses new recordings.
          description: "`fulmar archive du --archive-dir DIR` shows what takes the space. Purge old recordings, or make room."
      - alert: FulmarRecordingNotSynced
        expr: fulmar_recording_position_bytes < fulmar_recording_written_position_bytes offset 30s
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: Recording {{ $labels.recording }} has data that was not synced within 30 seconds.
          description: "Look at the archive's disk."
  - name: fulmar-backups
    rules:
      - alert: FulmarBackupLags
        expr: fulmar_backup_lag_seconds > 120
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: Backup {{ $labels.backup }} is more than two minutes behind.
          description: A restore would lose that much. Look at its output, its disk and its network.
      - alert: FulmarBackupInTrouble
        expr: fulmar_backup_trouble == 1 unless fulmar_backup_disk_full == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Backup {{ $labels.backup }} cannot do all its work.
          description: Its output and its /readyz say why. It goes on by itself when the cause is gone.
      - alert: FulmarBackupDiskLow
        expr: predict_linear(fulmar_backup_disk_free_bytes[6h], 86400) < 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The disk of backup {{ $labels.backup }} will be full within a day.
          description: Run `fulmar backup prune`, or make room.
      - alert: FulmarBackupDiskFull
        expr: fulmar_backup_disk_full == 1
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: The disk of backup {{ $labels.backup }} is full.
          description: Run `fulmar backup prune`, or make room. The backup then goes on by itself.
      - alert: FulmarBackupHasGap
        expr: fulmar_backup_last_gap_timestamp_seconds > 0
        labels: {severity: critical}
        annotations:
          summary: Backup {{ $labels.backup }} has missed a part of the log.
          description: The members purged it before it was copied. Find out why the backup was away or slow.
