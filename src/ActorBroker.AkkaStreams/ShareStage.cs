using ActorBroker.Client;
using Akka.Streams;
using Akka.Streams.Stage;

namespace ActorBroker.Streams;

/// <summary>
/// A source of a share consumer's records. The consumer outlives the stage, until the records downstream are acknowledged.
/// </summary>
internal sealed class ShareStage<TKey, TValue>(Func<ShareConsumer<TKey, TValue>> open, TimeSpan drainTimeout, TimeProvider clock)
    : GraphStageWithMaterializedValue<SourceShape<ShareRecord<TKey, TValue>>, SourceControl>
{
    public override SourceShape<ShareRecord<TKey, TValue>> Shape { get; } = new(new Outlet<ShareRecord<TKey, TValue>>("records"));

    public override ILogicAndMaterializedValue<SourceControl> CreateLogicAndMaterializedValue(Attributes inheritedAttributes)
    {
        var control = new SourceControl();
        return new LogicAndMaterializedValue<SourceControl>(new Logic(Shape, open, drainTimeout, clock, control), control);
    }

    private sealed class Logic : OutGraphStageLogic
    {
        private readonly Outlet<ShareRecord<TKey, TValue>> _out;
        private readonly Func<ShareConsumer<TKey, TValue>> _open;
        private readonly TimeProvider _clock;
        private readonly SourceControl _control;
        private readonly Action _onReceived;
        private TimeSpan _drainTimeout;
        private ShareConsumer<TKey, TValue>? _consumer;
        private Task<ShareRecord<TKey, TValue>?>? _receiving;

        public Logic(
            SourceShape<ShareRecord<TKey, TValue>> shape, Func<ShareConsumer<TKey, TValue>> open, TimeSpan drain, TimeProvider clock,
            SourceControl control)
            : base(shape)
        {
            (_out, _open, _drainTimeout, _clock, _control) = (shape.Outlet, open, drain, clock, control);
            _onReceived = GetAsyncCallback(OnReceived);
            SetHandler(_out, this);
        }

        public override void PreStart()
        {
            _consumer = _open();
            _control.Stopping.Register(GetAsyncCallback(CompleteStage));
        }

        public override void OnPull()
        {
            _receiving = _consumer!.ReceiveAsync().AsTask();
            if (_receiving.IsCompleted)
            {
                OnReceived();
            }
            else
            {
                _receiving.ConfigureAwait(false).GetAwaiter().OnCompleted(_onReceived);
            }
        }

        public override void OnDownstreamFinish(Exception cause)
        {
            // A failed stream acknowledges nothing more.
            _drainTimeout = cause is SubscriptionWithCancelException.NonFailureCancellation ? _drainTimeout : TimeSpan.Zero;
            base.OnDownstreamFinish(cause);
        }

        public override void PostStop() => _ = EndAsync();

        private void OnReceived()
        {
            (var received, _receiving) = (_receiving!, null);
            if (received.IsFaulted)
            {
                FailStage(received.Exception!.InnerException!);
            }
            else if (received.Result is { } record)
            {
                Push(_out, record);
            }
            else
            {
                CompleteStage();
            }
        }

        private async Task EndAsync()
        {
            try
            {
                await CloseAsync().ConfigureAwait(false);
                _control.End();
            }
            catch (Exception failure)
            {
                _control.End(failure);
            }
        }

        private async Task CloseAsync()
        {
            if (_consumer is null)
            {
                return;
            }

            var drained = _consumer.DrainAsync();
            await (_receiving ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_receiving is { IsCompletedSuccessfully: true, Result: { } unpushed })
            {
                unpushed.ReleaseUnread();
            }

            await drained.WaitAsync(_drainTimeout, _clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isDrained = drained.IsCompleted;
            if (_drainTimeout == TimeSpan.Zero)
            {
                await _consumer.DisposeAsync().ConfigureAwait(false);
                return;
            }

            await _consumer.CloseAsync().ConfigureAwait(false);
            if (!isDrained)
            {
                throw new BrokerTimeoutException(
                    $"The stream did not acknowledge all records within {_drainTimeout} of its source's end. "
                        + "They will be delivered again.");
            }
        }
    }
}
