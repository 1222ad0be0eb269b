data OffsetCommitKey versions=0-1 flexible=none
  Group string 0-1
  Topic string 0-1
  Partition int32 0-1

data OffsetCommitValue versions=0-4 flexible=4+
  Offset int64 0+
  LeaderEpoch int32 3+ default=-1
  Metadata string 0+
  CommitTimestamp int64 0+
  ExpireTimestamp int64 1 default=-1
  TopicId uuid 4+ tag=0:4+
  ExpiresAt int64 4+ tag=1000:4+ default=-1
  MetadataVersion int64 4+ tag=1001:4+ default=0
