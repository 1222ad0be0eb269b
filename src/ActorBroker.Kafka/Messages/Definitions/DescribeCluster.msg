request DescribeClusterRequest key=60 versions=0-2 flexible=0+
  IncludeClusterAuthorizedOperations bool 0+
  EndpointType int8 1+ default=1
  IncludeFencedBrokers bool 2+
  IncludeFigures bool 0+ tag=1000:0+ default=false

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
  Figures FiguresData 0+ null=0+ tag=1000:0+ default=null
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
    Positions []PositionData 0+
      GroupId string 0+
      Topic string 0+
      PartitionIndex int32 0+
      CommittedOffset int64 0+
    ObjectStoreProblem string 0+ null=0+ tag=0:0+ default=null
    ClockProblem string 0+ null=0+ tag=1:0+ default=null
