request DeleteShareGroupOffsetsRequest key=92 versions=0 flexible=0+
  GroupId string 0+
  Topics []TopicData 0+
    TopicName string 0+

response DeleteShareGroupOffsetsResponse key=92 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  Responses []TopicData 0+
    TopicName string 0+
    TopicId uuid 0+
    ErrorCode int16 0+
    ErrorMessage string 0+ null=0+ default=null
