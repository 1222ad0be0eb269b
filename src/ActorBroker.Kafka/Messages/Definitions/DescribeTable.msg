request DescribeTableRequest key=19013 versions=0 flexible=0+
  Topic string 0+
  TopicId uuid 0+

response DescribeTableResponse key=19013 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  MetadataName string 0+ null=0+ default=null
  AwaitsWriter bool 0+
