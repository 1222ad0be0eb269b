using ActorBroker.Client;
using Akka.Streams;
using Akka.Streams.Stage;

namespace ActorBroker.Streams;

/// <summary>A source that emits a consumer's records on demand.</summary>
/// <remarks>Its elements are <see cref="Committable{TKey, TValue}"/> if the stream commits, and otherwise
/// <see cref="ConsumeResult{TKey, TValue}"/>.</remarks>
internal sealed class RecordStage<TKey, TValue, TOut>(SourceSetup<TKey, TValue> setup)
    : GraphStageWithMaterializedValue<SourceShape<TOut>, SourceControl>
    where TOut : class
{
    public override SourceShape<TOut> Shape { get; } = new(new Outlet<TOut>("records"));

    public override ILogicAndMaterializedValue<SourceControl> CreateLogicAndMaterializedValue(Attributes inheritedAttributes)
    {
        var control = new SourceControl();
        return new LogicAndMaterializedValue<SourceControl>(new Logic(Shape, setup, control, inheritedAttributes), control);
    }

    private sealed class Logic(SourceShape<TOut> shape, SourceSetup<TKey, TValue> setup, SourceControl control, Attributes attributes)
        : SourceLogic<TKey, TValue, TOut>(shape, setup, control, attributes)
    {
        public override void OnPull() => Read();

        protected override bool OnRecord(ReadRecord<TKey, TValue> read)
        {
            if ((Reader.Lease.Kind.Commits ? ToCommittable(read) : (object)read.Record) is TOut element)
            {
                Push(Out, element);
            }

            return false;
        }
    }
}
