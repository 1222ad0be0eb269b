request MetadataRequest key=3 versions=0-13 flexible=9+
  Topics []MetadataRequestTopic 0+ null=1+
    TopicId uuid 10+
    Name string 0+ null=10+
  AllowAutoTopicCreation bool 4+ default=true
  IncludeClusterAuthorizedOperations bool 8-10
  IncludeTopicAuthorizedOperations bool 8+
  IncludeKeyPartitioners bool 9+ tag=1000:9+ default=false
  IncludeHiddenTopics bool 9+ tag=1001:9+ default=false

response MetadataResponse key=3 versions=0-13 flexible=9+
  ThrottleTimeMs int32 3+
  Brokers []MetadataResponseBroker 0+
    NodeId int32 0+
    Host string 0+
    Port int32 0+
    Rack string 1+ null=1+ default=null
  ClusterId string 2+ null=2+ default=null
  ControllerId int32 1+ default=-1
  Topics []MetadataResponseTopic 0+
    ErrorCode int16 0+
    Name string 0+ null=12+
    TopicId uuid 10+
    IsInternal bool 1+ default=false
    Partitions []MetadataResponsePartition 0+
      ErrorCode int16 0+
      PartitionIndex int32 0+
      LeaderId int32 0+
      LeaderEpoch int32 7+ default=-1
      ReplicaNodes []int32 0+
      IsrNodes []int32 0+
      OfflineReplicas []int32 5+
    TopicAuthorizedOperations int32 8+ default=-2147483648
    KeyPartitioner string 9+ null=9+ tag=1000:9+ default=null
  ClusterAuthorizedOperations int32 8-10 default=-2147483648
  ErrorCode int16 13+
