using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorBroker.Log;

namespace ActorBroker.Streams.Tasks;

/// <summary>The spans of one record on its way through a task: <c>process</c>, and in it one for each operator, until the next one takes over. They are current
/// meanwhile, so that what an operator's own code traces is part of them.</summary>
/// <remarks>Owner: the <see cref="TaskScope"/>.</remarks>
internal sealed class RecordTrace : IDisposable
{
    /// <summary>An operator may make any number of events of one.</summary>
    private const int StepsMax = 100;

    private static readonly ActivitySource Source = new(Topology.ActivitySourceName);

    private readonly Activity _process;
    private Activity? _step;
    private int _steps;

    private RecordTrace(Activity process) => _process = process;

    /// <returns>Null: nobody listens, or the record has no <see cref="TraceParent"/> that is sampled.</returns>
    public static RecordTrace? Begin(in Arrived record) => Source.HasListeners() ? BeginHeard(record) : null;

    public void Enter(string name)
    {
        _step?.Stop();
        _step = ++_steps <= StepsMax ? Source.StartActivity(name) : null;
    }

    /// <summary>The headers of a record that is made of this one: what happens to it later is part of the span that has made it.</summary>
    public IReadOnlyList<RecordHeader> PassOn(IReadOnlyList<RecordHeader> headers) =>
        [.. headers.Where(header => header.Key != TraceParent.Name), new RecordHeader(TraceParent.Name, Encoding.ASCII.GetBytes((_step ?? _process).Id!))];

    /// <summary>By the exception's type alone: its message may hold what the record does.</summary>
    public void Fail(Exception cause)
    {
        _step?.SetStatus(ActivityStatusCode.Error);
        _process.SetStatus(ActivityStatusCode.Error).SetTag("error.type", cause.GetType().FullName);
    }

    public void Dispose()
    {
        _step?.Dispose();
        _process.Dispose();
    }

    private static RecordTrace? BeginHeard(in Arrived record)
    {
        if (!TraceParent.TryReadSampled(record.Headers.LastOrDefault(header => header.Key == TraceParent.Name).Value, out var parent))
        {
            return null;
        }

        var process = Source.StartActivity($"process {record.From.Topic}", ActivityKind.Consumer, parent);
        if (process is not { Recorded: true })
        {
            process?.Dispose();    // the header goes on as it is: others may sample more
            return null;
        }

        return new RecordTrace(process
            .SetTag("messaging.system", "kafka")
            .SetTag("messaging.operation.name", "process")
            .SetTag("messaging.destination.name", record.From.Topic)
            .SetTag("messaging.destination.partition.id", record.From.Partition.ToString(CultureInfo.InvariantCulture))
            .SetTag("messaging.kafka.offset", record.Offset.Value));
    }
}
