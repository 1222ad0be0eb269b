using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect;

namespace ActorBroker.Samples.Connectors;

/// <summary>A minimal source connector that produces consecutive numbers. Register it with a worker by <c>new
/// ConnectOptions().WithKind("numbers", context => new NumbersSource(context))</c>.</summary>
public sealed class NumbersSource(ConnectorContext context) : SourceConnector
{
    private const int PageSize = 10;
    private readonly string _topic = context.Settings.Text("topic", "where the numbers go");
    private readonly int _count = context.Settings.Count("count", byDefault: 100, min: 0, max: int.MaxValue);

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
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

            // The batch is now stored. If the external system needs an acknowledgement, send it here.
            if (next >= _count) await Task.Delay(TimeSpan.FromSeconds(1), context.Clock, ct);
        }
    }

    public override Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct) =>
        Task.FromResult<ConnectorLag?>(new(_count - NextOf(positions), "numbers"));

    private static int NextOf(IReadOnlyDictionary<string, string> positions) =>
        int.Parse(positions.GetValueOrDefault("next", "0"), CultureInfo.InvariantCulture);
}
