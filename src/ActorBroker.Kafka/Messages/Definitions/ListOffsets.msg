request ListOffsetsRequest key=2 versions=0-11 flexible=6+
  ReplicaId int32 0+
  IsolationLevel int8 2+
  Topics []ListOffsetsTopic 0+
    Name string 0+
    Partitions []ListOffsetsPartition 0+
      PartitionIndex int32 0+
      CurrentLeaderEpoch int32 4+ default=-1
      Timestamp int64 0+
      MaxNumOffsets int32 0 default=1
      KeyLookup KeyLookupData 6+ tag=1000:6+
        Key bytes 6+
        FromVersion int64 6+
        RecordsMax int32 6+
  TimeoutMs int32 10+
  ConfirmsLeader bool 6+ tag=1000:6+ default=false

response ListOffsetsResponse key=2 versions=0-11 flexible=6+
  ThrottleTimeMs int32 2+
  Topics []ListOffsetsTopicResponse 0+
    Name string 0+
    Partitions []ListOffsetsPartitionResponse 0+
      PartitionIndex int32 0+
      ErrorCode int16 0+
      OldStyleOffsets []int64 0
      Timestamp int64 1+ default=-1
      Offset int64 1+ default=-1
      LeaderEpoch int32 4+ default=-1
      KeyResult KeyResultData 6+ tag=1000:6+
        Reason string 6+ null=6+ default=null
        Partitioner string 6+
        PartitionCount int32 6+
        Version int64 6+
        NextVersion int64 6+
        Records []KeyRecordData 6+
          Version int64 6+
          Offset int64 6+
          Timestamp int64 6+
          Value bytes 6+ null=6+
          Headers []KeyHeaderData 6+
            Name bytes 6+
            Value bytes 6+ null=6+
        ErasedVersion int64 6+ tag=0:6+
