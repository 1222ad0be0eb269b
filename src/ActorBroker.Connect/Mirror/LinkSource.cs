using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Client.Links;

namespace ActorBroker.Connect.Mirror;

/// <summary>Runs a <see cref="ClusterLink"/>, and stores its status as source offsets. The records bypass the
/// connector framework.</summary>
internal sealed class LinkSource : SourceConnector
{
    private const int AlarmsShown = 5;
    private readonly ConnectorContext _context;
    private readonly AdminOptions _source;
    private readonly LinkOptions _options;
    private readonly string _schemasTopic;

    public LinkSource(ConnectorContext context)
    {
        var settings = context.Settings;
        var reverse = settings.Choice("reverse", "off", "on", "discard");
        _context = context;
        _source = MirrorSettings.SourceOf(context, "link");
        _schemasTopic = settings.OptionalText("schemas") ?? "_schemas";
        _options = new LinkOptions(context.Name)
        {
            Topics = settings.List("topics") is [_, ..] topics ? topics : ["*"],
            Exclude = settings.List("exclude"),
            Groups = settings.List("groups") switch { [] => ["*"], ["off"] => [], var groups => groups },
            CopiesAccess = settings.Flag("acls", byDefault: true),
            CopiesSchemas = _schemasTopic != "off",
            Reverses = reverse != "off",
            DiscardsDiverged = reverse == "discard",
            Interval = MirrorSettings.IntervalOf(settings),
        };

        // Reject unknown settings now, before the framework reads the settings that other connectors share, such as mask and route, and so
        // makes them count as known. A link would silently ignore those settings.
        settings.RefuseUnknown();
    }

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
    {
        using var source = new BrokerAdmin(_source);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var schemas = new SchemaImport(source, _schemasTopic, _context.Client);
        Dictionary<string, string> imported = [];
        var importing = Task.FromResult(imported);
        var counted = 0L;
        try
        {
            await foreach (var status in new ClusterLink(source, _context.Client.Admin, _options).RunAsync(positions, ct))
            {
                if (_options.CopiesSchemas && importing.IsCompleted)
                {
                    imported = await importing;
                    importing = schemas.SyncAsync(end.Token);
                }

                var current = status.Concat(imported).ToDictionary();
                current[LinkEntries.Updated.Name] = $"{_context.Clock.GetUtcNow():u}";
                var copied = new StateView(status)[LinkEntries.Records]!.Value;
                var batch = new SourceBatch { RecordsWrittenDirectly = (int)Math.Min(copied - counted, int.MaxValue) };
                counted += batch.RecordsWrittenDirectly;
                foreach (var key in positions.Keys.Union(current.Keys)) batch.Positions[key] = current.GetValueOrDefault(key);
                positions = current;
                yield return batch;
            }
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAny(importing);
        }
    }

    public override async Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct)
    {
        using var source = new BrokerAdmin(_source);
        var lag = await new ClusterLink(source, _context.Client.Admin, _options).MeasureLagAsync(positions, ct);
        return new(lag, "records", string.Join("; ", ClusterLink.ProblemsIn(positions).Take(AlarmsShown)) is [_, ..] alarm ? alarm : null);
    }
}
