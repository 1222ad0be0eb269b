# The tagged fields are the form that the extension requests have in release 1.5.0; see PreviousReleaseRequests. Add none.
request DescribeClusterRequest key=60 versions=0-2 flexible=0+
  IncludeClusterAuthorizedOperations bool 0+
  EndpointType int8 1+ default=1
  IncludeFencedBrokers bool 2+
  IncludeMetrics bool 0+ tag=1000:0+ default=false
  Scrub ScrubCommand 0+ null=0+ tag=1001:0+ default=null
    Action int8 0+
    ScrubId uuid 0+
    Topic string 0+ null=0+ default=null
    BytesPerSecond int64 0+
  IncludeClients bool 0+ tag=1002:0+ default=false
  Rebalance int8 0+ tag=1003:0+ default=0
  Trash TrashCommand 0+ null=0+ tag=1004:0+ default=null
    Action int8 0+
    EntryId string 0+
    Topic string 0+
    PartitionIndex int32 0+
    Offset int64 0+
    IncludeSizes bool 0+ tag=0:0+ default=false

response DescribeClusterResponse key=60 versions=0-2 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  EndpointType int8 1+ default=1
  ClusterId string 0+
  ControllerId int32 0+ default=-1
  Brokers []DescribeClusterBroker 0+
    BrokerId int32 0+
    Host string 0+
    Port int32 0+
    Rack string 0+ null=0+ default=null
    IsFenced bool 2+
  ClusterAuthorizedOperations int32 0+ default=-2147483648
  Metrics MetricsData 0+ null=0+ tag=1000:0+ default=null
    DiskBytes int64 0+
    DiskFreeBytes int64 0+
    IsDiskFull bool 0+
    Connections int32 0+
    Topics []TopicData 0+
      Name string 0+
      RecordsIn int64 0+
      BytesIn int64 0+
      RecordsOut int64 0+
      BytesOut int64 0+
      Replicas []ReplicaData 0+
        PartitionIndex int32 0+
        IsLeader bool 0+
        IsFenced bool 0+
        HighWatermark int64 0+
        Bytes int64 0+
        Waiting int64 0+ tag=0:0+ default=0
        RemoteBytes int64 0+ tag=1:0+ default=0
        UploadPendingBytes int64 0+ tag=2:0+ default=0
        UploadLagMs int64 0+ tag=3:0+ default=0
        LostObject string 0+ null=0+ tag=4:0+ default=null
        Damage string 0+ null=0+ tag=5:0+ default=null
        DamagedRanges int32 0+ tag=6:0+ default=0
        HasOpenTransaction bool 0+ tag=7:0+ default=false
        LogStartOffset int64 0+ tag=8:0+ default=-1
        DamagedFrom int64 0+ tag=9:0+ default=0
        DamagedEnd int64 0+ tag=10:0+ default=-1
    Positions []PositionData 0+
      GroupId string 0+
      Topic string 0+
      PartitionIndex int32 0+
      CommittedOffset int64 0+
    ObjectStoreProblem string 0+ null=0+ tag=0:0+ default=null
    ClockProblem string 0+ null=0+ tag=1:0+ default=null
    SlowDisk string 0+ null=0+ tag=2:0+ default=null
    DamageFound int64 0+ tag=3:0+ default=0
    DamageRepaired int64 0+ tag=4:0+ default=0
    LastScrubMs int64 0+ tag=5:0+ default=0
    BrokenLinks []BrokenLinkData 0+ tag=6:0+
      BrokerId int32 0+
      IsAkkaPort bool 0+
      Address string 0+
      RelayId int32 0+
    Notices []NoticeData 0+ tag=7:0+
      Kind string 0+
      Subject string 0+
      Text string 0+
    Alarms []AlarmData 0+ tag=8:0+
      EntryId string 0+
      Kind string 0+
      Topic string 0+
      PartitionIndex int32 0+ default=-1
      FromOffset int64 0+
      EndOffset int64 0+ default=-1
      AtMs int64 0+
      Text string 0+
    RepairedBeforeCleanScrub int64 0+ tag=9:0+ default=0
  Scrub ScrubData 0+ null=0+ tag=1001:0+ default=null
  Clients ClientsData 0+ null=0+ tag=1002:0+ default=null
    ObservedMs int64 0+
    IsRestricted bool 0+
    HasAllNames bool 0+
    Entries []ClientData 0+
      Topic string 0+
      Role int8 0+
      Path int8 0+
      User string 0+ null=0+ default=null
      ClientId string 0+ null=0+ default=null
      Owner string 0+ null=0+ default=null
      RecordsPerSecond float64 0+
      BytesPerSecond float64 0+
      IdleMs int64 0+
      Violations int64 0+
      Rejected int64 0+
      ViolationIdleMs int64 0+
      Violation string 0+ null=0+ default=null
      Schemas []SchemaData 0+
        IsKey bool 0+
        SchemaId int32 0+
        SchemaGuid uuid 0+
        IdleMs int64 0+
  Rebalance RebalanceData 0+ null=0+ tag=1003:0+ default=null
  Trash TrashData 0+ null=0+ tag=1004:0+ default=null
    Entries []TrashEntryData 0+
      EntryId string 0+
      Kind string 0+
      Topic string 0+
      TopicId uuid 0+
      AtMs int64 0+
      ExpiresAtMs int64 0+
      Reason string 0+
      Sizes []TrashSizeData 0+ tag=0:0+
        PartitionIndex int32 0+
        Bytes int64 0+
        LiveBytes int64 0+
        Offsets int64 0+
      WasNameReused bool 0+ tag=1:0+ default=false
    Configs []string 0+
    Partitions []TrashPartitionData 0+
      Replicas []int32 0+
      RemovedFrom int64 0+ default=-1
      StartOffset int64 0+
      EndOffset int64 0+
      LeaderEpoch int32 0+
      Problem string 0+ null=0+ default=null
    Offsets []TrashOffsetData 0+
      GroupId string 0+ null=0+ default=null
      IsShare bool 0+
      PartitionIndex int32 0+
      Offset int64 0+
    Coordinators int32 0+
    CoordinatorsTotal int32 0+
    Records records 0+ null=0+
    RoomBytes int64 0+ tag=0:0+ default=-1
    IsDrained bool 0+ tag=1:0+ default=false
