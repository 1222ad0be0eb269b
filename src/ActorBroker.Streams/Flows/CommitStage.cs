using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka;
using Akka.Streams;
using Akka.Streams.Stage;

namespace ActorBroker.Streams;

/// <summary>Commits offsets with one commit in flight. Offsets that arrive in the meantime are batched into the next commit.</summary>
/// <remarks>The materialized task completes when the last offset is committed.</remarks>
internal sealed class CommitStage : GraphStageWithMaterializedValue<SinkShape<CommittableOffset>, Task<Done>>
{
    private readonly Inlet<CommittableOffset> _in = new("offsets");

    public override SinkShape<CommittableOffset> Shape => new(_in);

    public override ILogicAndMaterializedValue<Task<Done>> CreateLogicAndMaterializedValue(Attributes inheritedAttributes)
    {
        var logic = new Logic(this);
        return new LogicAndMaterializedValue<Task<Done>>(logic, logic.Done);
    }

    private sealed class Logic : InGraphStageLogic
    {
        /// <summary>The number of pending offsets at which the stage applies backpressure.</summary>
        private const int WaitingMax = 10_000;

        private readonly Inlet<CommittableOffset> _in;
        private readonly TaskCompletionSource<Done> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Dictionary<ConsumerLease, Dictionary<TopicPartition, Offset>> _waiting = [];
        private readonly HashSet<ConsumerLease> _joined = [];
        private readonly Action<Exception?> _onCommitted;
        private int _count;
        private bool _isCommitting;

        public Logic(CommitStage stage)
            : base(stage.Shape)
        {
            _in = stage._in;
            _onCommitted = GetAsyncCallback<Exception?>(OnCommitted);
            SetHandler(_in, this);
        }

        public Task<Done> Done => _done.Task;

        public override void PreStart() => Pull(_in);

        public override void OnPush()
        {
            var offset = Grab(_in);
            if (_joined.Add(offset.Hold))
            {
                offset.Hold.Join();
            }

            if (!_waiting.TryGetValue(offset.Hold, out var offsets))
            {
                _waiting.Add(offset.Hold, offsets = []);
            }

            if (!offsets.TryGetValue(offset.Partition, out var before) || offset.Next > before)
            {
                offsets[offset.Partition] = offset.Next;
            }

            _count++;
            Commit();
            if (_count < WaitingMax)
            {
                Pull(_in);
            }
        }

        /// <summary>Completes only after the pending offsets are committed.</summary>
        public override void OnUpstreamFinish()
        {
            if (!_isCommitting)
            {
                CompleteStage();
            }
        }

        public override void OnUpstreamFailure(Exception e)
        {
            _done.TrySetException(e);
            FailStage(e);
        }

        public override void PostStop()
        {
            foreach (var hold in _joined)
            {
                hold.Leave();
            }

            _done.TrySetResult(Akka.Done.Instance);
        }

        private void Commit()
        {
            if (_isCommitting || _count == 0)
            {
                return;
            }

            (_isCommitting, _count) = (true, 0);
            var all = _waiting.ToArray();
            _waiting.Clear();
            _ = CommitAsync(all);
        }

        private async Task CommitAsync(KeyValuePair<ConsumerLease, Dictionary<TopicPartition, Offset>>[] all)
        {
            Exception? failure = null;
            try
            {
                foreach (var (hold, offsets) in all)
                {
                    await hold.CommitAsync(offsets).ConfigureAwait(false);
                }
            }
            catch (Exception error)
            {
                failure = error;
            }

            _onCommitted(failure);
        }

        private void OnCommitted(Exception? failure)
        {
            _isCommitting = false;

            // After a GroupException the partitions belong to another member, which receives the records again. Any other error
            // fails the stream.
            if (failure is not (null or GroupException))
            {
                _done.TrySetException(failure);
                FailStage(failure);
                return;
            }

            Commit();
            if (IsClosed(_in))
            {
                if (!_isCommitting)
                {
                    CompleteStage();
                }
            }
            else if (!HasBeenPulled(_in))
            {
                Pull(_in);
            }
        }
    }
}
