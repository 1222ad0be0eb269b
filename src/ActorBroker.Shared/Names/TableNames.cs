using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace ActorBroker;

/// <summary>The stored names that the broker shares with the writer and the readers of a topic's Iceberg table.</summary>
internal static class TableNames
{
    /// <summary>The kind of the connector that writes a table.</summary>
    public const string Kind = "table";

    /// <summary>The settings of that connector.</summary>
    public const string TopicSetting = "topic", TopicIdSetting = "topic-id";

    /// <summary>Topic settings.</summary>
    public const string Enable = "table.enable", Mode = "table.mode", Partitioning = "table.partitioning", Format = "table.format",
        Columns = "table.columns", CommitInterval = "table.commit.interval.ms", SnapshotRetention = "table.snapshot.retention.ms",
        CleanupDelay = "table.cleanup.delay.ms", Retention = "table.retention.ms";

    /// <summary>The topic setting that partitions new files by a column: <c>COLUMN</c> or <c>UNIT(COLUMN)</c>.</summary>
    public const string PartitionBy = "table.partition.by";

    /// <summary>The topic setting that holds, for each partition, the offset up to which retention may delete:
    /// <c>TOPIC-ID/OFFSET,OFFSET,…</c>.</summary>
    public const string Offsets = "table.offsets";

    /// <summary>The keys under which the connector stores the table's state alongside its offsets. Their values change together, in the
    /// transaction that commits a table version.</summary>
    public const string MetadataEntry = "metadata", OffsetsEntry = "offsets", RowsEntry = "rows", FilesEntry = "files",
        BytesEntry = "bytes", CommittedEntry = "committed-ms", ModeEntry = "mode", PartitioningEntry = "partitioning";

    /// <summary><see cref="Offsets"/> of this many partitions fits into a string of the Kafka protocol.</summary>
    public const int PartitionsMax = 2000;

    public const int PrecisionMax = 38;

    public static readonly string[] ColumnTypes =
        ["boolean", "int", "long", "float", "double", "string", "binary", "date", "time", "timestamp", "timestamptz", "uuid"];

    public static bool IsSetting(string name) => name.StartsWith("table.", StringComparison.Ordinal);

    /// <summary>Includes the topic's ID, so a topic that is created again gets a new table.</summary>
    public static string ConnectorOf(string topic, Guid topicId)
    {
        var letters = topic.Take(25).Select(letter => char.IsAsciiLetterOrDigit(letter) ? char.ToLowerInvariant(letter) : '-');
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{topic}/{topicId:N}"));
        return $"{Kind}-{string.Concat(letters)}-{Convert.ToHexStringLower(hash, 0, 4)}";
    }

    /// <summary>Parses a comma-separated list. An entry that is not an offset becomes -1.</summary>
    public static long[] ParseOffsets(string? list) => string.IsNullOrEmpty(list) ? [] : Array.ConvertAll(list.Split(','), Number);

    /// <summary>Parses <see cref="Offsets"/>. A value that was cloned from another topic has no offsets.</summary>
    public static long[] ParseHold(string text, Guid topicId) =>
        text.Split('/') is [var id, var list] && id == $"{topicId:N}" ? ParseOffsets(list) : [];

    /// <summary>Parses <c>NAME:TYPE;NAME:TYPE</c>.</summary>
    /// <returns>Null if the text is malformed.</returns>
    public static (string Name, string Type)[]? ParseColumns(string text)
    {
        const int LengthMax = 4000;
        var columns = text.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(column => column.Split(':', StringSplitOptions.TrimEntries));
        return text.Length <= LengthMax && columns.All(column => column is [{ Length: > 0 and <= 255 }, var type] && IsType(type))
            ? [.. columns.Select(column => (column[0], column[1]))]
            : null;
    }

    /// <returns>Iceberg's transform and the field; null if the text is empty or malformed.</returns>
    public static (string Transform, string Field)? ParsePartitionBy(string text) =>
        text.Split(['(', ')', ','], StringSplitOptions.TrimEntries) switch
        {
            [{ Length: > 0 and <= 255 } field] => ("identity", field),
            ["year" or "month" or "day" or "hour", { Length: > 0 and <= 255 } field, ""] parts when text.TrimEnd().EndsWith(')') =>
                (parts[0], field),
            _ => null,
        };

    /// <returns>Null unless the type is a valid <c>decimal(P,S)</c>.</returns>
    public static (int Precision, int Scale)? ParseDecimal(string type) =>
        type.Split(['(', ',', ')'], StringSplitOptions.TrimEntries) is ["decimal", var digits, var fraction, ""]
        && Number(digits) is > 0 and <= PrecisionMax and var precision && Number(fraction) is >= 0 and var scale && scale <= precision
            ? ((int)precision, (int)scale)
            : null;

    private static bool IsType(string type) => ColumnTypes.Contains(type) || ParseDecimal(type) is not null;

    private static long Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
