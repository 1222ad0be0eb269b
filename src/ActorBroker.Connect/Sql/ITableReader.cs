using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Sql;

/// <summary>Reads a table for <c>connect verify</c>, and says what it should hold.</summary>
/// <remarks>It must not call the sink's conversions, because their mistakes would then look right.</remarks>
internal interface ITableReader
{
    /// <summary>The columns to which the database may give a value by itself.</summary>
    Task<IEnumerable<string>> ListDefaultedAsync(CancellationToken ct);

    /// <summary>Reads all rows, with the same text for equal values.</summary>
    IAsyncEnumerable<Dictionary<string, string?>> ScanAsync(CancellationToken ct);

    /// <summary>What <see cref="ScanAsync"/> should return for these values of a column. A value that the column cannot hold gets a text
    /// that no row has.</summary>
    Task<string?[]> ExpectAsync(string name, RecordValue[] values, CancellationToken ct);
}

/// <summary>A value in a record, other than SQL's NULL.</summary>
/// <param name="Declared">The type in the record's schema.</param>
/// <param name="Listed">The type in the record's <see cref="ChangeColumns"/>.</param>
internal sealed record RecordValue(JsonNode Json, DataType? Declared, DataType? Listed)
{
    public JsonValueKind Kind => Json.GetValueKind();

    public string Text => JsonText.TextOf(Json)!;

    /// <summary>Whether it is the value of a JSON column.</summary>
    public bool IsJson => (Declared ?? Listed)?.Kind == DataKind.Json;

    /// <summary>The text in a database that has neither booleans nor a type for JSON.</summary>
    public string PlainText => IsJson ? Json.ToJsonString(JsonText.Options)
        : Kind == JsonValueKind.True ? "1" : Kind == JsonValueKind.False ? "0" : Text;

    /// <returns>Null unless the value stands for bytes.</returns>
    public byte[]? ToBytes()
    {
        try
        {
            return (Declared ?? Listed)?.Kind != DataKind.Bytes ? null
                : Text is ['\\', 'x', .. var digits] ? Convert.FromHexString(digits) : Convert.FromBase64String(Text);
        }
        catch (FormatException)
        {
            return null;    // a mask has replaced it
        }
    }
}
