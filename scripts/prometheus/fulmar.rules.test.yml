# promtool test rules fulmar.rules.test.yml
#
# Each rule has one test. All is well for its first minute, and the trouble begins after that.
rule_files: [fulmar.rules.yml]
evaluation_interval: 5s
tests:
  # The target b is no daemon of Fulmar, and c was never up.
  - interval: 5s
    input_series:
      - {series: 'up{job="j",instance="a"}', values: '1x12 0x24'}
      - {series: 'fulmar_up{job="j",instance="a"}', values: '1x12 stale'}
      - {series: 'up{job="j",instance="b"}', values: '0x36'}
      - {series: 'up{job="fulmar",instance="c"}', values: '_x13 0x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarTargetDown}
      - eval_time: 3m
        alertname: FulmarTargetDown
        exp_alerts:
          - exp_labels: {severity: critical, job: j, instance: a}
            exp_annotations:
              summary: a does not answer Prometheus.
              description: The daemon is dead or cut off, or the token is wrong. Look at its service and its output.
          - exp_labels: {severity: critical, job: fulmar, instance: c}
            exp_annotations:
              summary: c does not answer Prometheus.
              description: The daemon is dead or cut off, or the token is wrong. Look at its service and its output.
  - interval: 5s
    input_series:
      - {series: 'fulmar_up{instance="a"}', values: '1x12 stale'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarMetricsAbsent}
      - eval_time: 3m
        alertname: FulmarMetricsAbsent
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Prometheus has no metrics of any Fulmar daemon.
              description: All daemons are dead, or none is among the targets of Prometheus.
  - interval: 5s
    input_series:
      - {series: 'fulmar_up{instance="a"}', values: '1x12 0x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarDriverDown}
      - eval_time: 3m
        alertname: FulmarDriverDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: The driver watched by a does not run.
              description: Its clients end by themselves. Start it again; `fulmar errors` shows its last errors.
  - interval: 5s
    input_series:
      - {series: 'fulmar_errors_total{instance="a"}', values: '3x12 4x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarDriverErrors}
      - eval_time: 3m
        alertname: FulmarDriverErrors
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The driver watched by a has logged errors.
              description: "`fulmar errors` shows each kind once, with how often it came."
  - interval: 5s
    input_series:
      - {series: 'fulmar_client_up{instance="a",client="7",name="risk"}', values: '1x12 0x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClientSilent}
      - eval_time: 3m
        alertname: FulmarClientSilent
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, client: "7", name: risk}
            exp_annotations:
              summary: Client 7 (risk) of a has stopped its heartbeat.
              description: The process is stopped, blocked or dead. The driver will drop it after its timeout.
  - interval: 5s
    input_series:
      - {series: 'fulmar_client_timeouts_total{instance="a"}', values: '3x12 4x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClientTimedOut}
      - eval_time: 3m
        alertname: FulmarClientTimedOut
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The driver watched by a has dropped a client that was silent.
              description: "`fulmar history` names the client. Start it again."
  - interval: 5s
    input_series:
      - {series: 'fulmar_agent_long_cycles_total{instance="a",agent="sender"}', values: '0x5 1x6 10x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarAgentStalled}
      - eval_time: 3m
        alertname: FulmarAgentStalled
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, agent: sender}
            exp_annotations:
              summary: The sender of a was held up 10 times.
              description: Something else runs on its processor. `fulmar doctor` and `scripts/cpus` show what.
  - interval: 5s
    input_series:
      - {series: 'fulmar_receiver_position_bytes{instance="a",channel="c",stream="1",session="2",registration="3"}', values: '0+64x40'}
      - {series: 'fulmar_subscriber_position_bytes{instance="a",channel="c",stream="1",session="2",registration="4"}', values: '0+64x40'}
      - {series: 'fulmar_subscriber_position_bytes{instance="a",channel="c",stream="1",session="2",registration="5"}', values: '0+64x12 768x28'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarSubscriberStandsStill}
      - eval_time: 3m
        alertname: FulmarSubscriberStandsStill
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, channel: c, stream: "1", session: "2", registration: "5"}
            exp_annotations:
              summary: A subscriber to stream 1 of c reads nothing, although there is data.
              description: It holds up its sender. `fulmar streams` names it; look at the process that has it.
  - interval: 5s
    input_series:
      - {series: 'fulmar_stream_queueing_delay_seconds{channel="c",stream="1"}', values: '0.1x12 0+5x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarStreamDelayed}
      - eval_time: 3m
        alertname: FulmarStreamDelayed
        exp_alerts:
          - exp_labels: {severity: warning, channel: c, stream: "1"}
            exp_annotations:
              summary: Data of stream 1 of c waits for more than a second.
              description: "`fulmar top` says for whom it waits."
  - interval: 5s
    input_series:
      - {series: 'fulmar_naks_sent_total{instance="a"}', values: '0+5x12 160+100x80'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarDataLost}
      - eval_time: 7m
        alertname: FulmarDataLost
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a asks for lost data 20 times a second.
              description: "`fulmar loss` tells on which streams. Look at the ports' dropped and missed packets, then at the network."
  - interval: 5s
    input_series:
      - {series: 'fulmar_stream_missing_bytes{channel="c",stream="1"}', values: '_x13 6400x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarDataMissing}
      - eval_time: 2m
        alertname: FulmarDataMissing
        exp_alerts:
          - exp_labels: {severity: critical, channel: c, stream: "1"}
            exp_annotations:
              summary: Stream 1 of c has lost data for good.
              description: "Its subscribers and recordings on this driver have a gap. `fulmar loss` says when it happened."
  - interval: 5s
    input_series:
      - {series: 'fulmar_port_link{port="p"}', values: '1x12 0x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarPortWithoutLink}
      - eval_time: 3m
        alertname: FulmarPortWithoutLink
        exp_alerts:
          - exp_labels: {severity: critical, port: p}
            exp_annotations:
              summary: p has no link.
              description: The driver goes on by itself when the link is back. Look at cable and switch.
  - interval: 5s
    input_series:
      - {series: 'fulmar_port_groups_refused{port="p"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarPortRefusesGroups}
      - eval_time: 3m
        alertname: FulmarPortRefusesGroups
        exp_alerts:
          - exp_labels: {severity: critical, port: p}
            exp_annotations:
              summary: p does not let all multicast groups in.
              description: Streams of some groups get nothing. Use fewer groups on this port.
  - interval: 5s
    input_series:
      - {series: 'fulmar_port_missed_packets_total{port="p"}', values: '0x12 1+1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarPortOverrun}
      - eval_time: 3m
        alertname: FulmarPortOverrun
        exp_alerts:
          - exp_labels: {severity: warning, port: p}
            exp_annotations:
              summary: p loses packets, because they are not read in time.
              description: Give the receiver a processor of its own with `scripts/cpus`, or a queue of its own with `--threading dedicated`.
  # The members b and e have no leader, while another cluster with their id has one. Aeron's members have only a role.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_role{instance="a",cluster="0"}', values: '2x36'}
      - {series: 'fulmar_cluster_leader{instance="a",cluster="0",member="0"}', values: '0x36'}
      - {series: 'fulmar_cluster_role{instance="b",cluster="0"}', values: '0x11 1x25'}
      - {series: 'fulmar_cluster_leader{instance="b",cluster="0",member="1"}', values: '0x36'}
      - {series: 'fulmar_cluster_leader{instance="e",cluster="0",member="2"}', values: '0x12 -1x24'}
      - {series: 'fulmar_cluster_role{job="aeron",instance="c",cluster="0"}', values: '2x12 0x24'}
      - {series: 'fulmar_cluster_role{job="aeron",instance="d",cluster="0"}', values: '0x36'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterWithoutLeader}
      - eval_time: 3m
        alertname: FulmarClusterWithoutLeader
        exp_alerts:
          - exp_labels: {severity: critical, instance: b, cluster: "0"}
            exp_annotations:
              summary: Cluster 0 has no leader.
              description: It needs more than half of its members. `fulmar cluster status --dir DRIVER-DIR` tells what each one says.
          - exp_labels: {severity: critical, instance: e, cluster: "0"}
            exp_annotations:
              summary: Cluster 0 has no leader.
              description: It needs more than half of its members. `fulmar cluster status --dir DRIVER-DIR` tells what each one says.
          - exp_labels: {severity: critical, job: aeron, cluster: "0"}
            exp_annotations:
              summary: Cluster 0 has no leader.
              description: It needs more than half of its members. `fulmar cluster status --dir DRIVER-DIR` tells what each one says.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_needs_recovery{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterNeedsRecovery}
      - eval_time: 3m
        alertname: FulmarClusterNeedsRecovery
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: Cluster 0 has lost too many disks to elect a leader.
              description: Stop the members that are left, and run `fulmar cluster recover DIR` on each. It says how to go on.
  # Member 2 is removed from the cluster of a. The cluster of b has one member.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_failures_bearable{instance="a",cluster="0",member="1"}', values: '1x12 0x24'}
      - {series: 'fulmar_cluster_peer_link{instance="a",cluster="0",member="0"}', values: '1x36'}
      - {series: 'fulmar_cluster_peer_link{instance="a",cluster="0",member="2"}', values: '1x12 -1x24'}
      - {series: 'fulmar_cluster_failures_bearable{instance="b",cluster="0",member="0"}', values: '0x36'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterCannotBearFailure}
      - eval_time: 3m
        alertname: FulmarClusterCannotBearFailure
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: "0"}
            exp_annotations:
              summary: Cluster 0 cannot bear the failure of another member.
              description: Stop no member now. `fulmar cluster status --dir DRIVER-DIR` says which one is missing.
  # Under durability `all`, member 2 fails. The member of b waits to be added.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_failures_bearable{instance="a",cluster="0",member="1"}', values: '0x12 -1x24'}
      - {series: 'fulmar_cluster_voters{instance="a",cluster="0",member="1"}', values: '3x36'}
      - {series: 'fulmar_cluster_standing{instance="a",cluster="0",member="1",state="voter"}', values: '1x36'}
      - {series: 'fulmar_cluster_peer_link{instance="a",cluster="0",member="0"}', values: '1x36'}
      - {series: 'fulmar_cluster_peer_link{instance="a",cluster="0",member="2"}', values: '1x12 0x24'}
      - {series: 'fulmar_cluster_peer_standing{instance="a",cluster="0",member="0",state="voter"}', values: '1x36'}
      - {series: 'fulmar_cluster_peer_standing{instance="a",cluster="0",member="2",state="voter"}', values: '1x12 0x24'}
      - {series: 'fulmar_cluster_term{instance="b",cluster="0"}', values: '0x36'}
      - {series: 'fulmar_cluster_failures_bearable{instance="b",cluster="0",member="3"}', values: '-1x36'}
      - {series: 'fulmar_cluster_peer_link{instance="b",cluster="0",member="0"}', values: '0x36'}
      - {series: 'fulmar_cluster_differences{instance="b",cluster="0",member="3"}', values: '1x36'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterCannotBearFailure}
      - {eval_time: 1m, alertname: FulmarClusterMemberUnreachable}
      - {eval_time: 1m, alertname: FulmarClusterMembersDiffer}
      - {eval_time: 1m, alertname: FulmarClusterWithoutQuorum}
      - eval_time: 3m
        alertname: FulmarClusterWithoutQuorum
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, cluster: "0"}
            exp_annotations:
              summary: Cluster 0 lacks the voters that a commit needs.
              description: "`fulmar cluster status --dir DRIVER-DIR` says which are missing."
  # The leader and a follower report the same stall.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_stall{instance="a",cluster="0",member="0",state="none"}', values: '1x12 0x11 1x12'}
      - {series: 'fulmar_cluster_stall{instance="a",cluster="0",member="0",state="not_received"}', values: '0x12 1x11 0x12'}
      - {series: 'fulmar_cluster_stall{instance="b",cluster="0",member="1",state="of_leader"}', values: '0x12 1x11 0x12'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterCommitsNothing}
      - eval_time: 2m
        alertname: FulmarClusterCommitsNothing
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0"}
            exp_annotations:
              summary: The leader of cluster 0 has work waiting, and commits nothing.
              description: "`fulmar status --dir DRIVER-DIR` says why. A firewall may have closed the port of the members' log."
      - {eval_time: 3m, alertname: FulmarClusterCommitsNothing}
  # Member 2 has a link but is silent, and member 3 was removed.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_peer_link{instance="a",cluster="0",member="1"}', values: '1x12 0x24'}
      - {series: 'fulmar_cluster_peer_standing{instance="a",cluster="0",member="2",state="unreachable"}', values: '0x12 1x24'}
      - {series: 'fulmar_cluster_peer_link{instance="a",cluster="0",member="3"}', values: '-1x36'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterMemberUnreachable}
      - eval_time: 3m
        alertname: FulmarClusterMemberUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", member: "1"}
            exp_annotations:
              summary: Member 1 of cluster 0 cannot be reached.
              description: If it votes, the cluster bears one failure fewer. Start the member again, or look at its network.
          - exp_labels: {severity: critical, cluster: "0", member: "2"}
            exp_annotations:
              summary: Member 2 of cluster 0 cannot be reached.
              description: If it votes, the cluster bears one failure fewer. Start the member again, or look at its network.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_standing{instance="a",cluster="0",member="1",state="lost_disk"}', values: '0x12 1x24'}
      - {series: 'fulmar_cluster_peer_standing{instance="b",cluster="0",member="1",state="lost_disk"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterMemberLostDisk}
      - eval_time: 3m
        alertname: FulmarClusterMemberLostDisk
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", member: "1"}
            exp_annotations:
              summary: Member 1 of cluster 0 has lost its disk and has no vote.
              description: Take it in again with `fulmar cluster replace 1 --dir DRIVER-DIR`. Under durability memory it has only restarted, and needs a leader.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_voters{instance="a",cluster="0",member="1"}', values: '4x144 5x144'}
    alert_rule_test:
      - {eval_time: 5m, alertname: FulmarClusterEvenVoters}
      - {eval_time: 23m, alertname: FulmarClusterEvenVoters}
      - eval_time: 11m
        alertname: FulmarClusterEvenVoters
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0"}
            exp_annotations:
              summary: Cluster 0 has an even number of voters.
              description: It bears no more failures than with one voter fewer. Promote or demote a member.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_leaving_voter{instance="a",cluster="0",member="1"}', values: '-1x12 0x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterVoterLeaving}
      - eval_time: 3m
        alertname: FulmarClusterVoterLeaving
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0"}
            exp_annotations:
              summary: Member 0 of cluster 0 waits to lose its vote.
              description: Start the other voters, or withdraw the step with `fulmar cluster promote 0 --dir DRIVER-DIR`.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_standing{instance="a",cluster="0",member="1",state="removed"}', values: '0x12 1x24'}
      - {series: 'fulmar_cluster_leader{instance="a",cluster="0",member="1"}', values: '2x12 -1x24'}
      - {series: 'fulmar_cluster_peer_link{instance="a",cluster="0",member="2"}', values: '1x12 0x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterMemberRemoved}
      - {eval_time: 3m, alertname: FulmarClusterWithoutLeader}
      - {eval_time: 3m, alertname: FulmarClusterMemberUnreachable}
      - eval_time: 3m
        alertname: FulmarClusterMemberRemoved
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: Member 1 runs, but is not in the membership of cluster 0.
              description: Stop it, or take it in as `fulmar cluster status --dir DRIVER-DIR` says.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_superseded{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
      - {series: 'fulmar_cluster_suspended{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterSuperseded}
      - {eval_time: 3m, alertname: FulmarClusterSuspended}
      - eval_time: 3m
        alertname: FulmarClusterSuperseded
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: Member 1 of cluster 0 is in a cluster whose place another one has taken.
              description: It may hold the only copy of some messages. `fulmar cluster status --dir DRIVER-DIR` says how to export them.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_may_found_alone{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterMayFoundAlone}
      - eval_time: 3m
        alertname: FulmarClusterMayFoundAlone
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: Member 1 of cluster 0 could found a second cluster after losing its disk.
              description: Set `may-found = false` in its configuration, and restart it.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_ring_missing{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterRingMissing}
      - eval_time: 3m
        alertname: FulmarClusterRingMissing
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: Member 1 of cluster 0 cannot make its write-ahead ring.
              description: Commands are as safe, but take longer. `fulmar errors` says why.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_member_lag_seconds{instance="a",cluster="0",member="1"}', values: '0.1x12 0+5x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterMemberBehind}
      - eval_time: 3m
        alertname: FulmarClusterMemberBehind
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", member: "1"}
            exp_annotations:
              summary: Member 1 of cluster 0 is behind the committed log.
              description: "`fulmar top` on the leader shows by how much. Look at the member's disk and network."
  - interval: 5s
    input_series:
      - {series: 'fulmar_zone_behind{instance="a",cluster="0",member="1",zone="main"}', values: '0x36'}
      - {series: 'fulmar_zone_behind{instance="a",cluster="0",member="1",zone="standby"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarZoneBehind}
      - eval_time: 3m
        alertname: FulmarZoneBehind
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", zone: standby}
            exp_annotations:
              summary: Zone standby of cluster 0 is behind the committed log.
              description: "A takeover would lose what it lacks. `fulmar status` says how much. Look at the line to the zone, and at its members' disks."
  - interval: 5s
    input_series:
      - {series: 'fulmar_zone_not_ready{instance="a",cluster="0",member="1",zone="main"}', values: '0x36'}
      - {series: 'fulmar_zone_not_ready{instance="a",cluster="0",member="1",zone="standby"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarZoneNotReady}
      - eval_time: 3m
        alertname: FulmarZoneNotReady
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", zone: standby}
            exp_annotations:
              summary: Zone standby of cluster 0 could not take over.
              description: "`fulmar status` says whether it lacks members, snapshots, a replica that keeps up, logins or log."
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_differences{instance="a",cluster="0"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterMembersDiffer}
      - eval_time: 3m
        alertname: FulmarClusterMembersDiffer
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, cluster: "0"}
            exp_annotations:
              summary: Members of cluster 0 have different states.
              description: "`fulmar cluster status --dir DRIVER-DIR` names them."
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_suspended{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterSuspended}
      - eval_time: 3m
        alertname: FulmarClusterSuspended
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0"}
            exp_annotations:
              summary: Cluster 0 is suspended.
              description: Its clients wait until somebody runs `fulmar cluster resume --dir DRIVER-DIR`.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_clients_lost{cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterClientsLost}
      - eval_time: 3m
        alertname: FulmarClusterClientsLost
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", member: "1"}
            exp_annotations:
              summary: The last clients of leader 1 of cluster 0 have timed out, and none has connected since.
              description: Either they died, or its ingress address cannot be reached. Start them, or let another member lead with `fulmar cluster transfer ID --dir DRIVER-DIR`.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_clock_wrong{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterClockWrong}
      - eval_time: 3m
        alertname: FulmarClusterClockWrong
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: The clock of member 1 of cluster 0 differs from the other members' clocks.
              description: Look at the time synchronisation of its machine.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_time_ahead_seconds{instance="a",cluster="0",member="1"}', values: '0.001x12 30x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterTimeAhead}
      - eval_time: 3m
        alertname: FulmarClusterTimeAhead
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0"}
            exp_annotations:
              summary: The time of cluster 0 is 30s ahead of its members' clocks.
              description: The clocks were set back. Timestamps are wrong until the clocks have caught up.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_disk_low{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterDiskLow}
      - eval_time: 3m
        alertname: FulmarClusterDiskLow
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: The disk of member 1 of cluster 0 is nearly full.
              description: First make room for two snapshots and a segment on every member's disk. `fulmar cluster status --dir DRIVER-DIR` says how to shorten the log then.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_snapshot_failing{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterSnapshotFailing}
      - eval_time: 3m
        alertname: FulmarClusterSnapshotFailing
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: The last snapshot of member 1 of cluster 0 failed.
              description: The log grows until a snapshot succeeds. `fulmar errors` says why it failed.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_failed_queries_total{instance="a",cluster="0",member="1"}', values: '0x12 1+1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterQueriesFail}
      - eval_time: 3m
        alertname: FulmarClusterQueriesFail
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: Queries fail at member 1 of cluster 0.
              description: A service threw, or its answer was too long. `fulmar errors` has the reason.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_disabled{cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarSequencerDisabled}
      - eval_time: 3m
        alertname: FulmarSequencerDisabled
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", member: "1"}
            exp_annotations:
              summary: Member 1 of cluster 0 holds an order, but its sequencer is not enabled.
              description: It serves no gateway and no application. Restart it with `enabled = true` in its [sequencer] table.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_inputs{instance="a",cluster="0",member="1",state="refused"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarSequencerRefusing}
      - eval_time: 3m
        alertname: FulmarSequencerRefusing
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: Sequencer 0 refuses the gateways' messages.
              description: An application is away or held, or has filled the log. `fulmar sequencer status --dir DRIVER-DIR` names it.
  # Short holds are normal under load.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_inputs{instance="a",cluster="0",member="1",state="held"}', values: '1x36'}
      - {series: 'fulmar_sequencer_inputs_stopped_seconds{instance="a",cluster="0",member="1"}', values: '0.02x12 5+5x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarSequencerHolding}
      - eval_time: 3m
        alertname: FulmarSequencerHolding
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: Sequencer 0 has made the gateways' messages wait for more than a second.
              description: "`fulmar sequencer status --dir DRIVER-DIR` says what they wait for."
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_application_state{instance="a",cluster="0",member="1",name="engine",state="away"}', values: '0x12 1x24'}
      - {series: 'fulmar_sequencer_application_state{instance="a",cluster="0",member="1",name="audit",state="away"}', values: '0x12 1x24'}
      - {series: 'fulmar_sequencer_application_optional{instance="a",cluster="0",member="1",name="audit"}', values: '1x37'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarOptionalApplicationAway}
      - eval_time: 3m
        alertname: FulmarOptionalApplicationAway
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", name: audit}
            exp_annotations:
              summary: The optional application audit has no live replica.
              description: Gateways go on without it. Start a replica before the log that it needs is purged.
      - {eval_time: 1m, alertname: FulmarApplicationAway}
      - eval_time: 3m
        alertname: FulmarApplicationAway
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", name: engine}
            exp_annotations:
              summary: Application engine has no live replica.
              description: Start a replica or promote a standby, unless `fulmar sequencer status --dir DRIVER-DIR` names a fault of the build. If the application is gone for good, `fulmar sequencer retire APPLICATION --dir DRIVER-DIR` gives up its state.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_application_state{instance="a",cluster="0",member="1",name="engine",state="stalled"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarApplicationStalled}
      - eval_time: 3m
        alertname: FulmarApplicationStalled
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", name: engine}
            exp_annotations:
              summary: Application engine has stopped handling messages.
              description: See whether its replicas hang or have died, and start another one.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_handing_over{instance="a",cluster="0",member="1",name="engine"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarHandOverSlow}
      - eval_time: 3m
        alertname: FulmarHandOverSlow
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", name: engine}
            exp_annotations:
              summary: Application engine takes long to hand over to another version.
              description: See whether replicas of both versions run, or end it with `fulmar sequencer switch APPLICATION --cancel --dir DRIVER-DIR`.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_stopped_at_index{instance="a",cluster="0",member="1",name="engine"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarApplicationThrows}
      - eval_time: 3m
        alertname: FulmarApplicationThrows
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", name: engine}
            exp_annotations:
              summary: Application engine throws or dies at an event.
              description: A restart does not help. `fulmar sequencer status --dir DRIVER-DIR` on the leader says what does.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_application_state{instance="a",cluster="0",member="1",name="engine",state="held"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarApplicationHeld}
      - eval_time: 3m
        alertname: FulmarApplicationHeld
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", name: engine}
            exp_annotations:
              summary: Application engine is held because its replicas disagree.
              description: "`fulmar sequencer status --dir DRIVER-DIR` has both values. Decide with `fulmar sequencer continue APPLICATION --dir DRIVER-DIR` or `fulmar sequencer halt APPLICATION --dir DRIVER-DIR`."
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_application_state{instance="a",cluster="0",member="1",name="engine",state="halted"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarApplicationHalted}
      - eval_time: 3m
        alertname: FulmarApplicationHalted
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", name: engine}
            exp_annotations:
              summary: Application engine is halted, so gateways' messages get no answer from it.
              description: Deploy another build, or let this one write again with `fulmar sequencer continue engine --dir DRIVER-DIR`.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_replicas_diverged{instance="a",cluster="0",member="1",name="engine"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarReplicaDiverged}
      - eval_time: 3m
        alertname: FulmarReplicaDiverged
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: "0", member: "1", name: engine}
            exp_annotations:
              summary: A replica of engine has computed something other than the order has.
              description: It has stopped writing. `fulmar sequencer status --dir DRIVER-DIR` names it and has both values.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_failed_snapshots{name="engine/a"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarReplicaSnapshotFailing}
      - eval_time: 3m
        alertname: FulmarReplicaSnapshotFailing
        exp_alerts:
          - exp_labels: {severity: warning, name: engine/a}
            exp_annotations:
              summary: The snapshots of engine/a fail.
              description: The replica prints the reason. It needs more and more log to start until a snapshot succeeds.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_log_needed_bytes{instance="a",cluster="0",member="1"}', values: '0+30x36'}
      - {series: 'fulmar_sequencer_log_allowed_bytes{instance="a",cluster="0",member="1"}', values: '1000x36'}
      - {series: 'fulmar_sequencer_application_log{cluster="1",member="1",name="engine",state="whole_log"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarApplicationNeedsSnapshot}
      - eval_time: 3m
        alertname: FulmarApplicationNeedsSnapshot
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0"}
            exp_annotations:
              summary: An application of sequencer 0 has no snapshot, or a very old one.
              description: Run `fulmar sequencer snapshot --dir DRIVER-DIR` before the log that it needs is removed.
          - exp_labels: {severity: warning, cluster: "1"}
            exp_annotations:
              summary: An application of sequencer 1 has no snapshot, or a very old one.
              description: Run `fulmar sequencer snapshot --dir DRIVER-DIR` before the log that it needs is removed.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_application_log{instance="a",cluster="0",member="1",name="engine",state="lost"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarApplicationCannotRestart}
      - eval_time: 3m
        alertname: FulmarApplicationCannotRestart
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", name: engine}
            exp_annotations:
              summary: Application engine could not start again, because the log that it needs is removed.
              description: Keep its replicas running, and run `fulmar sequencer snapshot --dir DRIVER-DIR`.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_claim{instance="a",cluster="0",member="1",name="audit",state="half"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClaimHigh}
      - eval_time: 3m
        alertname: FulmarClaimHigh
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", name: audit, kind: application}
            exp_annotations:
              summary: The application audit holds more than half of the log that the members may keep.
              description: Start its replica or its backup. `fulmar sequencer status --dir DRIVER-DIR` says more, or `fulmar cluster status --dir DRIVER-DIR` in a plain cluster.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_backup_claim{instance="a",cluster="0",member="1",name="audit",state="half"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClaimHigh}
      - eval_time: 3m
        alertname: FulmarClaimHigh
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", name: audit, kind: backup}
            exp_annotations:
              summary: The backup audit holds more than half of the log that the members may keep.
              description: Start its replica or its backup. `fulmar sequencer status --dir DRIVER-DIR` says more, or `fulmar cluster status --dir DRIVER-DIR` in a plain cluster.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_claim{instance="a",cluster="0",member="1",name="audit",state="full"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClaimNearLimit}
      - eval_time: 3m
        alertname: FulmarClaimNearLimit
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", name: audit, kind: application}
            exp_annotations:
              summary: The application audit holds more than four fifths of the log that the members may keep.
              description: At the limit its claim gives way, or gateways' messages are refused. `fulmar sequencer status --dir DRIVER-DIR` says which.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_backup_claim{instance="a",cluster="0",member="1",name="audit",state="four_fifths"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClaimNearLimit}
      - eval_time: 3m
        alertname: FulmarClaimNearLimit
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", name: audit, kind: backup}
            exp_annotations:
              summary: The backup audit holds more than four fifths of the log that the members may keep.
              description: At the limit its claim gives way, or gateways' messages are refused. `fulmar sequencer status --dir DRIVER-DIR` says which.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_claim{instance="a",cluster="0",member="1",name="audit",state="lost"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClaimLost}
      - eval_time: 3m
        alertname: FulmarClaimLost
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", name: audit, kind: application}
            exp_annotations:
              summary: The members have removed log that the application audit needs.
              description: An application cannot start again without a new snapshot, and a backup gets a gap. Retire the name if it is gone for good.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_backup_claim{instance="a",cluster="0",member="1",name="audit",state="lost"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClaimLost}
      - eval_time: 3m
        alertname: FulmarClaimLost
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", name: audit, kind: backup}
            exp_annotations:
              summary: The members have removed log that the backup audit needs.
              description: An application cannot start again without a new snapshot, and a backup gets a gap. Retire the name if it is gone for good.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_snapshots{instance="a",cluster="0",member="1",name="audit",state="unusable"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarSnapshotsNotKept}
      - eval_time: 3m
        alertname: FulmarSnapshotsNotKept
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", name: audit}
            exp_annotations:
              summary: The members get no snapshots of audit.
              description: They fail, its take_snapshot is a stub, its replicas differ, or no replica has replaced a doubted one. `fulmar sequencer status --dir DRIVER-DIR` says which.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_snapshots_lacking{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarSnapshotsLacking}
      - eval_time: 3m
        alertname: FulmarSnapshotsLacking
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0"}
            exp_annotations:
              summary: A member of sequencer 0 cannot get an application's snapshot, or the claimed log.
              description: It removes no log meanwhile, or gets no vote. `fulmar sequencer status --dir DRIVER-DIR` on the leader names it.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_disk_at_reserve{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarDiskAtReserve}
      - eval_time: 3m
        alertname: FulmarDiskAtReserve
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0"}
            exp_annotations:
              summary: A member of sequencer 0 has only its reserve of disk left.
              description: Free space on it. `fulmar sequencer status --dir DRIVER-DIR` names it, and says whether gateways' messages are held.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_retention_shortened{instance="a",cluster="0",member="1"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarRetentionShortened}
      - eval_time: 3m
        alertname: FulmarRetentionShortened
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0"}
            exp_annotations:
              summary: Sequencer 0 keeps its log for less than its retention.
              description: Run a backup, raise `log-max`, free disk space, or lower `retention`.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_source_ids{instance="a",cluster="0",member="1"}', values: '52427x12 52428x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarSourceIdsLow}
      - eval_time: 3m
        alertname: FulmarSourceIdsLow
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0"}
            exp_annotations:
              summary: Sequencer 0 has used four fifths of its source ids.
              description: Ids are never reused. Let gateways open under names that they have had before.
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_waiting_messages{name="desk"}', values: '5x36'}
      - {series: 'fulmar_sequencer_last_index{name="desk"}', values: '0+9x12 108x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarSequencerWriterStuck}
      - eval_time: 3m
        alertname: FulmarSequencerWriterStuck
        exp_alerts:
          - exp_labels: {severity: critical, name: desk}
            exp_annotations:
              summary: The messages of desk do not get into the order.
              description: "`fulmar sequencer status --dir DRIVER-DIR` on the leader says for which application the order waits."
  - interval: 5s
    input_series:
      - {series: 'fulmar_sequencer_lag_seconds{name="risk"}', values: '0.1x12 3x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarSequencerReaderBehind}
      - eval_time: 3m
        alertname: FulmarSequencerReaderBehind
        exp_alerts:
          - exp_labels: {severity: warning, name: risk}
            exp_annotations:
              summary: risk is 3s behind the end of the order.
              description: "`fulmar sequencer status --dir DRIVER-DIR` shows each source and replica."
  - interval: 5s
    input_series:
      - {series: 'fulmar_archive_errors_total{archive="5"}', values: '0x12 1+1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarArchiveErrors}
      - eval_time: 3m
        alertname: FulmarArchiveErrors
        exp_alerts:
          - exp_labels: {severity: critical, archive: "5"}
            exp_annotations:
              summary: Archive 5 has logged errors.
              description: Its output names the recording. `fulmar archive verify --archive-dir DIR` finds what is damaged.
  - interval: 5s
    input_series:
      - {series: 'fulmar_archive_recordings_damaged{archive="5"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarRecordingDamaged}
      - eval_time: 3m
        alertname: FulmarRecordingDamaged
        exp_alerts:
          - exp_labels: {severity: warning, archive: "5"}
            exp_annotations:
              summary: Archive 5 has a damaged recording.
              description: "`fulmar archive list --dir DRIVER-DIR` names it. Stop the archive and repair the recording, or purge it."
  - interval: 5s
    input_series:
      - {series: 'fulmar_topic_unrecorded{topic="quotes",archive="5"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarTopicNotRecorded}
      - eval_time: 3m
        alertname: FulmarTopicNotRecorded
        exp_alerts:
          - exp_labels: {severity: critical, topic: quotes, archive: "5"}
            exp_annotations:
              summary: Archive 5 cannot record the topic quotes.
              description: "`fulmar errors --dir DRIVER-DIR` says why. The archive keeps trying."
  - interval: 5s
    input_series:
      - {series: 'fulmar_archive_recordings_unlisted{archive="5"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarRecordingUnlisted}
      - eval_time: 3m
        alertname: FulmarRecordingUnlisted
        exp_alerts:
          - exp_labels: {severity: warning, archive: "5"}
            exp_annotations:
              summary: The catalog of archive 5 lacks recordings whose segments are there.
              description: "Stop the archive, and move those segments elsewhere or restore a catalog that has them."
  - interval: 5s
    input_series:
      - {series: 'fulmar_archive_disk_low{archive="5"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarArchiveDiskLow}
      - eval_time: 3m
        alertname: FulmarArchiveDiskLow
        exp_alerts:
          - exp_labels: {severity: critical, archive: "5"}
            exp_annotations:
              summary: The disk of archive 5 is nearly full, so it refuses new recordings.
              description: "`fulmar archive du --archive-dir DIR` shows what takes the space. Purge old recordings, or make room."
  - interval: 5s
    input_series:
      - {series: 'fulmar_recording_written_position_bytes{recording="3"}', values: '64+64x36'}
      - {series: 'fulmar_recording_position_bytes{recording="3"}', values: '0+64x12 768x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarRecordingNotSynced}
      - eval_time: 3m
        alertname: FulmarRecordingNotSynced
        exp_alerts:
          - exp_labels: {severity: warning, recording: "3"}
            exp_annotations:
              summary: Recording 3 has data that was not synced within 30 seconds.
              description: Look at the archive's disk.
  - interval: 5s
    input_series:
      - {series: 'fulmar_backup_lag_seconds{backup="b"}', values: '3x12 200x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarBackupLags}
      - eval_time: 3m
        alertname: FulmarBackupLags
        exp_alerts:
          - exp_labels: {severity: warning, backup: b}
            exp_annotations:
              summary: Backup b is more than two minutes behind.
              description: A restore would lose that much. Look at its output, its disk and its network.
  - interval: 5s
    input_series:
      - {series: 'fulmar_backup_trouble{backup="b"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarBackupInTrouble}
      - eval_time: 3m
        alertname: FulmarBackupInTrouble
        exp_alerts:
          - exp_labels: {severity: warning, backup: b}
            exp_annotations:
              summary: Backup b cannot do all its work.
              description: Its output and its /readyz say why. It goes on by itself when the cause is gone.
  - interval: 5s
    input_series:
      - {series: 'fulmar_backup_disk_free_bytes{backup="b"}', values: '1000000x12 990000-10000x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarBackupDiskLow}
      - eval_time: 3m
        alertname: FulmarBackupDiskLow
        exp_alerts:
          - exp_labels: {severity: warning, backup: b}
            exp_annotations:
              summary: The disk of backup b will be full within a day.
              description: Run `fulmar backup prune`, or make room.
  - interval: 5s
    input_series:
      - {series: 'fulmar_backup_disk_full{backup="b"}', values: '0x12 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarBackupDiskFull}
      - eval_time: 3m
        alertname: FulmarBackupDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, backup: b}
            exp_annotations:
              summary: The disk of backup b is full.
              description: Run `fulmar backup prune`, or make room. The backup then goes on by itself.
  - interval: 5s
    input_series:
      - {series: 'fulmar_backup_last_gap_timestamp_seconds{backup="b"}', values: '0x12 50x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarBackupHasGap}
      - eval_time: 3m
        alertname: FulmarBackupHasGap
        exp_alerts:
          - exp_labels: {severity: critical, backup: b}
            exp_annotations:
              summary: Backup b has missed a part of the log.
              description: The members purged it before it was copied. Find out why the backup was away or slow.
  - interval: 5s
    input_series:
      - {series: 'fulmar_troubles{instance="a",trouble="catching_up",subject="2",severity="warning",rule="FulmarTroubleLasts"}', values: '_x13 1x24'}
      - {series: 'fulmar_troubles{instance="a",trouble="starting",subject="audit",severity="notice",rule="FulmarTroubleLasts"}', values: '1x36'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarTroubleLasts}
      - eval_time: 3m
        alertname: FulmarTroubleLasts
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, trouble: catching_up, subject: "2"}
            exp_annotations:
              summary: a has shown the trouble catching_up of 2 for a minute.
              description: "`fulmar top` describes it, and says what helps."
  - interval: 5s
    input_series:
      - {series: 'fulmar_link_certificate_expiry_timestamp_seconds{instance="a"}', values: '2592120x36'}
      - {series: 'fulmar_link_certificate_expiry_timestamp_seconds{instance="b"}', values: '30x36'}
      - {series: 'fulmar_link_certificate_due_timestamp_seconds{instance="a"}', values: '120x36'}
      - {series: 'fulmar_link_certificate_expiry_timestamp_seconds{instance="week"}', values: '604800x36'}
      - {series: 'fulmar_link_certificate_due_timestamp_seconds{instance="week"}', values: '483840x36'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarCertificateExpiring}
      - eval_time: 3m
        alertname: FulmarCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The certificate of a or of its authority expires within 30 days.
              description: Put new files from `fulmar secure renew` or your own authority into its `secure-dir`. It needs no restart.
  - interval: 5s
    input_series:
      - {series: 'fulmar_link_certificate_expiry_timestamp_seconds{instance="a"}', values: '120x36'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarCertificateExpired}
      - eval_time: 3m
        alertname: FulmarCertificateExpired
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: The certificate of a or of its authority has expired.
              description: Its links end at their next handshake. Put new files from `fulmar secure renew` or your own authority into its `secure-dir`.
  - interval: 1m
    input_series:
      - {series: 'fulmar_link_mode{instance="a",state="send"}', values: '1x70'}
      - {series: 'fulmar_link_mode{instance="b",state="require"}', values: '1x70'}
    alert_rule_test:
      - {eval_time: 50m, alertname: FulmarLinksNotRequired}
      - eval_time: 65m
        alertname: FulmarLinksNotRequired
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, state: send}
            exp_annotations:
              summary: "a has had `secure` at send for an hour."
              description: Only require protects. `fulmar top` says whether the next round is safe.
  - interval: 5s
    input_series:
      - {series: 'fulmar_link_address_refused{instance="a",address="10.0.0.1:20000"}', values: '_x13 1x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarLinkRefused}
      - eval_time: 3m
        alertname: FulmarLinkRefused
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, address: "10.0.0.1:20000"}
            exp_annotations:
              summary: "a gets no link with 10.0.0.1:20000."
              description: One end refuses the other. `fulmar top` says why.
  - interval: 5s
    input_series:
      - {series: 'fulmar_link_refusals_total{instance="a",reason="denied"}', values: '0+5x60'}
      - {series: 'fulmar_link_refusals_total{instance="a",reason="foreign"}', values: '0+5x60'}
      - {series: 'fulmar_link_refusals_total{instance="b",reason="denied"}', values: '0x3 9x57'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarPeersRefused}
      - eval_time: 4m
        alertname: FulmarPeersRefused
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, reason: denied}
            exp_annotations:
              summary: "a keeps refusing a known peer (denied)."
              description: Its output has the peer's name and address, and says what helps.
  - interval: 5s
    input_series:
      - {series: 'fulmar_space_lacking_bytes{instance="a"}', values: '0x30 790528x1 0x12'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarSharedMemoryFull}
      - eval_time: 3m
        alertname: FulmarSharedMemoryFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: The driver watched by a has no space for a stream's buffer.
              description: Enlarge its `/dev/shm`, or free some space there. `fulmar errors` names the directory and the size.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_sessions_full{instance="a",cluster="0",member="1"}', values: '0x30 4096x1 0x12'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarClusterSessionsFull}
      - eval_time: 3m
        alertname: FulmarClusterSessionsFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: Member 1 has reached its limit of 4096 sessions, and refuses further clients.
              description: End the clients that are not needed, or restart each member with a higher `max-sessions`.
  - interval: 5s
    input_series:
      - {series: 'fulmar_cluster_feed_full{instance="a",cluster="0",member="1"}', values: '0x30 1x1 0x12'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarFeedFull}
      - eval_time: 3m
        alertname: FulmarFeedFull
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: "0", member: "1"}
            exp_annotations:
              summary: The feed of member 1 has reached the limit of 256 readers.
              description: Further ones depend on slower replays. Let gateways read only their inbox.
