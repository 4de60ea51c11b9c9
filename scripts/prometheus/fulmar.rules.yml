# Alerts on what `fulmar metrics --http` tells. Each says where to look, and what is done about it.
groups:
  - name: fulmar
    rules:
      - alert: FulmarDriverDown
        expr: fulmar_up == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: The driver watched by {{ $labels.instance }} does not run.
          description: Its clients end by themselves. Start it again; `fulmar errors` has what it said last.
      - alert: FulmarDriverErrors
        expr: increase(fulmar_errors_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The driver watched by {{ $labels.instance }} has logged errors.
          description: "`fulmar errors` shows each kind once, with how often it came."
      - alert: FulmarSubscriberStandsStill
        expr: >-
          (max by (instance, channel, stream, session) (fulmar_receiver_position_bytes)
          - on (instance, channel, stream, session) group_right fulmar_subscriber_position_bytes) > 0
          and delta(fulmar_subscriber_position_bytes[1m]) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: A subscriber to stream {{ $labels.stream }} of {{ $labels.channel }} reads nothing, although there is data.
          description: It holds up its sender. `fulmar streams` names it; look at the process that has it.
      - alert: FulmarStreamDelayed
        expr: fulmar_stream_queueing_delay_seconds > 1
        for: 30s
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
      - alert: FulmarPortWithoutLink
        expr: fulmar_port_link == 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.port }} has no link."
          description: The driver goes on by itself when the link is back. Look at cable and switch.
      - alert: FulmarPortOverrun
        expr: rate(fulmar_port_missed_packets_total[5m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.port }} loses packets, as nobody takes them in time."
          description: Give the receiver a processor of its own with `scripts/cpus`, or a queue of its own with `--threading dedicated`.
      - alert: FulmarAgentStalled
        expr: increase(fulmar_agent_long_cycles_total[5m]) > 5
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.agent }} of {{ $labels.instance }} was held up {{ $value | humanize }} times.
          description: Something else runs on its processor. `fulmar doctor` and `scripts/cpus` show what.
      - alert: FulmarClusterWithoutLeader
        expr: max by (cluster) (fulmar_cluster_role) < 2
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: Cluster {{ $labels.cluster }} has no leader.
          description: It needs more than half of its members. `fulmar cluster status` tells what each one says.
      - alert: FulmarClusterMemberBehind
        expr: max by (cluster, member) (fulmar_cluster_member_lag_seconds) > 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.member }} of cluster {{ $labels.cluster }} is behind the committed log.
          description: "`fulmar top` on the leader shows by how much. Look at the member's disk and network."
      - alert: FulmarClusterMemberUnreachable
        expr: count by (cluster, member) (fulmar_cluster_peer_link == 0)
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.member }} of cluster {{ $labels.cluster }} cannot be reached.
          description: "The cluster now survives one failure fewer. Start the member again, or look at its network."
      - alert: FulmarClusterMembersDiffer
        expr: fulmar_cluster_differences > 0
        labels: {severity: critical}
        annotations:
          summary: Members of cluster {{ $labels.cluster }} have different states.
          description: "`fulmar cluster status` names them."
      - alert: FulmarArchiveErrors
        expr: increase(fulmar_archive_errors_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: Archive {{ $labels.archive }} has logged errors.
          description: Its output names the recording. `fulmar archive verify` finds what is damaged.
      - alert: FulmarRecordingNotSynced
        expr: fulmar_recording_position_bytes < fulmar_recording_written_position_bytes offset 30s
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: Recording {{ $labels.recording }} has data that was not synced within 30 seconds.
          description: "Look at the archive's disk."
      - alert: FulmarSequencerWriterStuck
        expr: min_over_time(fulmar_sequencer_waiting_messages[1m]) > 0 and changes(fulmar_sequencer_last_index[1m]) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The messages of {{ $labels.name }} do not get into the order.
          description: "`fulmar sequencer status` on the leader says for which application the order waits."
      - alert: FulmarSequencerReaderBehind
        expr: fulmar_sequencer_lag_seconds > 1
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} is {{ $value | humanizeDuration }} behind the end of the order."
          description: "`fulmar sequencer status` shows each source and replica."
