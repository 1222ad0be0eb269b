request DescribeNodeMetricsRequest key=19001 versions=0 flexible=0+

response DescribeNodeMetricsResponse key=19001 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  Metrics DescribeClusterResponse.MetricsData 0+ null=0+ default=null
