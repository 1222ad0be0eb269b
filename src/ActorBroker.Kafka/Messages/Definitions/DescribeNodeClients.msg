request DescribeNodeClientsRequest key=19002 versions=0 flexible=0+

response DescribeNodeClientsResponse key=19002 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  Clients DescribeClusterResponse.ClientsData 0+ null=0+ default=null
