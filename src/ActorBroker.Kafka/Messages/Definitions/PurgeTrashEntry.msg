request PurgeTrashEntryRequest key=19010 versions=0 flexible=0+
  EntryId string 0+
  Topic string 0+

response PurgeTrashEntryResponse key=19010 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
