using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Registry.Validation;

namespace ActorBroker.Cli.Commands.Schemas;

/// <summary>Validates stored records as the broker validates new ones, and counts each kind of violation with its first example.</summary>
internal sealed partial class SchemaCheckReport(FieldValidator[] fields, TimeProvider clock)
{
    private const int KindsMax = 100;
    private readonly ValidationBudget _budget = new(clock, ValidationBudget.TimeMax, isFirstAttempt: false);
    private readonly Dictionary<string, Kind> _kinds = [];

    public long Records { get; private set; }

    public long Invalid { get; private set; }

    public void Add(ConsumeResult<byte[], byte[]> record)
    {
        Records++;
        if (fields.Select(field => Check(field, record)).FirstOrDefault(message => message is not null) is not { } message) return;
        Invalid++;
        var key = Measure().Replace(message, "");
        if (_kinds.TryGetValue(key, out var kind)) kind.Count++;
        else if (_kinds.Count < KindsMax) _kinds[key] = new(message, record.Partition, record.Offset.Value);
    }

    /// <param name="incomplete">Null if no record is left unchecked.</param>
    public void Print(CommandContext context, string topic, CheckedRange? incomplete)
    {
        var kinds = _kinds.Values.OrderByDescending(kind => kind.Count).ToArray();
        var table = new TextTable("RECORDS", "PARTITION", "OFFSET", "FIRST EXAMPLE");
        foreach (var kind in kinds) table.Add(kind.Count, kind.Partition, kind.Offset, kind.Message);
        if (!context.IsJson && kinds.Length > 0) table.WriteTo(context.Output);
        var checks = string.Join(", ", fields.Select(field => $"{field.Rule.Name}: {(field.Rule.ChecksData ? "full" : "id")}"));
        var ids = fields.SelectMany(field => field.SchemaIds)
            .Union(fields.Select(field => field.PlainJsonSchemaId).OfType<int>()).Order();
        var unlisted = Invalid - kinds.Sum(kind => kind.Count);
        context.Report(
            $"Checked {MessageFormat.Count(Records, "record")} of topic {topic} ({checks}): {Invalid} invalid"
                + (unlisted > 0 ? $", of which {unlisted} have violations that are not listed." : ".")
                + string.Concat(incomplete?.DescribeUnchecked().Select(sentence => $"\n{sentence}") ?? []),
            new()
            {
                ["topic"] = topic,
                ["records"] = Records,
                ["invalid"] = Invalid,
                ["unchecked"] = incomplete?.UncheckedToJson(),
                ["schemaIds"] = new JsonArray([.. ids.Select(id => (JsonNode)id)]),
                ["violations"] = new JsonArray([.. kinds.Select(kind => kind.ToJson())]),
            });
    }

    /// <summary>Lengths and positions, which differ between records with the same fault.</summary>
    [GeneratedRegex(@"(?<=\[|has |length |with |line |byte )-?\d+")]
    private static partial Regex Measure();

    private string? Check(FieldValidator field, ConsumeResult<byte[], byte[]> record)
    {
        try
        {
            var bytes = field.Rule.IsKey ? record.Key : record.Value;
            return bytes is null ? null : field.Check(bytes, record.Headers, _budget)?.Message;
        }
        catch (ValidationLimitException cause)
        {
            return field.TooCostly(cause).Message;
        }
    }

    private sealed record Kind(string Message, int Partition, long Offset)
    {
        public long Count { get; set; } = 1;

        public JsonObject ToJson() => new() { ["records"] = Count, ["partition"] = Partition, ["offset"] = Offset, ["message"] = Message };
    }
}
