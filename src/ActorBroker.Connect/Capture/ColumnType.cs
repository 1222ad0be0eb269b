using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>A database's type in the row model. Every type is nullable, because the old row of a change may have only its key.</summary>
/// <param name="Parse">Reads a value's text. Throws <see cref="FormatException"/> if the row model cannot hold the value.</param>
internal sealed record ColumnType(DataType Data, Func<string, object> Parse)
{
    public static readonly ColumnType Text = Of(DataKind.String, text => text);

    /// <summary>The built-in type under any domains, or 0.</summary>
    public uint BaseId { get; init; }

    /// <summary>Whether the type is or contains a composite type, which can be altered without a sign in the replication stream.</summary>
    public bool HasComposite { get; init; }

    /// <summary>An attribute that the setting <c>mask</c> names, if plain JSON has the composite value as one text.</summary>
    public string? MaskedAttribute { get; init; }

    /// <summary>For a type with a notation of its own, gives the SQL with which the server converts an expression to plain text or JSON.
    /// Only comparisons use it.</summary>
    public Func<string, string>? Conversion { get; init; }

    public static ColumnType Of(DataKind kind, Func<string, object> parse) => new(DataType.Of(kind).OrNull(), parse);

    /// <summary>Parses a value, or leaves it as text and says why.</summary>
    public object ParseOrKeep(string text, out string? problem)
    {
        problem = null;
        try
        {
            return Parse(text);
        }
        catch (Exception cause) when (cause is FormatException or OverflowException)
        {
            // The parsers of .NET quote their input, which may be a masked attribute.
            problem = HasComposite ? "the value does not fit the attributes that its type has now" : cause.Message;
            return text;
        }
    }
}
