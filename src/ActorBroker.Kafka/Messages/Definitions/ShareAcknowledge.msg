request ShareAcknowledgeRequest key=79 versions=1-2 flexible=0+
  GroupId string 0+ null=0+ default=null
  MemberId string 0+ null=0+
  ShareSessionEpoch int32 0+
  IsRenewAck bool 2+ default=false
  Topics []AcknowledgeTopic 0+
    TopicId uuid 0+
    Partitions []AcknowledgePartition 0+
      PartitionIndex int32 0+
      AcknowledgementBatches []AcknowledgementBatch 0+
        FirstOffset int64 0+
        LastOffset int64 0+
        AcknowledgeTypes []int8 0+
        IsUnread bool 0+ tag=1000:0+ default=false

response ShareAcknowledgeResponse key=79 versions=1-2 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  AcquisitionLockTimeoutMs int32 2+
  Responses []ShareAcknowledgeTopicResponse 0+
    TopicId uuid 0+
    Partitions []PartitionData 0+
      PartitionIndex int32 0+
      ErrorCode int16 0+
      ErrorMessage string 0+ null=0+ default=null
      CurrentLeader LeaderIdAndEpoch 0+
        LeaderId int32 0+
        LeaderEpoch int32 0+
  NodeEndpoints []NodeEndpoint 0+
    NodeId int32 0+
    Host string 0+
    Port int32 0+
    Rack string 0+ null=0+ default=null
