using ActorBroker.Client;
using Akka.Event;
using Akka.Streams;
using Akka.Streams.Stage;
using Akka.Streams.Supervision;

namespace ActorBroker.Streams;

/// <summary>Produces records with a dedicated producer, which is closed when the stream ends.</summary>
internal sealed class ProduceStage<TKey, TValue, T>(Func<Producer<TKey, TValue>> open, ILoggingAdapter log)
    : GraphStage<FlowShape<(ProducerRecord<TKey, TValue> Record, T With), (RecordMetadata Written, T With)>>
{
    private readonly Inlet<(ProducerRecord<TKey, TValue> Record, T With)> _in = new("records");
    private readonly Outlet<(RecordMetadata Written, T With)> _out = new("written");
    private readonly ILoggingAdapter _log = log;

    public override FlowShape<(ProducerRecord<TKey, TValue> Record, T With), (RecordMetadata Written, T With)> Shape => new(_in, _out);

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(this, open, inheritedAttributes.Decider());

    private sealed class Logic : InAndOutGraphStageLogic
    {
        /// <summary>The maximum number of records in flight. The producer separately limits their bytes.</summary>
        private const int InFlightMax = 10_000;

        private readonly ProduceStage<TKey, TValue, T> _stage;
        private readonly Func<Producer<TKey, TValue>> _open;
        private readonly Queue<(Task<RecordMetadata> Written, T With)> _inFlight = [];
        private readonly Action<Task<RecordMetadata>> _onWritten;
        private readonly Decider _decider;
        private Exception? _upstreamFailure;
        private Producer<TKey, TValue>? _producer;
        private Task<RecordMetadata>? _awaited;

        public Logic(ProduceStage<TKey, TValue, T> stage, Func<Producer<TKey, TValue>> open, Decider decider)
            : base(stage.Shape)
        {
            (_stage, _open, _decider) = (stage, open, decider);
            _onWritten = GetAsyncCallback<Task<RecordMetadata>>(_ => PushNext());
            SetHandler(stage._in, this);
            SetHandler(stage._out, this);
        }

        public override void PreStart()
        {
            _producer = _open();
            Pull(_stage._in);
        }

        public override void OnPush()
        {
            var (record, with) = Grab(_stage._in);
            _inFlight.Enqueue((Send(record), with));
            PushNext();
        }

        public override void OnPull() => PushNext();

        public override void OnUpstreamFinish() => PushNext();

        /// <summary>Emits the records in flight first. Otherwise a stream that fails often would write them again and again, and never
        /// commit.</summary>
        public override void OnUpstreamFailure(Exception e)
        {
            _upstreamFailure = e;
            PushNext();
        }

        public override void PostStop() => _ = _producer?.DisposeAsync().AsTask();

        /// <summary>Lets the commits of a strict source pass a record that is dropped.</summary>
        private static void SkipOffsets(T with)
        {
            var offsets = with switch
            {
                CommittableOffset offset => [offset],
                ICommittable committable => [committable.Offset],
                _ => with as IEnumerable<CommittableOffset> ?? [],
            };
            foreach (var offset in offsets)
            {
                offset.Skip();
            }
        }

        private Task<RecordMetadata> Send(ProducerRecord<TKey, TValue> record)
        {
            try
            {
                return _producer!.SendAsync(record);
            }
            catch (ArgumentException invalid)
            {
                return Task.FromException<RecordMetadata>(invalid);
            }
        }

        private void PushNext()
        {
            while (_inFlight.TryPeek(out var first) && IsAvailable(_stage._out) && IsCompleted(first.Written))
            {
                _inFlight.Dequeue();
                if (first.Written.IsCompletedSuccessfully)
                {
                    Push(_stage._out, (first.Written.Result, first.With));
                }
                else if (!TrySkip(first.Written.Exception?.InnerException ?? new OperationCanceledException(), first.With))
                {
                    return;
                }
            }

            if (!IsClosed(_stage._in))
            {
                PullIfRoom();
            }
            else if (_inFlight.Count == 0 && _upstreamFailure is { } failure)
            {
                FailStage(failure);
            }
            else if (_inFlight.Count == 0)
            {
                CompleteStage();
            }
        }

        private void PullIfRoom()
        {
            if (_inFlight.Count < InFlightMax && !HasBeenPulled(_stage._in))
            {
                Pull(_stage._in);
            }
        }

        /// <summary>If not, the stage is called again when it is.</summary>
        private bool IsCompleted(Task<RecordMetadata> written)
        {
            var isCompleted = written.IsCompleted;
            if (!isCompleted && _awaited != written)
            {
                _awaited = written;
                _ = NotifyAsync(written);
            }

            return isCompleted;
        }

        /// <returns>False if the stage has failed instead.</returns>
        private bool TrySkip(Exception failure, T with)
        {
            // Neither is the record's own fault: a closed producer would drop every further one too.
            if (failure is ClientClosedException or ProduceException { MayBeCollateral: true } || _decider(failure) == Directive.Stop)
            {
                FailStage(failure);
                return false;
            }

            _stage._log.Warning("The stream's supervision skips a record that was not written: {0}", failure.Message);
            SkipOffsets(with);
            return true;
        }

        private async Task NotifyAsync(Task<RecordMetadata> written)
        {
            await ((Task)written).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _onWritten(written);
        }
    }
}
