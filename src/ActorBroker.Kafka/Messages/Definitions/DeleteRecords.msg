request DeleteRecordsRequest key=21 versions=0-2 flexible=2+
  Topics []DeleteRecordsTopic 0+
    Name string 0+
    Partitions []DeleteRecordsPartition 0+
      PartitionIndex int32 0+
      Offset int64 0+
  TimeoutMs int32 0+
  Repair int8 2+ tag=1000:2+ default=-1
  Erase EraseCommand 2+ tag=1001:2+
    ThroughVersion int64 2+
    Keys []ErasedKey 2+
      Key bytes 2+
    IsAnywhere bool 2+ tag=1000:2+ default=false
    Records []ErasedRecord 2+ tag=1001:2+
      Offset int64 2+
      Place int32 2+
      Key bytes 2+ null=2+ default=null
  CheckErasure ErasureCheck 2+ tag=1002:2+
    TopicId uuid 2+
    Receipts bytes 2+

response DeleteRecordsResponse key=21 versions=0-2 flexible=2+
  ThrottleTimeMs int32 0+
  Topics []DeleteRecordsTopicResult 0+
    Name string 0+
    Partitions []DeleteRecordsPartitionResult 0+
      PartitionIndex int32 0+
      LowWatermark int64 0+
      ErrorCode int16 0+
      DamagedRanges []DamagedRangeData 2+ tag=1000:2+
        FirstOffset int64 2+
        LastOffset int64 2+
        Result string 2+
        Detail string 2+
  IsRepair bool 2+ tag=1000:2+ default=false
  Erasure ErasureData 2+ tag=1001:2+
    Reason string 2+ null=2+ default=null
    TopicId uuid 2+
    Receipt bytes 2+
    Versions []int64 2+
    OtherCopies []string 2+
    Nodes []int32 2+
    DeletedOrigin string 2+ null=2+ tag=1000:2+ default=null
