request ListPartitionReassignmentsRequest key=46 versions=0 flexible=0+
  TimeoutMs int32 0+ default=60000
  Topics []ListPartitionReassignmentsTopics 0+ null=0+ default=null
    Name string 0+
    PartitionIndexes []int32 0+
  IncludeHiddenTopics bool 0+ tag=1000:0+ default=false

response ListPartitionReassignmentsResponse key=46 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  Topics []OngoingTopicReassignment 0+
    Name string 0+
    Partitions []OngoingPartitionReassignment 0+
      PartitionIndex int32 0+
      Replicas []int32 0+
      AddingReplicas []int32 0+
      RemovingReplicas []int32 0+
