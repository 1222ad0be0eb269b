using System.Text.Json.Nodes;
using ActorBroker.Log;

namespace ActorBroker.Connect.Running;

/// <summary>What settings do to records on their way: flatten, pick, mask, rename, in this order, and route.</summary>
/// <remarks>They work on rows: a JSON object, or <c>before</c> and <c>after</c> of a change.</remarks>
internal sealed class Transforms(ConnectorSettings settings)
{
    private readonly bool _flattens = settings.Flag("flatten");
    private readonly IReadOnlyList<string> _picked = settings.List("pick");
    private readonly IReadOnlyList<string> _masked = settings.List("mask");
    private readonly IReadOnlyDictionary<string, string> _renamed = settings.Section("rename");
    private readonly string? _route = settings.OptionalText("route");
    private readonly IReadOnlyDictionary<string, string> _routes = settings.Section("routes");

    public string Route(string topic) => _routes.GetValueOrDefault(topic) ?? _route?.Replace("{topic}", topic, StringComparison.Ordinal) ?? topic;

    /// <returns>Why it cannot be done; null: it is.</returns>
    /// <exception cref="ConnectorException">A field of the key is to be masked.</exception>
    public string? Apply(ref byte[]? key, ref byte[]? value, IReadOnlyList<RecordHeader>? headers = null)
    {
        if (!_flattens && _picked.Count + _masked.Count + _renamed.Count == 0) return null;
        if (key is [(byte)'{', ..] && JsonText.ObjectOf(key, out _) is { } fields)
        {
            if (_masked.FirstOrDefault(fields.ContainsKey) is { } name) throw settings.Wrong("mask", $"names {name}, which is in the records' keys: masked, all would be the same");
            if (_renamed.Keys.Any(fields.ContainsKey))
            {
                if (Refill(fields, [.. fields]) is { } clash) return clash;
                key = JsonText.BytesOf(fields);
            }
        }

        if (value is null) return null;
        if (JsonText.ObjectOf(value, out var problem) is not { } whole) return problem;
        var trouble = RowChange.IsEnvelope(whole, headers) ? Apply(whole["before"]) ?? Apply(whole["after"]) : Apply(whole);
        value = JsonText.BytesOf(whole);
        return trouble;
    }

    private static IEnumerable<KeyValuePair<string, JsonNode?>> Flat(JsonObject row, string prefix) =>
        row.SelectMany(field => field.Value is JsonObject inner ? Flat(inner, $"{prefix}{field.Key}_") : [new(prefix + field.Key, field.Value?.DeepClone())]);

    private string? Apply(JsonNode? node)
    {
        if (node is not JsonObject row) return null;
        var unchanged = RowChange.TakeUnchanged(row).Where(IsPicked).Select(name => (JsonNode)Renamed(name)).ToArray();
        Mask(row);    // also before: what lies in a masked object must not come out flat
        var clash = Refill(row, [.. (_flattens ? Mask(Flat(row, "")) : row).Where(field => IsPicked(field.Key))]);
        if (unchanged.Length > 0) row[RowChange.UnchangedField] = new JsonArray(unchanged);
        return clash;
    }

    private void Mask(JsonObject row)
    {
        foreach (var name in _masked.Where(name => row[name] is not null)) row[name] = "***";
    }

    private IEnumerable<KeyValuePair<string, JsonNode?>> Mask(IEnumerable<KeyValuePair<string, JsonNode?>> fields) =>
        fields.Select(field => field.Value is not null && _masked.Contains(field.Key) ? new(field.Key, "***") : field);

    private string? Refill(JsonObject row, KeyValuePair<string, JsonNode?>[] fields)
    {
        row.Clear();
        foreach (var (name, content) in fields)
        {
            if (!row.TryAdd(Renamed(name), content)) return $"two fields would have the name {Renamed(name)}";
        }

        return null;
    }

    private bool IsPicked(string name) => _picked.Count == 0 || _picked.Contains(name);

    private string Renamed(string name) => _renamed.GetValueOrDefault(name, name);
}
