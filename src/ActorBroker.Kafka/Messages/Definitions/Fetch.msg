request FetchRequest key=1 versions=0-17 flexible=12+
  ClusterId string 12+ null=12+ tag=0:12+ default=null
  ReplicaId int32 0-14 default=-1
  ReplicaState ReplicaState 15+ tag=1:15+
    ReplicaId int32 15+ default=-1
    ReplicaEpoch int64 15+ default=-1
  MaxWaitMs int32 0+
  MinBytes int32 0+
  MaxBytes int32 3+ default=0x7fffffff
  IsolationLevel int8 4+ default=0
  SessionId int32 7+ default=0
  SessionEpoch int32 7+ default=-1
  Topics []FetchTopic 0+
    Topic string 0-12
    TopicId uuid 13+
    Partitions []FetchPartition 0+
      Partition int32 0+
      CurrentLeaderEpoch int32 9+ default=-1
      FetchOffset int64 0+
      LastFetchedEpoch int32 12+ default=-1
      LogStartOffset int64 5+ default=-1
      PartitionMaxBytes int32 0+
      ReplicaDirectoryId uuid 17+ tag=0:17+
  ForgottenTopicsData []ForgottenTopic 7+
    Topic string 7-12
    TopicId uuid 13+
    Partitions []int32 7+
  RackId string 11+
  DelayedRecords int8 12+ tag=1000:12+ default=0

response FetchResponse key=1 versions=0-17 flexible=12+
  ThrottleTimeMs int32 1+
  ErrorCode int16 7+
  SessionId int32 7+ default=0
  Responses []FetchableTopicResponse 0+
    Topic string 0-12
    TopicId uuid 13+
    Partitions []PartitionData 0+
      PartitionIndex int32 0+
      ErrorCode int16 0+
      HighWatermark int64 0+
      LastStableOffset int64 4+ default=-1
      LogStartOffset int64 5+ default=-1
      DivergingEpoch EpochEndOffset 12+ tag=0:12+
        Epoch int32 12+ default=-1
        EndOffset int64 12+ default=-1
      CurrentLeader LeaderIdAndEpoch 12+ tag=1:12+
        LeaderId int32 12+ default=-1
        LeaderEpoch int32 12+ default=-1
      SnapshotId SnapshotId 12+ tag=2:12+
        EndOffset int64 0+ default=-1
        Epoch int32 0+ default=-1
      AbortedTransactions []AbortedTransaction 4+ null=4+
        ProducerId int64 4+
        FirstOffset int64 4+
      PreferredReadReplica int32 11+ default=-1
      Records records 0+ null=0+
  NodeEndpoints []NodeEndpoint 16+ tag=0:16+
    NodeId int32 16+
    Host string 16+
    Port int32 16+
    Rack string 16+ null=16+ default=null
