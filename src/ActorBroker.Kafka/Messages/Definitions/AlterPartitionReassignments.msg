request AlterPartitionReassignmentsRequest key=45 versions=0-1 flexible=0+
  TimeoutMs int32 0+ default=60000
  AllowReplicationFactorChange bool 1+ default=true
  Topics []ReassignableTopic 0+
    Name string 0+
    Partitions []ReassignablePartition 0+
      PartitionIndex int32 0+
      Replicas []int32 0+ null=0+ default=null

response AlterPartitionReassignmentsResponse key=45 versions=0-1 flexible=0+
  ThrottleTimeMs int32 0+
  AllowReplicationFactorChange bool 1+ default=true
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  Responses []ReassignableTopicResponse 0+
    Name string 0+
    Partitions []ReassignablePartitionResponse 0+
      PartitionIndex int32 0+
      ErrorCode int16 0+
      ErrorMessage string 0+ null=0+ default=null
