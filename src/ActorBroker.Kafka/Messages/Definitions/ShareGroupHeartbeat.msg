request ShareGroupHeartbeatRequest key=76 versions=1 flexible=0+
  GroupId string 0+
  MemberId string 0+
  MemberEpoch int32 0+
  RackId string 0+ null=0+ default=null
  SubscribedTopicNames []string 0+ null=0+ default=null
  StartsAtEarliest bool 0+ tag=1000:0+ default=false

response ShareGroupHeartbeatResponse key=76 versions=1 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  MemberId string 0+ null=0+ default=null
  MemberEpoch int32 0+
  HeartbeatIntervalMs int32 0+
  Assignment Assignment 0+ null=0+ default=null
    TopicPartitions []TopicPartitions 0+
      TopicId uuid 0+
      Partitions []int32 0+
