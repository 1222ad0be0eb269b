using System.IO.Hashing;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Tables;

/// <summary>What a change event means for an Iceberg table whose source table may gain or lose its primary key. The Iceberg table is in
/// upsert mode if the source table has a key, and otherwise in append mode.</summary>
internal enum KeyChangeAction
{
    Apply,

    /// <summary>The event precedes the truncate with which another partition has already changed the table's mode.</summary>
    Skip,

    /// <summary>The table starts again in the other mode.</summary>
    SwitchMode,

    /// <summary>The event has a key, but the table cannot switch to one row for each key without losing rows.</summary>
    ApplyWithAlarm,
}

/// <summary>Tracks whether the keys of change events still identify the table's rows.</summary>
internal sealed class KeyHistory
{
    private const int OutdatedMax = 200, ShapesMax = 8;

    /// <summary>The format of keys that have neither a schema nor fields.</summary>
    private const uint OpaqueFormat = uint.MaxValue;

    /// <summary>Stands for the partition count in the shape of the <see cref="WideSchema"/>.</summary>
    private const ulong Wide = (ulong)uint.MaxValue << 32;
    private (ulong Shape, int Partition)? _lastShape;

    /// <summary><c>table.mode</c> is <c>auto</c>.</summary>
    [JsonPropertyName("auto")]
    public bool FollowsKey { get; set; }

    /// <summary>The table is an append table because its change events had no key.</summary>
    [JsonPropertyName("keyless")]
    public bool IsKeyless { get; set; }

    [JsonPropertyName("switched")]
    public bool HasSwitched { get; set; }

    /// <summary>The partitions whose last change event was a truncate.</summary>
    [JsonPropertyName("truncated")]
    public HashSet<int> Truncated { get; init; } = [];

    /// <summary>The keys whose last change is a dead letter.</summary>
    [JsonPropertyName("outdated")]
    public HashSet<RowKey> Outdated { get; init; } = [];

    /// <summary>The partitions that have missed changes of unknown keys.</summary>
    [JsonPropertyName("incomplete")]
    public HashSet<int> Incomplete { get; init; } = [];

    /// <summary>By key shape (see <c>AddShape</c>): the partitions that have had such keys since their last truncate.</summary>
    [JsonPropertyName("shapes")]
    public Dictionary<ulong, HashSet<int>> Shapes { get; init; } = [];

    /// <summary>No key has rows in several partitions. Releases before 2.0 do not ensure that, and drop this property.</summary>
    [JsonPropertyName("unique")]
    public bool AreUnique { get; set; }

    /// <summary>Null without <see cref="RecentDeletes"/>.</summary>
    [JsonPropertyName("deletes")]
    public DeleteFiles? Deletes { get; set; }

    /// <summary>The ID under which keys are stored that have outgrown the first schema, or 0. See <see cref="KeySchemas"/>.</summary>
    [JsonIgnore]
    public int WideSchema => FormatOf(isWide: true);

    /// <summary>The schema ID, or the hash, that the shapes of all other keys have; otherwise 0.</summary>
    [JsonIgnore]
    public int OnlyFormat => HasSeveralShapes ? 0 : FormatOf(isWide: false);

    [JsonIgnore]
    public string? Alarm =>
        HasSeveralShapes ? $"rows may appear twice, because the keys' format or partitions have changed. {Remedy}"
        : Incomplete.Count > 0 ? $"the table has missed changes of partition {Incomplete.Min()}: see its dead letters. {Remedy}"
        : Outdated.Count > 0 ? $"the last change of {Outdated.Count} of the keys is a dead letter, so their rows are outdated. "
            + "Change them again, or take a snapshot at the source"
        : null;

    /// <summary>Whether only a truncate event ends the <see cref="Alarm"/>.</summary>
    [JsonIgnore]
    public bool NeedsTruncate => HasSeveralShapes || Incomplete.Count > 0;

    private static string Remedy => "Reset the source's offsets";

    private bool HasSeveralShapes => Shapes.Count > (WideSchema == 0 ? 1 : 2);

