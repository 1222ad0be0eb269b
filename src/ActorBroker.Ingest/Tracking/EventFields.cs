using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace ActorBroker.Ingest.Tracking;

/// <summary>The members of an event or a batch that are read. In JSON, their names begin with a small letter.</summary>
internal enum EventField
{
    Type,
    Event,
    Name,
    Category,
    UserId,
    AnonymousId,
    MessageId,
    GroupId,
    PreviousId,
    Timestamp,
    OriginalTimestamp,
    SentAt,
    Properties,
    Traits,
    Context,
    WriteKey,
    Batch,
}

/// <summary>Where the known members of one JSON value are. It copies nothing.</summary>
internal readonly ref struct EventFields
{
    private const int FieldCount = (int)EventField.Batch + 1;

    private static readonly byte[][] Names =
        [.. Enum.GetNames<EventField>().Select(name => Encoding.UTF8.GetBytes(JsonNamingPolicy.CamelCase.ConvertName(name)))];

    private readonly ReadOnlySpan<byte> _json;
    private readonly Ranges _values;

    /// <param name="reader">At the value's first token, and afterwards at its last.</param>
    /// <param name="json">What the reader reads.</param>
    /// <exception cref="JsonException">The JSON is malformed.</exception>
    public EventFields(scoped ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        _json = json;
        var start = (int)reader.TokenStartIndex;
        if (reader.TokenType == JsonTokenType.StartObject)
        {
            Depth = ReadMembers(ref reader, out _values);
        }
        else
        {
            reader.Skip();
        }

        Text = json[start..(int)reader.BytesConsumed];
    }

    /// <summary>The whole value.</summary>
    public ReadOnlySpan<byte> Text { get; }

    /// <summary>The most objects and arrays that are nested in a member.</summary>
    public int Depth { get; }

    /// <summary>A member's JSON. It is empty if the member is absent, null, an empty string or an empty array, which is how PHP writes an
    /// empty object.</summary>
    public ReadOnlySpan<byte> this[EventField field] =>
        Raw(field) is [(byte)'n', ..] or [(byte)'"' or (byte)'[', _] ? [] : Raw(field);

    /// <summary>A member's JSON, which is empty only if the member is absent.</summary>
    public ReadOnlySpan<byte> Raw(EventField field) => _json[RangeOf(field)];

    public Range RangeOf(EventField field) => _values[(int)field];

    public static ReadOnlySpan<byte> NameOf(EventField field) => Names[(int)field];

    /// <returns>Null unless the member is a string in valid UTF-8.</returns>
    public string? StringOf(EventField field) =>
        this[field] is [(byte)'"', ..] json && Utf8.IsValid(json) ? TokenOf(field).GetString() : null;

    /// <returns>Null if the member is absent, or is no time.</returns>
    public DateTime? TimeOf(EventField field) => TimeText.TryRead(this[field], out var time) ? time : null;

    /// <summary>A reader at the first token of a member that is present.</summary>
    public Utf8JsonReader TokenOf(EventField field) => ReaderOf(this[field]);

    /// <summary>A reader at the first token. It takes any depth, so that an event that is too deep does not cost its batch.</summary>
    public static Utf8JsonReader ReaderOf(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        reader.Read();
        return reader;
    }

    private static int IndexOfName(ref Utf8JsonReader reader)
    {
        var index = FieldCount - 1;
        while (index >= 0 && !reader.ValueTextEquals(Names[index])) index--;
        return index;
    }

    /// <returns>The depth.</returns>
    private static int ReadMembers(ref Utf8JsonReader reader, out Ranges values)
    {
        values = default;
        var depth = 0;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var (index, memberDepth) = (IndexOfName(ref reader), reader.CurrentDepth);
            reader.Read();
            var start = (int)reader.TokenStartIndex;
            for (; IsStart(reader.TokenType) || reader.CurrentDepth > memberDepth; reader.Read())
            {
                if (IsStart(reader.TokenType)) depth = Math.Max(depth, reader.CurrentDepth - memberDepth + 1);
            }

            if (index >= 0) values[index] = start..(int)reader.BytesConsumed;
        }

        return depth;

        static bool IsStart(JsonTokenType token) => token is JsonTokenType.StartObject or JsonTokenType.StartArray;
    }

    [InlineArray(FieldCount)]
    private struct Ranges
    {
        private Range _first;
    }
}
