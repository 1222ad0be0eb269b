using System.Text;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>Turns each row that is inserted into an outbox table into an event. The default column names are Debezium's.</summary>
internal sealed class OutboxRouter(ConnectorSettings settings)
{
    private readonly RouteTemplate _topic = new(settings.OptionalText("outbox-topic") ?? "outbox.event.{field:aggregatetype}");
    private readonly string _key = settings.OptionalText("outbox-key") ?? "aggregateid";
    private readonly string _payload = settings.OptionalText("outbox-payload") ?? "payload";
    private readonly FieldList _masked = FieldList.Masked(settings);
    private readonly bool _hidesFields = new FieldRules(settings).Hides;

    /// <summary>A column that the events need, and the setting <c>mask</c> names.</summary>
    public string? MaskedColumn => Needed.FirstOrDefault(_masked.Contains);

    private string[] Needed => field ??= [_key, _payload, .. _topic.Fields];

    public string? ProblemWith(SourceTable table) =>
        Array.FindAll(Needed, name => table.IndexOf(name) < 0) is [_, ..] missing
            ? $"the outbox {table} has no column {string.Join(", ", missing)} (set outbox-key, outbox-payload and outbox-topic)"
            : null;

    /// <param name="topic">The topic that the table would have if it were not an outbox.</param>
    public void Add(SourceBatch batch, SourceTable table, string topic, string?[] row)
    {
        var (key, payload) = (table.IndexOf(_key), table.IndexOf(_payload));
        var problem = ProblemWith(table) ?? _topic.Fill(ref topic, name => row[table.IndexOf(name)]);

        // The event waits, because its dead letter would have no content.
        if (payload < 0 && _hidesFields) throw new TableProblemException($"{table}", new(problem!));
        RecordHeader[] headers = [.. Enumerable.Range(0, row.Length)
            .Where(place => place != key && place != payload && row[place] is not null && !_masked.Contains(table.Columns[place].Name))
            .Select(place => new RecordHeader(table.Columns[place].Name, HeaderOf(place)))];
        batch.Add(new(topic, BytesOf(key), BytesOf(payload)) { Headers = headers }, new() { Problem = problem });

        byte[]? HeaderOf(int place) => _masked.Count > 0 && table.Columns[place].Type.Data.Kind == DataKind.Json
            ? Encoding.UTF8.GetBytes(_masked.MaskInText(row[place]!))
            : BytesOf(place);

        byte[]? BytesOf(int place) => place < 0 || row[place] is not { } text ? null
            : table.Columns[place].Type.Data.Kind == DataKind.Bytes ? ValueText.Bytes(text) : Encoding.UTF8.GetBytes(text);
    }
}
