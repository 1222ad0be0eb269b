data ConsumerGroupMetadataKey versions=3 flexible=none
  GroupId string 3

data ConsumerGroupMetadataValue versions=0 flexible=0+
  Epoch int32 0+
  EmptySince int64 0+ tag=1000:0+ default=-1

data ConsumerGroupPartitionMetadataKey versions=4 flexible=none
  GroupId string 4

data ConsumerGroupPartitionMetadataValue versions=0 flexible=0+
  Topics []TopicMetadata 0+
    TopicId uuid 0+
    TopicName string 0+
    NumPartitions int32 0+
    PartitionMetadata []PartitionMetadata 0+
      Partition int32 0+
      Racks []string 0+

data ConsumerGroupMemberMetadataKey versions=5 flexible=none
  GroupId string 5
  MemberId string 5

data ConsumerGroupMemberMetadataValue versions=0 flexible=0+
  InstanceId string 0+ null=0+
  RackId string 0+ null=0+
  ClientId string 0+
  ClientHost string 0+
  SubscribedTopicNames []string 0+
  SubscribedTopicRegex string 0+ null=0+
  RebalanceTimeoutMs int32 0+ default=-1
  ServerAssignor string 0+ null=0+
  ClassicMemberMetadata ClassicMemberMetadata 0+ null=0+ default=null tag=0:0+
    SessionTimeoutMs int32 0+
    SupportedProtocols []ClassicProtocol 0+
      Name string 0+
      Metadata bytes 0+
  EndsWithConnection bool 0+ tag=1000:0+ default=false
  ReaderPrincipal string 0+ tag=1001:0+
  ReaderHost string 0+ tag=1002:0+
  ReaderGroups []string 0+ tag=1003:0+

data ConsumerGroupTargetAssignmentMetadataKey versions=6 flexible=none
  GroupId string 6

data ConsumerGroupTargetAssignmentMetadataValue versions=0 flexible=0+
  AssignmentEpoch int32 0+

data ConsumerGroupTargetAssignmentMemberKey versions=7 flexible=none
  GroupId string 7
  MemberId string 7

data ConsumerGroupTargetAssignmentMemberValue versions=0 flexible=0+
  TopicPartitions []TopicPartition 0+
    TopicId uuid 0+
    Partitions []int32 0+

data ConsumerGroupCurrentMemberAssignmentKey versions=8 flexible=none
  GroupId string 8
  MemberId string 8

data ConsumerGroupCurrentMemberAssignmentValue versions=0 flexible=0+
  MemberEpoch int32 0+
  PreviousMemberEpoch int32 0+
  State int8 0+
  AssignedPartitions []TopicPartitions 0+
    TopicId uuid 0+
    Partitions []int32 0+
  PartitionsPendingRevocation []TopicPartitions 0+
