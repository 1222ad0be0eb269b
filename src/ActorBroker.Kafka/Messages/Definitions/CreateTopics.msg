request CreateTopicsRequest key=19 versions=0-7 flexible=5+
  Topics []CreatableTopic 0+
    Name string 0+
    NumPartitions int32 0+
    ReplicationFactor int16 0+
    Assignments []CreatableReplicaAssignment 0+
      PartitionIndex int32 0+
      BrokerIds []int32 0+
    Configs []CreatableTopicConfig 0+
      Name string 0+
      Value string 0+ null=0+
  TimeoutMs int32 0+ default=60000
  ValidateOnly bool 1+ default=false

response CreateTopicsResponse key=19 versions=0-7 flexible=5+
  ThrottleTimeMs int32 2+
  Topics []CreatableTopicResult 0+
    Name string 0+
    TopicId uuid 7+
    ErrorCode int16 0+
    ErrorMessage string 1+ null=0+ default=null
    TopicConfigErrorCode int16 5+ tag=0:5+
    NumPartitions int32 5+ default=-1
    ReplicationFactor int16 5+ default=-1
    Configs []CreatableTopicConfigs 5+ null=5+
      Name string 5+
      Value string 5+ null=5+
      ReadOnly bool 5+
      ConfigSource int8 5+ default=-1
      IsSensitive bool 5+
