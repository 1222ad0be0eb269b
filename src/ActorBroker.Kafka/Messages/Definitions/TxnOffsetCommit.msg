request TxnOffsetCommitRequest key=28 versions=0-5 flexible=3+
  TransactionalId string 0+
  GroupId string 0+
  ProducerId int64 0+
  ProducerEpoch int16 0+
  GenerationId int32 3+ default=-1
  MemberId string 3+
  GroupInstanceId string 3+ null=3+ default=null
  Topics []TxnOffsetCommitRequestTopic 0+
    Name string 0+
    Partitions []TxnOffsetCommitRequestPartition 0+
      PartitionIndex int32 0+
      CommittedOffset int64 0+
      CommittedLeaderEpoch int32 2+ default=-1
      CommittedMetadata string 0+ null=0+
    ReadTopicId uuid 3+ tag=1000:3+

response TxnOffsetCommitResponse key=28 versions=0-5 flexible=3+
  ThrottleTimeMs int32 0+
  Topics []TxnOffsetCommitResponseTopic 0+
    Name string 0+
    Partitions []TxnOffsetCommitResponsePartition 0+
      PartitionIndex int32 0+
      ErrorCode int16 0+
