request DescribeShareGroupOffsetsRequest key=90 versions=0-1 flexible=0+
  Groups []GroupData 0+
    GroupId string 0+
    Topics []TopicData 0+ null=0+
      TopicName string 0+
      Partitions []int32 0+

response DescribeShareGroupOffsetsResponse key=90 versions=0-1 flexible=0+
  ThrottleTimeMs int32 0+
  Groups []GroupData 0+
    GroupId string 0+
    Topics []TopicData 0+
      TopicName string 0+
      TopicId uuid 0+
      Partitions []PartitionData 0+
        PartitionIndex int32 0+
        StartOffset int64 0+
        LeaderEpoch int32 0+
        Lag int64 1+ default=-1
        ErrorCode int16 0+
        ErrorMessage string 0+ null=0+ default=null
    ErrorCode int16 0+
    ErrorMessage string 0+ null=0+ default=null
