using System.Data;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Connect.MySql;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Sql;

/// <summary>A column of a MariaDB or MySQL table, and how types and values of the row model map to it.</summary>
/// <param name="TypeName">As <c>SHOW COLUMNS</c> prints it.</param>
/// <param name="IsRequired">An insert must give it a value.</param>
internal sealed partial record MySqlColumn(string Name, string TypeName, string Comment, bool IsRequired, bool IsGenerated)
{
    /// <summary>The comment of a column that has had only nulls. Its first value decides its type.</summary>
    public const string OnlyNulls = "no value so far";

    /// <summary>The widest decimal, which holds the numbers that have no declared precision.</summary>
    public static readonly DataType Widest = DataType.Decimal(65, 30);

    private readonly string _family = TypeName.Split('(', ' ')[0];

    /// <summary>Null unless the column holds text.</summary>
    public string? Collation { get; init; }

    public bool IsBinary => ColumnFormat.Of(_family, isUnsigned: false, precision: 0, scale: 0)?.Kind == ValueKind.Bytes;

    /// <summary>Whether different texts can be equal, because the collation ignores case, accents or trailing spaces.</summary>
    public bool IgnoresSpelling => Collation is not (null or "utf8mb4_nopad_bin" or "utf8mb4_0900_bin")
        && _family is "char" or "varchar" or "tinytext" or "text" or "mediumtext" or "longtext";

    /// <summary>Null if the sink creates no such type.</summary>
    public DataType? Type => TypeName.Split('(', ',', ')') switch
    {
        _ when TypeName.Contains("unsigned", StringComparison.Ordinal) => null,
        ["tinyint", "1", ""] => TypeWidening.Boolean,
        ["decimal", var precision, var scale, ""] =>
            DataType.Decimal(int.Parse(precision, CultureInfo.InvariantCulture), int.Parse(scale, CultureInfo.InvariantCulture)),
        ["smallint", ..] => DataType.Of(DataKind.Int16),
        ["int", ..] => DataType.Of(DataKind.Int32),
        ["bigint", ..] => TypeWidening.Long,
        ["double"] => TypeWidening.Double,
        ["date"] => DataType.Of(DataKind.Date),
        ["time", ..] => DataType.Of(DataKind.Time),
        ["datetime", ..] => DataType.Of(DataKind.Timestamp),
        ["char", "36", ""] => DataType.Of(DataKind.Uuid),
        ["longblob" or "varbinary", ..] => DataType.Of(DataKind.Bytes),
        ["longtext" or "varchar", ..] => TypeWidening.Text,
        _ => null,
    };

    public bool IsUndecided => Comment == OnlyNulls && _family == "longtext";

    /// <summary>Whether the sink created the column, and the user has not retyped it since.</summary>
    public bool IsManagedBySink => IsUndecided || (Type is { } type && Comment == MarkOf(type));

    public bool IsTemporal => _family is "date" or "time" or "datetime" or "timestamp";

    private bool IsInteger => _family is "tinyint" or "smallint" or "mediumint" or "int" or "bigint" or "bit" or "year";

    private bool IsNumber => IsInteger || _family is "decimal" or "float" or "double";

    public static string MarkOf(DataType type) => $"actorbroker: {NameOf(type, keyLength: null)}";

    /// <summary>JSON is stored as text, because MySQL's JSON type rounds numbers, and MariaDB's refuses more than 32 levels.</summary>
    /// <param name="keyLength">The characters that the column can have in the primary key; null if it is not in the key.</param>
    public static string NameOf(DataType type, int? keyLength) => type.Kind switch
    {
        DataKind.Boolean => "boolean",
        DataKind.Int16 => "smallint",
        DataKind.Int32 => "int",
        DataKind.Int64 => "bigint",
        DataKind.Float32 or DataKind.Float64 => "double",
        DataKind.Decimal => $"decimal({type.Precision},{type.Scale})",
        DataKind.Date => "date",
        DataKind.Time => "time(6)",
        DataKind.Timestamp or DataKind.TimestampTz => "datetime(6)",
        DataKind.Uuid => "char(36)",
        DataKind.Bytes => keyLength is null ? "longblob" : $"varbinary({keyLength})",
        _ => keyLength is null ? "longtext" : $"varchar({keyLength})",
    };

