request WriteTableFileRequest key=19015 versions=0 flexible=0+
  Topic string 0+
  TopicId uuid 0+
  Name string 0+
  Part int32 0+
  IsLast bool 0+
  Content bytes 0+

response WriteTableFileResponse key=19015 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
