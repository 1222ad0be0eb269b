request UndeleteTopicRequest key=19011 versions=0 flexible=0+
  EntryId string 0+
  Topic string 0+
  AcceptsLoss bool 0+

response UndeleteTopicResponse key=19011 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
