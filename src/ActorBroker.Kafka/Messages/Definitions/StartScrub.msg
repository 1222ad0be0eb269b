request StartScrubRequest key=19003 versions=0 flexible=0+
  ScrubId uuid 0+
  Topic string 0+ null=0+ default=null
  BytesPerSecond int64 0+
  DecodesRecords bool 0+

response StartScrubResponse key=19003 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  Scrub ScrubData 0+ null=0+ default=null
