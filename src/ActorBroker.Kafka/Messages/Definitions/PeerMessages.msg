request PeerMessagesRequest key=30003 versions=0-3 flexible=0+
  Messages []PeerMessage 0+
    Kind string 0+
    Body bytes 0+
  Envelopes []PartitionEnvelope 1+
    Partition int32 1+
    LogStart int64 1+
    Message bytes 1+
    Records bytes 1+ null=1+
    SenderNumber int64 2+
    ReceiverNumber int64 2+
    CleanedTo int64 3+
    RemoteRoot bytes 3+ tag=0:3+
    Producers bytes 3+ tag=1:3+
    IsRelayed bool 3+ tag=2:3+ default=false
  SenderNumber int64 2+
  ReceiverNumber int64 2+
  NeedsNoResponse bool 2+
  DiskPressure int8 3+ tag=5:3+ default=0

response PeerMessagesResponse key=30003 versions=0-3 flexible=0+
  ErrorCode int16 0+
