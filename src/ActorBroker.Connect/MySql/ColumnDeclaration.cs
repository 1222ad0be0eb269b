using System.Globalization;

namespace ActorBroker.Connect.MySql;

/// <summary>The parts of a column's declaration that decide which values it can hold.</summary>
/// <remarks>Two spellings of one type may compare as different, which only costs a snapshot.</remarks>
/// <param name="Arguments">The length, the precision and scale, or the labels.</param>
/// <param name="Charset">Null if the table's default applies, or the type has none.</param>
internal sealed record ColumnDeclaration(
    string Type, string[] Arguments, string? Charset, bool IsUnsigned, bool IsNullable, bool IsAutoIncrement)
{
    private const int CharacterBytesMax = 4;
    private static readonly string[] Texts = ["tinytext", "text", "mediumtext", "longtext"];
    private static readonly string[] Blobs = ["tinyblob", "blob", "mediumblob", "longblob"];

    /// <summary>These compute values, make a key, or choose a character set in a way of their own.</summary>
    private static readonly string[] Unusual =
        ["AS", "GENERATED", "SERIAL", "PRIMARY", "WITH", "BINARY", "ASCII", "UNICODE", "BYTE", "VARYING", "COMPRESSED"];

    /// <summary>Whether the existing rows have null in it when it is added.</summary>
    public bool BeginsAsNull { get; private init; }

    /// <summary>Whether the statement also gives it another place among the columns.</summary>
    public bool IsMoved { get; private init; }

    private bool HasCharset => Type is "char" or "varchar" or "enum" or "set" || Texts.Contains(Type);

    private long Length => Arguments is [var text] && long.TryParse(text, CultureInfo.InvariantCulture, out var length) ? length : -1;

    /// <param name="type">The word before the tokens, in lower case.</param>
    /// <returns>Null if the declaration has more than this class understands.</returns>
    public static ColumnDeclaration? Parse(string type, SqlTokens tokens)
    {
        var arguments = tokens.Take("(") ? tokens.Clauses().ConvertAll(argument => argument.Name()) : [];
        var rest = tokens.RestOutsideParentheses();
        if (type == "serial" || Unusual.Any(word => rest.Has(word))) return null;
        type = type switch { "integer" => "int", "bool" or "boolean" => "tinyint", "numeric" => "decimal", _ => type };
        var charset = rest.NameAfter("CHARACTER", "SET") ?? rest.NameAfter("CHAR", "SET") ?? rest.NameAfter("CHARSET")
            ?? rest.NameAfter("COLLATE");
        var isAutoIncrement = rest.Has("AUTO_INCREMENT");

        // Without explicit_defaults_for_timestamp, a TIMESTAMP is NOT NULL unless it says otherwise.
        var isNullable = !rest.Has("NOT", "NULL") && !isAutoIncrement && (type != "timestamp" || rest.Has("NULL"));
        if (rest.Has("UNIQUE") ? !isNullable : rest.Has("KEY")) return null;
        return new(
            type, type.EndsWith("int", StringComparison.Ordinal) ? [] : [.. arguments], CharsetOf(charset),
            rest.Has("UNSIGNED") || rest.Has("ZEROFILL"), isNullable, isAutoIncrement)
        {
            BeginsAsNull = isNullable && !rest.Has("UPDATE") && (!rest.Has("DEFAULT") || rest.Has("DEFAULT", "NULL")),
            IsMoved = rest.Has("FIRST") || rest.Has("AFTER"),
        };
    }

    /// <inheritdoc cref="Parse(string, SqlTokens)"/>
    public static ColumnDeclaration? Parse(string sql)
    {
        var tokens = SqlTokens.Of(sql, 0, "");
        return Parse(tokens.Name().ToLowerInvariant(), tokens);
    }

    /// <param name="name">Of a character set or a collation.</param>
    public static string? CharsetOf(string? name) => name?.Split('_')[0].ToLowerInvariant() is var charset && charset == "utf8"
        ? "utf8mb3"
        : charset;

    public ColumnDeclaration InTable(string charset) => this with { Charset = HasCharset ? Charset ?? charset : null };

    /// <summary>Whether every value of the earlier declaration stays as it is. Both must be <see cref="InTable"/>.</summary>
    /// <param name="isStrict">In a strict SQL mode, the statement fails if it meets a null that the column may no longer have.</param>
    public bool KeepsValuesOf(ColumnDeclaration before, bool isStrict) =>
        (IsUnsigned, IsAutoIncrement) == (before.IsUnsigned, before.IsAutoIncrement)
        && (IsNullable || !before.IsNullable || (isStrict && Type != "timestamp"))
        && Charset == before.Charset && HasRoomFor(before);

    public override string ToString()
    {
        var quoted = Arguments.Select(text =>
            $"'{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'");
        return $"{Type}{(Arguments is [] ? "" : $"({string.Join(',', quoted)})")}{(IsUnsigned ? " UNSIGNED" : "")}"
            + $"{(Charset is null ? "" : $" CHARSET {Charset}")}{(IsNullable ? "" : " NOT")} NULL"
            + (IsAutoIncrement ? " AUTO_INCREMENT" : "");
    }

    private static int SizeOf(string[] family, string type) => Array.IndexOf(family, type);

    private bool HasRoomFor(ColumnDeclaration before) => before.Type switch
    {
        "varchar" or "varbinary" when Type == before.Type => Length >= before.Length,
        "enum" or "set" => Type == before.Type && Arguments.Take(before.Arguments.Length).SequenceEqual(before.Arguments),
        _ when Arguments is not [] || Type == before.Type => Type == before.Type && Arguments.SequenceEqual(before.Arguments),
        "varchar" => SizeOf(Texts, Type) >= (before.Length * CharacterBytesMax <= ushort.MaxValue ? 1 : 2),
        _ => before.Arguments is [] && ((string[][])[Texts, Blobs]).Any(family =>
            SizeOf(family, before.Type) is >= 0 and var size && SizeOf(family, Type) >= size),
    };
}
