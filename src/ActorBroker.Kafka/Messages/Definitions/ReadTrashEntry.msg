request ReadTrashEntryRequest key=19009 versions=0 flexible=0+
  EntryId string 0+
  Topic string 0+
  PartitionIndex int32 0+
  Offset int64 0+

response ReadTrashEntryResponse key=19009 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+ default=null
  Records records 0+ null=0+
