namespace ActorBroker.Connect.Text;

internal enum TextFormat
{
    Lines,
    Csv,

    /// <summary>An object on each line, indented objects, or an array of objects.</summary>
    Json,
}

/// <summary>The user's options for text input. A null option is detected from the input.</summary>
/// <param name="Prefix">The prefix of an option's name in messages: <c>--</c>, or <c>the setting </c>.</param>
internal sealed record TextOptions(string Prefix, int LineMax)
{
    public const string SeparatorRule = "is neither one ASCII character, like ;, nor the word tab";

    /// <summary>The encoding of input without a byte-order mark. Null means UTF-8.</summary>
    public TextEncoding? Encoding { get; init; }

    /// <summary>Whether a CR without an LF ends a line.</summary>
    public bool? CrEndsLines { get; init; }

    public char? Separator { get; init; }

    /// <summary>The header's row, from 1. Empty rows count.</summary>
    public int? HeaderRow { get; init; }

    /// <summary>Column names. Unless <see cref="HeaderRow"/> is set too, the input has no header.</summary>
    public IReadOnlyList<string> Columns { get; init; } = [];

    /// <summary>The predicate of a message about input that is not valid in its encoding.</summary>
    public string NotIn(TextEncoding encoding) =>
        $"is not in {encoding}: name its encoding, such as windows-1252, utf-16le or utf-16be, with {Prefix}encoding";

    /// <returns>Null if the text breaks <see cref="SeparatorRule"/>.</returns>
    public static char? ParseSeparator(string text) => text switch
    {
        "tab" or @"\t" => '\t',
        [var letter and not ('"' or '\r' or '\n')] when char.IsAscii(letter) && !char.IsLetterOrDigit(letter) => letter,
        _ => null,
    };

    public static bool? ParseLineEnd(string text) => text == "auto" ? null : text == "cr";
}
