request RebalanceClusterRequest key=19006 versions=0 flexible=0+
  IsDryRun bool 0+

response RebalanceClusterResponse key=19006 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  Plan RebalanceData 0+ null=0+ default=null
