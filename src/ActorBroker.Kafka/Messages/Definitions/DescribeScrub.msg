request DescribeScrubRequest key=19004 versions=0 flexible=0+
  ScrubId uuid 0+

response DescribeScrubResponse key=19004 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  Scrub ScrubData 0+ null=0+ default=null
