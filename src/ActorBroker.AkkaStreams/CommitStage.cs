using Akka;
using Akka.Streams;
using Akka.Streams.Stage;
using Akka.Streams.Supervision;

namespace ActorBroker.Streams;

/// <summary>Marks offsets as processed, which their sources then commit. It outlives a source that fails and is restarted.</summary>
/// <remarks>The materialized task completes when the last offset is committed.</remarks>
internal sealed class CommitStage(RunningSinks running) : GraphStageWithMaterializedValue<SinkShape<CommittableOffset>, Task<Done>>
{
    public override SinkShape<CommittableOffset> Shape { get; } = new(new Inlet<CommittableOffset>("offsets"));

    public override ILogicAndMaterializedValue<Task<Done>> CreateLogicAndMaterializedValue(Attributes inheritedAttributes)
    {
        var logic = new Logic(Shape, running, inheritedAttributes.Decider());
        return new LogicAndMaterializedValue<Task<Done>>(logic, logic.Done);
    }

    private sealed class Logic : InGraphStageLogic
    {
        private readonly Inlet<CommittableOffset> _in;
        private readonly RunningSinks _running;
        private readonly Decider _decider;
        private readonly SinkStatus _status;
        private readonly TaskCompletionSource<Done> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly HashSet<ConsumerLease> _sources = [];
        private ConsumerLease? _lastSource;

        public Logic(SinkShape<CommittableOffset> shape, RunningSinks running, Decider decider)
            : base(shape)
        {
            (_in, _running, _decider) = (shape.Inlet, running, decider);
            _status = new SinkStatus(GetAsyncCallback<Exception>(OnRefused));
            SetHandler(_in, this);
        }

        public Task<Done> Done => _done.Task;

        public override void PreStart()
        {
            SetKeepGoing(true);    // otherwise the stage stops with its inlet, before the last commit
            _running.Add(_status);
            Pull(_in);
        }

        public override void OnPush()
        {
            var offset = Grab(_in);
            if (offset.Lease != _lastSource)
            {
                Join(offset.Lease);
            }

            offset.Lease.Committer.Complete(offset);
            Pull(_in);
        }

        public override void OnUpstreamFinish()
        {
            var flushed = Task.WhenAll(_sources.Select(source => source.FlushAsync()));
            var onFlushed = GetAsyncCallback(() => End(flushed.Exception?.InnerException));
            flushed.ConfigureAwait(false).GetAwaiter().OnCompleted(onFlushed);
            _status.EndInput(null);
        }

        public override void OnUpstreamFailure(Exception e) => End(e);

        public override void PostStop()
        {
            _done.TrySetException(new AbruptStageTerminationException(this));
            _status.EndInput(_done.Task.Exception?.InnerException);
            _running.Remove(_status);
        }

        private void Join(ConsumerLease source)
        {
            _lastSource = source;
            if (!_sources.Contains(source))
            {
                _sources.RemoveWhere(earlier => earlier.IsClosed);
                _sources.Add(source);
                source.Sinks.AddReceiver(_status);
            }
        }

        /// <summary>A stream that resumes tries the commit again with its next offset.</summary>
        private void OnRefused(Exception refusal)
        {
            if (_decider(refusal) == Directive.Stop)
            {
                End(refusal);
            }
        }

        private void End(Exception? failure)
        {
            if (failure is null)
            {
                _done.TrySetResult(Akka.Done.Instance);
                CompleteStage();
            }
            else
            {
                _done.TrySetException(failure);
                FailStage(failure);
            }
        }
    }
}
