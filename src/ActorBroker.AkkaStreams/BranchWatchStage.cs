using Akka.Streams;
using Akka.Streams.Stage;

namespace ActorBroker.Streams;

/// <summary>The first stage of a partition's own stream. It tells the source what only that stream knows: its sinks, and why it cancels.
/// Akka drops the cause of a cancellation on its way out of a substream.</summary>
/// <param name="onFailure">Called in the partition's stream, before the source sees the cancellation.</param>
internal sealed class BranchWatchStage<T>(SourceSinks sinks, Action<Exception> onFailure) : GraphStage<FlowShape<T, T>>
{
    public override FlowShape<T, T> Shape { get; } = new(new Inlet<T>("records.in"), new Outlet<T>("records.out"));

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(Shape, sinks, onFailure);

    private sealed class Logic : InAndOutGraphStageLogic
    {
        private readonly FlowShape<T, T> _shape;
        private readonly Action<Exception> _onFailure;
        private SourceSinks? _sinksToFind;

        public Logic(FlowShape<T, T> shape, SourceSinks sinks, Action<Exception> onFailure)
            : base(shape)
        {
            (_shape, _sinksToFind, _onFailure) = (shape, sinks, onFailure);
            SetHandlers(shape.Inlet, shape.Outlet, this);
        }

        public override void OnPull() => Pull(_shape.Inlet);

        public override void OnPush()
        {
            _sinksToFind?.AddOfCurrentStream();
            _sinksToFind = null;
            Push(_shape.Outlet, Grab(_shape.Inlet));
        }

        public override void OnDownstreamFinish(Exception cause)
        {
            if (cause.AsFailure() is { } failure)
            {
                _onFailure(failure);
            }

            base.OnDownstreamFinish(cause);
        }
    }
}
