data TransactionLogKey versions=0 flexible=none
  TransactionalId string 0

data TransactionLogValue versions=0-1 flexible=1+
  ProducerId int64 0+
  PreviousProducerId int64 1+ tag=0:1+ default=-1
  NextProducerId int64 1+ tag=1:1+ default=-1
  ProducerEpoch int16 0+
  TransactionTimeoutMs int32 0+
  TransactionStatus int8 0+
  TransactionPartitions []PartitionsSchema 0+ null=0+
    Topic string 0+
    PartitionIds []int32 0+
  TransactionLastUpdateTimestampMs int64 0+
  TransactionStartTimestampMs int64 0+
  ClientTransactionVersion int16 1+ tag=2:1+ default=0
  PreviousProducerEpoch int16 1+ tag=1000:1+ default=-1
