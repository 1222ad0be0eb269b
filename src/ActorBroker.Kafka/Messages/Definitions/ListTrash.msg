request ListTrashRequest key=19007 versions=0 flexible=0+
  Topic string 0+
  IncludeSizes bool 0+

response ListTrashResponse key=19007 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  Trash DescribeClusterResponse.TrashData 0+ null=0+ default=null
