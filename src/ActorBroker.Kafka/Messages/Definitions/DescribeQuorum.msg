request DescribeQuorumRequest key=55 versions=0-2 flexible=0+
  Topics []QuorumTopic 0+
    TopicName string 0+
    Partitions []QuorumPartition 0+
      PartitionIndex int32 0+

response DescribeQuorumResponse key=55 versions=0-2 flexible=0+
  ErrorCode int16 0+
  ErrorMessage string 2+ null=2+ default=null
  Topics []QuorumTopicResponse 0+
    TopicName string 0+
    Partitions []QuorumPartitionResponse 0+
      PartitionIndex int32 0+
      ErrorCode int16 0+
      ErrorMessage string 2+ null=2+ default=null
      LeaderId int32 0+
      LeaderEpoch int32 0+
      HighWatermark int64 0+
      CurrentVoters []QuorumReplicaState 0+
        ReplicaId int32 0+
        ReplicaDirectoryId uuid 2+
        LogEndOffset int64 0+
        LastFetchTimestamp int64 1+ default=-1
        LastCaughtUpTimestamp int64 1+ default=-1
      Observers []QuorumReplicaState 0+
  Nodes []QuorumNode 2+
    NodeId int32 2+
    Listeners []QuorumListener 2+
      Name string 2+
      Host string 2+
      Port uint16 2+
