using System.Text;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Cli.Erasure;

/// <summary>A decoded key or value, with the rows inside its envelope.</summary>
internal sealed class RecordContent
{
    private readonly JsonElement _json;

    /// <summary>Kafka Connect's JSON has its schema beside the content.</summary>
    private RecordContent(JsonElement json) => _json = Member(json, "schema") is null ? json : Member(json, "payload") ?? json;

    public bool IsChangeEvent => Member(_json, "op") is { ValueKind: JsonValueKind.String }
        && Member(_json, "source") is { ValueKind: JsonValueKind.Object }
        && (Member(_json, "after") ?? Member(_json, "before")) is not null;

    /// <returns>Null if the bytes are not JSON.</returns>
    public static RecordContent? Parse(byte[]? json) =>
        json is not null && MayBeJson(json) && CanonicalText.Parse(json) is { } parsed ? new(parsed) : null;

    /// <summary>Whether a database had the row after this change.</summary>
    public static bool LeavesRow(RecordContent? value, StoredRecord record) => value is not null && (value.IsChangeEvent
        ? Member(value._json, "after") is { ValueKind: not JsonValueKind.Null }
        : RowChange.IsPlainRow(record.Headers));

    public bool Matches(FieldSelector field) =>
        field.Matches(_json) || (IsChangeEvent && (HasIn("before", field) || HasIn("after", field)));

    /// <summary>For a sample of a rejected tracking event, which has the event's first bytes as text.</summary>
    public bool SampleMatches(FieldSelector field) =>
        Member(_json, "text") is { ValueKind: JsonValueKind.String } text && field.MatchesStart(Encoding.UTF8.GetBytes(text.GetString()!));

    /// <summary>Spares plain text an exception for each record.</summary>
    private static bool MayBeJson(ReadOnlySpan<byte> bytes) => bytes.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[' or (byte)'"', ..];

    private static JsonElement? Member(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) ? member : null;

    private bool HasIn(string side, FieldSelector field) => Member(_json, side) is { } row && field.Matches(row);
}
