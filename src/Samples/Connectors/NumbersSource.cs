using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect;

namespace ActorBroker.Samples.Connectors;

/// <summary>A source to copy: counts. <c>new ConnectOptions().WithKind("numbers", context => new NumbersSource(context))</c> makes it known to a worker.</summary>
public sealed class NumbersSource(ConnectorContext context) : SourceConnector
{
    private const int PageSize = 10;
    private readonly string _topic = context.Settings.Text("topic", "where the numbers go");
    private readonly int _count = context.Settings.Count("count", byDefault: 100, min: 0, max: int.MaxValue);

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
    {
        for (var next = NextOf(positions); ;)
        {
            var batch = new SourceBatch();
            for (; next < _count && batch.Records.Count < PageSize; next++)
            {
                batch.Add(new(_topic, null, JsonSerializer.SerializeToUtf8Bytes(new { number = next })));
            }

            batch.Positions["next"] = $"{next}";
            yield return batch;

            // Here the batch is stored: the place to acknowledge it to a source that wants that.
            if (next >= _count) await Task.Delay(TimeSpan.FromSeconds(1), context.Clock, ct);
        }
    }

    public override Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct) =>
        Task.FromResult<ConnectorLag?>(new(_count - NextOf(positions), "numbers"));

    private static int NextOf(IReadOnlyDictionary<string, string> positions) => int.Parse(positions.GetValueOrDefault("next", "0"), CultureInfo.InvariantCulture);
}
