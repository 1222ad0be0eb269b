data PeerRaftMessage versions=0 flexible=0+
  GroupId uuid 0+
  FromNode int32 0+
  FromIncarnation int32 0+
  ToNode int32 0+
  ToIncarnation int32 0+
  Epoch int32 0+
  Memberships []MembershipAt 0+
    Offset int64 0+
    Epoch int32 0+
    Voters []Replica 0+
      Node int32 0+
      Incarnation int32 0+
    Learners []Learner 0+
      Node int32 0+
      Incarnation int32 0+
  VoteRequest VoteRequest 0+ tag=0:0+
    ForEpoch int32 0+
    LastEpoch int32 0+
    EndOffset int64 0+
    IsPreVote bool 0+
    IsTransfer bool 0+
  VoteResponse VoteResponse 0+ tag=1:0+
    ForEpoch int32 0+
    IsPreVote bool 0+
    IsGranted bool 0+
    MayLackTail bool 0+
    LossEpoch int32 0+
  AppendRequest AppendRequest 0+ tag=2:0+
    FromOffset int64 0+
    PrevEpoch int32 0+
    EndOffset int64 0+
    EntriesEpoch int32 0+
    Commit int64 0+
    LogStart int64 0+
    SentAt int64 0+
    RegainedAfter int32 0+
    LossEpoch int32 0+
    IsLast bool 0+
  InstallRequest InstallRequest 0+ tag=3:0+
    StartOffset int64 0+
    Epochs []EpochStart 0+
      Epoch int32 0+
      StartOffset int64 0+
    SentAt int64 0+
    LossEpoch int32 0+
  AppendResponse AppendResponse 0+ tag=4:0+
    Outcome int8 0+
    RequestOffset int64 0+
    EndOffset int64 0+
    HintEpoch int32 0+
    SentAt int64 0+
    PowerCuts int32 0+
    IsQuiesced bool 0+
  TimeoutNow TimeoutNow 0+ tag=5:0+
    Commit int64 0+
  ControlsBefore int64 0+ tag=6:0+ default=0
  Controls []int64 0+ tag=7:0+
