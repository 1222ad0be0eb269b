request ReadTableFileRequest key=19014 versions=0 flexible=0+
  Topic string 0+
  TopicId uuid 0+
  Name string 0+
  Position int64 0+
  Length int32 0+

response ReadTableFileResponse key=19014 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  FileLength int64 0+ default=-1
  Content bytes 0+