    /// <summary>The type that a column of the sink needs for its current values and the new ones. The server would round a decimal
    /// silently, so numbers that no decimal holds become text. So do infinite dates.</summary>
    /// <param name="has">Null for a new column.</param>
    public static DataType? TypeFor(DataType? has, SqlColumn needed)
    {
        if (has is not null && !needed.IsDeclared && !has.IsNumber() && has.Kind != DataKind.Boolean) return has;
        if (needed.HasInfinity) return TypeWidening.Text;
        var wider = TypeWidening.Wider(has, needed.Type);
        if (wider is not { Kind: DataKind.Decimal, Precision: 0 or > 65 } and not { Scale: > 30 }) return wider;
        var holdsOld = has is null || has.IsInteger() || (has.Kind == DataKind.Decimal && has.Precision - has.Scale <= 35);
        return holdsOld && needed.Values.TrueForAll(FitsWidest) ? Widest : TypeWidening.Text;
    }

    /// <summary>The value as an SQL literal of the column's own kind, because the server compares a text with a number as
    /// doubles.</summary>
    /// <exception cref="DataException">The server would store or match another value than the given one.</exception>
    public string LiteralOf(JsonNode? value, DataType? declared)
    {
        var isTemporal = IsTemporal;
        var text = value?.GetValueKind() switch
        {
            null => null,
            JsonValueKind.Null => IsNumber || isTemporal ? null : JsonNulls.Text,
            _ when _family == "json" || (declared?.Kind == DataKind.Json && !IsNumber && !isTemporal) =>
                value.ToJsonString(JsonText.Options),
            JsonValueKind.True => "1",
            JsonValueKind.False => "0",
            _ => JsonText.TextOf(value),
        };
        if (text is null || (text.Length == 0 && (IsNumber || isTemporal))) return "NULL";
        if (declared?.Kind == DataKind.Bytes && IsBinary) return $"X'{Convert.ToHexString(Convert.FromBase64String(text))}'";

        // The server compares a float as a double, and the float nearest to 1.1 is not the double nearest to it.
        if (TypeName is "float" or "float unsigned" && Number().IsMatch(text)
            && float.Parse(text, CultureInfo.InvariantCulture) is var single && float.IsFinite(single))
        {
            return ((double)single).ToString("E16", CultureInfo.InvariantCulture);
        }

        if (IsNumber)
        {
            return (IsInteger ? Integer() : Number()).IsMatch(text) ? text
                : throw new DataException(
                $"column {Name} is {TypeName}, and the value is not {(IsInteger ? "an integer" : "a finite number")}");
        }

        if (isTemporal && text is "infinity" or "-infinity") throw new DataException($"column {Name} is {TypeName}, which has no {text}");

        // A column that was widened to text has its earlier timestamps in the server's form.
        var takesTimestamp = _family is "datetime" or "timestamp"
            || (declared?.Kind is DataKind.Timestamp or DataKind.TimestampTz && !Infinities.IsInfinite(value) && IsManagedBySink);

        // A zero timestamp cannot be parsed, and MariaDB takes no offset.
        if (isTemporal && text.EndsWith("+00", StringComparison.Ordinal)) text = text[..^3];
        return takesTimestamp && IsoTime.ParseTimestamp(text, isUtc: true) is { } time
            ? time.ToString(@"\'yyyy-MM-dd HH:mm:ss.ffffff\'", CultureInfo.InvariantCulture)
            : MySqlDatabase.Literal(text);
    }

    /// <summary>The condition that the column has a value, which may be null.</summary>
    /// <param name="isExact">Whether the spelling must be the same too.</param>
    public string MatchSql(string value, bool isExact)
    {
        var name = MySqlDatabase.Quote(Name);
        var equal = $"{name} <=> {(_family == "json" ? $"CAST({value} AS JSON)" : value)}";
        return isExact && IgnoresSpelling ? $"{equal} AND {BytesSql(name)} <=> {BytesSql(value)}" : equal;

        // A CHAR does not keep trailing spaces.
        string BytesSql(string text) => $"CAST(CONVERT({(_family == "char" ? $"RTRIM({text})" : text)} USING utf8mb4) AS BINARY)";
    }

    private static bool FitsWidest(JsonNode value) => Digits().IsMatch(Verification.CanonicalText.OfNumber(JsonText.TextOf(value)!));

    [GeneratedRegex(@"^-?[0-9]+(\.0+)?\z")]
    private static partial Regex Integer();

    [GeneratedRegex(@"^-?[0-9]+(\.[0-9]+)?([eE][-+]?[0-9]{1,3})?\z")]
    private static partial Regex Number();

    [GeneratedRegex(@"^-?[0-9]{1,35}(\.[0-9]{1,30})?\z")]
    private static partial Regex Digits();
}
