"""Assigns each kind of message to the row of apps/manual/reference/access.md that covers it, or says why it needs none."""

# Only members send these, or they are only stored. So do the unnamed schemas of examples and services.
CLOSED_SCHEMAS = '''
    BridgeSchema CallSchema ComparisonSchema FilesSchema HistorySchema KeepingSchema LevelSchema LinkVitalsSchema
    MarkFileSchema MemberSchema NoticeSchema Orders PledgingSchema RecoverySchema RelaySchema Schema SettingsSchema
    SilenceSchema SnapshotSchema SuccessorSchema TroubleSchema ViewSchema VitalsSchema'''

# These open or keep the session, the visit or the login that the other requests need.
ENVELOPES = '''
    SessionConnectRequest SessionCloseRequest SessionKeepAlive ChallengeResponse VisitRequest VisitLogin VisitHello
    RemoteRequest ForLeader AuthConnectRequest CloseSessionRequest KeepAliveRequest'''

NO_REQUESTS = '''
    SequencerAnswer StandbysAnswer CanariesAnswer VersionsAnswer RetentionAnswer QuickStartsAnswer UncheckedAnswer
    PlacementsAnswer LatencyAnswer ZonesAnswer MembersAnswer OperatorAnswer StatusAnswer LoginChallenge LoginAuthor
    AttendResponse InboxOffer Delivery Batch Gone Refused Tick Snapshot Instruction ControlAnswer OpenAnswer OpenHistory
    Denial OpenRefusal Progress ProgressAndQueue TailEntry ApplicationList SnapshotProgress SnapshotArriving Found
    FoundSource HistoryChecked BookmarkChecked InboxChunk TimerEvent SessionOpenEvent SessionCloseEvent
    ClusterActionRequest NewLeadershipTermEvent MembershipChangeEvent SessionEvent NewLeaderEvent Challenge AdminResponse
    SnapshotMarker ClientSession Timer ConsensusModule JoinLog BackupList EndConfirmed VisitAnswer Described LogChunk
    FileChunk Reply ReadReply MemberSeat SeatKnown MembersNow RecordingSignalEvent RecordingStarted RecordingProgress
    RecordingStopped RecordingSubscriptionDescriptor CatalogHeader RecordingDescriptorHeader RecordingDescriptor
    ControlResponse Ping TopicAnswer FetchedPart
    BackupQuery'''  # Everybody gets the same refusal for it.

ROWS = {
    'query a service': 'Read',
    'write to a service': 'Command SessionMessageHeader',
    'run a gateway': 'Opened OpenFor BatchRequest Recipient RecipientAndState RecipientAndRefusals WantInbox WantInboxAfter',
    "read another gateway's inbox": 'ReadInbox CheckBookmark',
    'replay the log': 'ReplayRequest ReplayStop',
    'find a place in the log': 'Locate CheckHistory',
    "read the log's files and snapshots": '''
        Describe ReadLog ReadSnapshot ConfirmEnd SnapshotRead ArrivalQuery ListApplications ListBackups''',
    'run a replica': '''
        CanaryRequest AttendRequest AttendBuild AttendTrace AttendRepairs AttendFault AttendStates AttendMember
        AttendRestart AttendSnapshots AttendProgram AttendQuickSnapshot HangReport AttendParking AttendLevel AttendRules
        StateHash RunningStateHash Diverged Report ReplicaVersion Standby SnapshotFailed ActsAs ActsAsWithRepairs
        ReadsAhead EagerBatch''',
    "store an application's snapshot": 'SnapshotOffer SnapshotPart SnapshotFinish',
    'run a backup': 'ReportBackup',
    'retire a backup': 'RetireBackup OperatorVerb.RetireBackup',
    'read the status': 'OperatorVerb.Status OperatorVerb.Sequencer OperatorVerb.Standbys OperatorVerb.Retention',
    'give a `fulmar sequencer` command': '''
        ControlRequest ControlVerb.Halt ControlVerb.Promote ControlVerb.Snapshot ControlVerb.Continue ControlVerb.Retire
        ControlVerb.DropSnapshot ControlVerb.Switch ControlVerb.PlanSwitch ControlVerb.CancelSwitch ControlVerb.Skip
        ControlVerb.PlanChecks ControlVerb.Limit''',
    'give a `fulmar cluster` command': '''
        SeatWanted OperatorVerb.Transfer OperatorVerb.Snapshot OperatorVerb.Suspend OperatorVerb.Resume
        OperatorVerb.Shutdown OperatorVerb.Replace OperatorVerb.Remove OperatorVerb.Upgrade OperatorVerb.Add
        OperatorVerb.Promote OperatorVerb.Demote OperatorVerb.Found''',
    'ask for a snapshot as a stock client': 'AdminRequest',
    'list and replay recordings': '''
        ArchiveIdRequest ListRecordingsRequest ListRecordingsForUriRequest ListRecordingRequest
        ListRecordingSubscriptionsRequest FindLastMatchingRecordingRequest StartPositionRequest RecordingPositionRequest
        StopPositionRequest MaxRecordedPositionRequest BoundedReplayRequest ReplayTokenRequest StopReplayRequest
        StopAllReplaysRequest TimeRequest FetchRequest''',
    'record': '''
        StartRecordingRequest StartRecordingRequest2 ExtendRecordingRequest ExtendRecordingRequest2 StopRecordingRequest
        StopRecordingSubscriptionRequest StopRecordingByIdentityRequest KeepRecordingRequest''',
    'delete, change or replicate recordings': '''
        TruncateRecordingRequest PurgeRecordingRequest DetachSegmentsRequest DeleteDetachedSegmentsRequest
        PurgeSegmentsRequest AttachSegmentsRequest MigrateSegmentsRequest UpdateChannelRequest ReplicateRequest
        TaggedReplicateRequest ReplicateRequest2 StopReplicationRequest''',
    'read a topic': 'TopicRequest',
    "use a driver's directory": '''
        OperatorRequest SequencerCommand ClaimedAuthor CloseSession ScheduleTimer CancelTimer ServiceAck''',
}
