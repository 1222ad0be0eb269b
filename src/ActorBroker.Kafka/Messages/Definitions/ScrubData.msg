data ScrubData versions=0 flexible=0+
  State int8 0+
  BytesChecked int64 0+
  BytesTotal int64 0+
  Found int32 0+
  Repaired int32 0+
  Remaining int32 0+
  FirstRemaining string 0+ null=0+ default=null
  Skipped int32 0+
  SkipReason string 0+ null=0+ default=null
