data RebalanceData versions=0 flexible=0+
  Obstacle string 0+ null=0+ default=null
  Note string 0+ null=0+ default=null
  Nodes []RebalanceNode 0+
    BrokerId int32 0+
    BytesPerSecond float64 0+
    RequestsPerSecond float64 0+
    Load float64 0+
    PlannedLoad float64 0+
    DiskBytes int64 0+
    PlannedDiskBytes int64 0+
  Steps []RebalanceStep 0+
    Topic string 0+ null=0+ default=null
    PartitionIndex int32 0+
    LeaderFrom int32 0+
    ReplicaFrom int32 0+
    To int32 0+
    Reason string 0+
