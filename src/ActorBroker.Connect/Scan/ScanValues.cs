using System.Globalization;
using System.Text;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Scan;

/// <summary>Converts between the values of an ADO.NET driver and the text that <see cref="ValueText"/> reads. No conversion uses the
/// worker's culture or time zone.</summary>
internal static class ScanValues
{
    private const string DateFormat = "yyyy-MM-dd", TimeFormat = "HH:mm:ss.FFFFFF", TimestampFormat = $"{DateFormat} {TimeFormat}";
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    private static readonly Dictionary<Type, ColumnType> Types = new (ValueKind Kind, Type[] Types)[]
    {
        (ValueKind.Boolean, [typeof(bool)]),
        (ValueKind.Int16, [typeof(sbyte), typeof(byte), typeof(short)]),
        (ValueKind.Int32, [typeof(ushort), typeof(int)]),
        (ValueKind.Int64, [typeof(uint), typeof(long)]),
        (ValueKind.Float, [typeof(float)]),
        (ValueKind.Double, [typeof(double)]),
        (ValueKind.Text, [typeof(string), typeof(char), typeof(TimeSpan)]),
        (ValueKind.Bytes, [typeof(byte[])]),
        (ValueKind.Uuid, [typeof(Guid)]),
        (ValueKind.Date, [typeof(DateOnly)]),
        (ValueKind.DateTime, [typeof(DateTime)]),
        (ValueKind.Timestamp, [typeof(DateTimeOffset)]),
        (ValueKind.Decimal, [typeof(System.Numerics.BigInteger)]),
    }
    .SelectMany(each => each.Types, (each, type) => KeyValuePair.Create(type, new ColumnFormat(each.Kind).ToType()))
    .Append(new(typeof(ulong), new ColumnFormat(ValueKind.Decimal, Precision: 20).ToType()))
    .Append(new(typeof(TimeOnly), ColumnType.Of(DataKind.Time, text => ValueText.Time(text))))
    .ToDictionary();

    /// <param name="precision">With <paramref name="scale"/>, the digits of a decimal; 0 if they are unknown.</param>
    /// <returns>Null if the type is not supported.</returns>
    public static ColumnType? TypeOf(Type? type, int precision = 0, int scale = 0) => type is null ? null
        : type == typeof(decimal) ? new ColumnFormat(ValueKind.Decimal, precision, scale).ToType()
        : Types.GetValueOrDefault(type);

    /// <exception cref="FormatException">The value is not of its column's type, which SQLite allows.</exception>
    public static string TextOf(object value, DataKind kind) => (value, kind) switch
    {
        (string text, DataKind.String or DataKind.Json) => WellFormed(text),
        (string text, DataKind.Decimal) => DecimalValue.Parse(text).Text,
        (string text, DataKind.Int16 or DataKind.Int32 or DataKind.Int64) => long.Parse(text, Invariant).ToString(Invariant),
        (string text, DataKind.Date or DataKind.Timestamp or DataKind.TimestampTz) => text,
        (string text, DataKind.Bytes) => TextOf(Encoding.UTF8.GetBytes(text), kind),
        (byte[] bytes, DataKind.Bytes or DataKind.String) => $"\\x{Convert.ToHexStringLower(bytes)}",
        (bool flag, DataKind.Boolean or DataKind.String) => flag ? "t" : "f",
        (long number and (0 or 1), DataKind.Boolean) => number == 1 ? "t" : "f",
        (long or int or short or byte or sbyte or ushort or uint or ulong or System.Numerics.BigInteger,
            DataKind.Int16 or DataKind.Int32 or DataKind.Int64 or DataKind.Decimal or DataKind.Float64 or DataKind.String) => Number(value),
        (double widened, DataKind.Float32) => Number((float)widened),
        (double or float, DataKind.Float32 or DataKind.Float64 or DataKind.String) => Number(value),
        (decimal or double or float, DataKind.Decimal) => DecimalValue.Parse(Number(value)).Text,
        (Guid id, _) => $"{id}",
        (char letter, _) => WellFormed($"{letter}"),
        (DateOnly date, _) => date.ToString(DateFormat, Invariant),
        (DateTime time, DataKind.Date) => time.ToString(DateFormat, Invariant),
        (DateTime time, DataKind.TimestampTz) => $"{time.ToString(TimestampFormat, Invariant)}+00",
        (DateTime time, _) => time.ToString(TimestampFormat, Invariant),
        (DateTimeOffset instant, _) => TextOf(instant.UtcDateTime, DataKind.TimestampTz),
        (TimeOnly time, _) => time.ToString(TimeFormat, Invariant),
        (TimeSpan span, _) => DurationOf(span),
        _ => throw new FormatException($"a value of the type {value.GetType().Name}"),
    };

    /// <summary>The value that a text from <see cref="TextOf"/> stands for. A text that no .NET type can hold stays as it is.</summary>
    public static object ValueOf(string text, ColumnType type) => type.ParseOrKeep(text, out _) switch
    {
        DecimalValue => decimal.TryParse(text, Invariant, out var number) && Number(number) == text ? number : text,
        DateOnly date => date.ToDateTime(TimeOnly.MinValue),
        DateTime time when type.Data.Kind == DataKind.TimestampTz => new DateTimeOffset(time.Ticks, TimeSpan.Zero),
        var other => other,
    };

    /// <summary>The text of the next timestamp or time of day; null after the last.</summary>
    public static string? MicrosecondAfter(string text, ColumnType type)
    {
        var step = TimeSpan.FromMicroseconds(1);
        return type.ParseOrKeep(text, out _) switch
        {
            DateTime time when DateTime.MaxValue - time >= step => TextOf(time + step, type.Data.Kind),
            TimeSpan time when (time + step).Days == 0 => DurationOf(time + step),
            _ => null,
        };
    }

    /// <summary>Orders two values of a cursor. Text has the order of its characters, which may not be the database's.</summary>
    public static int Compare(string left, string right, ColumnType type) => (ValueOf(left, type), ValueOf(right, type)) switch
    {
        (IComparable first and not string, var second) when first.GetType() == second.GetType() => first.CompareTo(second),
        _ => string.CompareOrdinal(left, right),
    };

    private static string Number(object value) => ((IFormattable)value).ToString(null, Invariant);

    /// <summary>Has as many hours as it takes, so a time of day reads as one.</summary>
    private static string DurationOf(TimeSpan span)
    {
        var length = span.Duration();
        var withinHour = new TimeOnly(length.Ticks % TimeSpan.TicksPerHour).ToString("mm:ss.FFFFFF", Invariant);
        return string.Create(Invariant, $"{(span < TimeSpan.Zero ? "-" : "")}{length.Ticks / TimeSpan.TicksPerHour:00}:{withinHour}");
    }

    /// <summary>Replaces unpaired surrogates, which SQL Server can store and UTF-8 cannot.</summary>
    private static string WellFormed(string text) =>
        text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF') ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) : text;
}