    /// <param name="hasKey">Whether the source table has a key; null for a truncate event without that information.</param>
    /// <param name="isOneTable">Whether the topic is known to have the changes of one database table only.</param>
    public KeyChangeAction Classify(TableMode mode, int partition, bool isTruncate, bool? hasKey, bool isNewest, bool isOneTable)
    {
        var followsTruncate = isTruncate || (Truncated.Count > 0 && Truncated.Remove(partition));
        if (isTruncate) Truncate(partition);
        if (!FollowsKey || hasKey is null) return KeyChangeAction.Apply;
        if (mode == TableMode.Auto || hasKey == (mode == TableMode.Upsert))
        {
            IsKeyless = hasKey == false;
            return KeyChangeAction.Apply;
        }

        if (mode == TableMode.Append && !IsKeyless) return KeyChangeAction.ApplyWithAlarm;
        if (!isNewest && (HasSwitched || isOneTable)) return KeyChangeAction.Skip;
        if (!isNewest || !followsTruncate) return mode == TableMode.Append ? KeyChangeAction.ApplyWithAlarm : KeyChangeAction.Apply;
        (HasSwitched, IsKeyless, _lastShape) = (true, hasKey == false, null);
        Outdated.Clear();
        Incomplete.Clear();
        Shapes.Clear();
        return KeyChangeAction.SwitchMode;
    }

    public void Reject(RowKey key)
    {
        if (Outdated.Count < OutdatedMax) Outdated.Add(key);
        else Incomplete.Add(key.Partition);
    }

    /// <returns>Whether the key's previous change is in the table.</returns>
    public bool Accept(RowKey key) => !(Outdated.Count > 0 && Outdated.Remove(key)) && !Incomplete.Contains(key.Partition);

    /// <summary>Records a key's shape: its schema or field names. If those change, the same database row gets other key bytes, and may
    /// appear twice. A shape also has the topic's partition count, a change of which had that effect in releases before 2.0.</summary>
    public void AddShape(int partition, int partitionCount, byte[] key, bool hasSchema)
    {
        var (count, names) = ((ulong)partitionCount << 32, NamesHash(key));
        var shape = count | (hasSchema && PayloadDecoder.SchemaIdOf(key) is { } id ? (uint)id
            : names == 0 ? OpaqueFormat
            : key.AsSpan().StartsWith("{\"schema\":{"u8) && key.AsSpan().IndexOf("\"payload\":"u8) is > 0 and var end
                ? XxHash32.HashToUInt32(key.AsSpan(0, end))
            : names);
        if (_lastShape == (shape, partition)) return;
        _lastShape = (shape, partition);

        // Release 1.3 knew many keys only by their field names.
        if (!Shapes.ContainsKey(shape) && Shapes.Remove(count | names, out var partitions)) Shapes[shape] = partitions;
        var withOtherCount = Shapes.Keys.FirstOrDefault(each => each < Wide && (uint)each == (uint)shape);
        if (!Shapes.ContainsKey(shape) && Shapes.Remove(withOtherCount, out partitions)) Shapes[shape] = partitions;
        if (Shapes.Count < ShapesMax) Shapes.TryAdd(shape, []);
        Shapes.GetValueOrDefault(shape)?.Add(partition);
    }

    public void AddWideSchema(int id) => Shapes[Wide | (uint)id] = [0];

    /// <returns>0 unless the key is a JSON object.</returns>
    private static uint NamesHash(byte[] key)
    {
        if (key is not [(byte)'{', ..]) return 0;
        var reader = new Utf8JsonReader(key);
        var hash = 2166136261;
        try
        {
            for (reader.Read(); reader.Read() && reader.TokenType == JsonTokenType.PropertyName; reader.Skip())
            {
                foreach (var letter in reader.ValueSpan) hash = unchecked((hash ^ letter) * 16777619);
            }

            return hash;
        }
        catch (JsonException)
        {
            return 0;
        }
    }

    private int FormatOf(bool isWide)
    {
        foreach (var shape in Shapes.Keys)
        {
            if (shape >= Wide == isWide) return unchecked((int)shape);
        }

        return 0;
    }

    private void Truncate(int partition)
    {
        Truncated.Add(partition);
        Incomplete.Remove(partition);
        Outdated.RemoveWhere(key => key.Partition == partition);
        foreach (var (shape, partitions) in Shapes)
        {
            if (partitions.Remove(partition) && partitions.Count == 0) Shapes.Remove(shape);
        }

        _lastShape = null;
    }
}
