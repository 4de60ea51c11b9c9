# promtool test rules fulmar.rules.test.yml
rule_files: [fulmar.rules.yml]
evaluation_interval: 5s
tests:
  - interval: 5s
    input_series:
      - {series: 'fulmar_up{instance="a"}', values: '1x12 0x12'}
      - {series: 'fulmar_receiver_position_bytes{instance="a",channel="c",stream="1",session="2",registration="3"}', values: '0+64x40'}
      - {series: 'fulmar_subscriber_position_bytes{instance="a",channel="c",stream="1",session="2",registration="4"}', values: '0+64x40'}
      - {series: 'fulmar_subscriber_position_bytes{instance="a",channel="c",stream="1",session="2",registration="5"}', values: '64x40'}
      - {series: 'fulmar_cluster_role{instance="a",cluster="0"}', values: '2x12 0x24'}
      - {series: 'fulmar_cluster_role{instance="b",cluster="0"}', values: '0x14 2x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FulmarDriverDown}
      - eval_time: 90s
        alertname: FulmarDriverDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: The driver watched by a does not run.
              description: Its clients end by themselves. Start it again; `fulmar errors` has what it said last.
      - eval_time: 2m
        alertname: FulmarSubscriberStandsStill
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, channel: c, stream: "1", session: "2", registration: "5"}
            exp_annotations:
              summary: A subscriber to stream 1 of c reads nothing, although there is data.
              description: It holds up its sender. `fulmar streams` names it; look at the process that has it.
      - {eval_time: 2m, alertname: FulmarClusterWithoutLeader}
  # Each pair of series has one that is in trouble and one that is well.
  - interval: 5s
    input_series:
      - {series: 'fulmar_stream_queueing_delay_seconds{channel="c",stream="1"}', values: '0+5x30'}
      - {series: 'fulmar_stream_queueing_delay_seconds{channel="c",stream="2"}', values: '0.1x30'}
      - {series: 'fulmar_cluster_member_lag_seconds{cluster="0",member="2"}', values: '0+5x30'}
      - {series: 'fulmar_cluster_member_lag_seconds{cluster="0",member="1"}', values: '0x30'}
      - {series: 'fulmar_cluster_peer_link{cluster="0",member="2"}', values: '1x5 0x25'}
      - {series: 'fulmar_cluster_peer_link{cluster="0",member="3"}', values: '-1x30'}
      - {series: 'fulmar_recording_written_position_bytes{recording="3"}', values: '64+64x30'}
      - {series: 'fulmar_recording_written_position_bytes{recording="4"}', values: '64+64x30'}
      - {series: 'fulmar_recording_position_bytes{recording="3"}', values: '64x30'}
      - {series: 'fulmar_recording_position_bytes{recording="4"}', values: '0+64x30'}
      - {series: 'fulmar_sequencer_waiting_messages{name="desk"}', values: '5x30'}
      - {series: 'fulmar_sequencer_waiting_messages{name="risk"}', values: '5x30'}
      - {series: 'fulmar_sequencer_last_index{name="desk"}', values: '9x30'}
      - {series: 'fulmar_sequencer_last_index{name="risk"}', values: '9+9x30'}
    alert_rule_test:
      - eval_time: 2m
        alertname: FulmarStreamDelayed
        exp_alerts:
          - exp_labels: {severity: warning, stream: "1", channel: "c"}
            exp_annotations:
              summary: Data of stream 1 of c waits for more than a second.
              description: "`fulmar top` says for whom it waits."
      - eval_time: 2m
        alertname: FulmarClusterMemberBehind
        exp_alerts:
          - exp_labels: {severity: warning, cluster: "0", member: "2"}
            exp_annotations:
              summary: Member 2 of cluster 0 is behind the committed log.
              description: "`fulmar top` on the leader shows by how much. Look at the member's disk and network."
      - eval_time: 2m
        alertname: FulmarClusterMemberUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, cluster: "0", member: "2"}
            exp_annotations:
              summary: Member 2 of cluster 0 cannot be reached.
              description: "The cluster now survives one failure fewer. Start the member again, or look at its network."
      - eval_time: 2m
        alertname: FulmarRecordingNotSynced
        exp_alerts:
          - exp_labels: {severity: warning, recording: "3"}
            exp_annotations:
              summary: Recording 3 has data that was not synced within 30 seconds.
              description: "Look at the archive's disk."
      - eval_time: 2m
        alertname: FulmarSequencerWriterStuck
        exp_alerts:
          - exp_labels: {severity: critical, name: "desk"}
            exp_annotations:
              summary: The messages of desk do not get into the order.
              description: "`fulmar sequencer status` on the leader says for which application the order waits."
