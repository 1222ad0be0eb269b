using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Event;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.Stage;

namespace ActorBroker.Streams;

/// <summary>Emits one source for each partition that is assigned to a group member, and another one if that source's stream fails.
/// </summary>
internal sealed class PartitionStage<TKey, TValue>(SourceSetup<TKey, TValue> setup)
    : GraphStageWithMaterializedValue<SourceShape<PartitionSource<TKey, TValue>>, SourceControl>
{
    public override SourceShape<PartitionSource<TKey, TValue>> Shape { get; } =
        new(new Outlet<PartitionSource<TKey, TValue>>("partitions"));

    public override ILogicAndMaterializedValue<SourceControl> CreateLogicAndMaterializedValue(Attributes inheritedAttributes)
    {
        var control = new SourceControl();
        return new LogicAndMaterializedValue<SourceControl>(new Logic(Shape, setup, control, inheritedAttributes), control);
    }

    private sealed class Logic(
        SourceShape<PartitionSource<TKey, TValue>> shape, SourceSetup<TKey, TValue> setup, SourceControl control, Attributes attributes)
        : SourceLogic<TKey, TValue, PartitionSource<TKey, TValue>>(shape, setup, control, attributes)
    {
        /// <summary>The number of buffered records at which a partition is paused.</summary>
        private const int BufferedRecordsMax = 1000;

        private static readonly BackoffSettings RestartBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

        private readonly Dictionary<TopicPartition, Branch> _branches = [];
        private readonly List<Branch> _toEmit = [];

        public override void PreStart()
        {
            base.PreStart();
            Read();
        }

        public override void OnPull()
        {
            if (_toEmit is [var next, ..])
            {
                _toEmit.RemoveAt(0);
                Push(Out, next.ToSource());
            }
        }

        public override void PostStop()
        {
            base.PostStop();
            foreach (var branch in _branches.Values)
            {
                branch.End(Failure);
            }
        }

        /// <summary>Wants every record, because a partition with a full buffer is paused.</summary>
        protected override bool OnRecord(ReadRecord<TKey, TValue> read)
        {
            if (read.Of.IsRevoked)
            {
                return true;
            }

            var branch = _branches.GetValueOrDefault(read.Of.Partition);
            if (branch?.Of != read.Of)
            {
                branch?.End(null);
                branch = _branches[read.Of.Partition] = new Branch(this, read, previous: branch);
                _toEmit.Add(branch);
                if (IsAvailable(Out))
                {
                    OnPull();
                }
            }

            branch.Add(read);
            return Failure is null;
        }

        protected override void OnSkipped(SkippedRecord skipped)
        {
            if (_branches.GetValueOrDefault(skipped.Of.Partition) is { } branch && branch.Of == skipped.Of)
            {
                branch.Skip(skipped);
            }
            else if (!skipped.Of.IsRevoked)    // a revocation drops the buffered records before it
            {
                CommitPast(skipped);
            }
        }

        protected override void OnRevoked()
        {
            foreach (var branch in _branches.Values.Where(branch => branch.Of.IsRevoked).ToArray())
            {
                _branches.Remove(branch.Of.Partition);
                branch.End(null);
            }
        }

        protected override string? FindStall()
        {
            string?[] stalls = [base.FindStall(), .. _branches.Values.Select(branch => branch.FindStall())];
            return Array.Find(stalls, stall => stall is not null);
        }

        protected override void OnTimer(object timerKey) => ((Branch)timerKey).Restart();

        private void CommitPast(SkippedRecord skipped) => base.OnSkipped(skipped);

        /// <summary>The source of one assignment.</summary>
        private sealed class Branch
        {
            private readonly Logic _logic;
            private readonly SubSourceOutlet<Committable<TKey, TValue>> _to;
            private readonly Queue<ReadRecord<TKey, TValue>> _buffered = [];
            private readonly Offset _first;

            /// <summary>The failure of the partition's previous source, and the pause after it.</summary>
            private readonly (Exception? Failure, TimeSpan Pause) _before;
            private volatile Exception? _failure;

            /// <summary>An unreadable record that follows the buffered ones.</summary>
            private SkippedRecord? _skipped;
            private TimeSpan _pause;
            private bool _isPaused;
            private bool _isFinished;
            private bool _wasPulled;
            private bool _wasWatched;

            public Branch(Logic logic, ReadRecord<TKey, TValue> first, Branch? previous)
            {
                (_logic, Of, _first, _before) = (logic, first.Of, first.Record.Offset, (previous?._failure, previous?._pause ?? default));
                _to = new SubSourceOutlet<Committable<TKey, TValue>>(logic, $"{Of.Partition}");
                _to.SetHandler(new LambdaOutHandler(PushNext, _ => OnCancelled()));
            }

            public AssignedPartition Of { get; }

            private ConsumerLease Lease => _logic.Reader.Lease;

            /// <summary>The first record that is not processed.</summary>
            private Offset Next => Offset.Max(_first, Lease.Committer.CommittableOf(Of));

            public PartitionSource<TKey, TValue> ToSource()
            {
                var watch = new BranchWatchStage<Committable<TKey, TValue>>(Lease.Sinks, failure => _failure = failure);
                return new(Of.Partition, Source.FromGraph(_to.Source).Via(watch).MapMaterializedValue(_ => _logic.Control));
            }

            public void Add(ReadRecord<TKey, TValue> record)
            {
                if (_isFinished)
                {
                    return;
                }

                _skipped = null;    // this record's commit passes it
                _buffered.Enqueue(record);
                if (_buffered.Count >= BufferedRecordsMax)
                {
                    (_isPaused, Of.IsPaused) = (true, true);
                }

                if (_to.IsAvailable)
                {
                    PushNext();
                }
            }

            public void Skip(SkippedRecord skipped)
            {
                _skipped = skipped;
                CommitPastSkipped();
            }

            /// <summary>Drops the buffered records, which are redelivered to the partition's next owner.</summary>
            public void End(Exception? failure)
            {
                _logic._toEmit.Remove(this);
                if (_isFinished)
                {
                    return;
                }

                _isFinished = true;
                _buffered.Clear();
                if (failure is null)
                {
                    _to.Complete();
                }
                else
                {
                    _to.Fail(failure);
                }
            }

            public void Restart()
            {
                Lease.Log.Warning(
                    "The stream of {0} has failed, and gets a new source at offset {1}: {2}", Of.Partition, Next, _failure!.Message);
                _logic.Reader.Consumer.Restart(Of, Next);
            }

            public string? FindStall()
            {
                (var isIgnored, _wasWatched) = (_wasWatched && !_wasPulled && !_isFinished, true);
                if (isIgnored)
                {
                    return $"The source of {Of.Partition} has not been run for more than {WatchInterval.TotalSeconds} s. Run the source "
                        + "of each partition: MergeMany needs a breadth of at least the number of partitions.";
                }

                return _before.Failure is { } failure && Next == _first && !Of.IsRevoked
                    ? $"The stream of {Of.Partition} keeps failing at offset {_first}: {failure.Message}"
                    : null;
            }

            private void PushNext()
            {
                _wasPulled = true;
                if (!_buffered.TryDequeue(out var record))
                {
                    return;
                }

                if (_isPaused && _buffered.Count < BufferedRecordsMax / 2 && !Of.IsRevoked)
                {
                    _isPaused = false;
                    _logic.Reader.Consumer.Resume(Of.Partition);
                }

                if (_logic.ToCommittable(record) is { } element)
                {
                    _to.Push(element);
                    CommitPastSkipped();
                }
            }

            private void CommitPastSkipped()
            {
                if (_skipped is { } skipped && _buffered.Count == 0 && !_isFinished)
                {
                    _skipped = null;
                    _logic.CommitPast(skipped);
                }
            }

            /// <summary>The partition stays assigned to this member, but paused: for good if its stream needs no more records.</summary>
            private void OnCancelled()
            {
                if (_isFinished)
                {
                    return;
                }

                (_isFinished, Of.IsPaused) = (true, true);
                _buffered.Clear();
                if (_failure is not null)
                {
                    _pause = RestartBackoff.After(Next > _first ? TimeSpan.Zero : _before.Pause);
                    _logic.ScheduleOnce(this, _pause);
                }
            }
        }
    }
}
