namespace ActorBroker;

/// <summary>The settings and headers of topics with a key index, and the partitioners whose keys can be found.</summary>
internal static class KeyNames
{
    public const string Index = "key.index", Partitioner = "key.partitioner", Interrupted = "key.index.interrupted";

    /// <summary>The setting in which the controller keeps whether each key is in its partition; empty if all are.</summary>
    public const string Status = "key.index.status";

    /// <summary>A status continues with the ID of the check, or with a record in the wrong partition.</summary>
    public const string CheckingPrefix = "checking: ", MisplacedPrefix = "misplaced: ";

    public const string ExpectedVersion = "expected-version", Version = "key-version";

    /// <summary>The default partitioners of the Java client and of librdkafka.</summary>
    public const string Murmur2Partitioner = "murmur2", Crc32Partitioner = "crc32";

    /// <summary>No partitioner is fixed, because both would put every record so far where it is.</summary>
    public const string AutoPartitioner = "auto";

    /// <summary>The limit of keys in one request, which bounds its response.</summary>
    public const int LookupsMax = 64;

    /// <summary>The limit of keys that one request erases, and of those in one call of a client.</summary>
    public const int ErasedPerRequestMax = 1000, ErasedPerCallMax = 100_000;

    /// <summary>As the timestamp of a ListOffsets request: asks where a partition's last erasure ends. Kafka counts its own special values
    /// down from -1.</summary>
    public const long ErasuresEndTimestamp = -1001;

    /// <summary>The erased version of a key in a topic without an index.</summary>
    public const long UnknownVersion = -1;

    /// <summary>The key of a database source's truncate event. It names no row, and is written to every partition.</summary>
    public static ReadOnlySpan<byte> TruncateKey => "{}"u8;

    public static bool IsSetting(string name) => name is Index or Partitioner or Interrupted or Status;
}
