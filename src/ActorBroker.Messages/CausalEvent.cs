using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Messages;

/// <summary>A cluster event with its subject, cause and epoch. Stored as a JSON record in <see cref="Topic"/>.</summary>
/// <remarks>Group, member and client names are supplied by clients: treat them as text, never as markup.</remarks>
/// <param name="Kind">One of <see cref="EventKinds"/>.</param>
/// <param name="What">A human-readable description. <see cref="PartitionsMark"/> in it stands for <see cref="Partitions"/>.</param>
/// <param name="Cause">The human-readable cause.</param>
public sealed record CausalEvent(string Kind, string What, string Cause)
{
    /// <summary>The single-partition events topic. It is created with the first event and listed as an internal topic.</summary>
    public const string Topic = "__cluster_events";

    /// <summary>See <see cref="What"/>.</summary>
    public const string PartitionsMark = "{partitions}";

    private const int PartitionsNamed = 5;

    /// <summary>By the clock of <see cref="Reporter"/>.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>The node that recorded the event.</summary>
    public int Reporter { get; init; }

    /// <summary>
    /// Counts the events of <see cref="Reporter"/> since it started. Together with the reporter and <see cref="Time"/>, it identifies
    /// duplicates.
    /// </summary>
    public long Sequence { get; init; }

    /// <summary>The group generation, leader epoch or producer epoch; null if none applies.</summary>
    public int? Epoch { get; init; }

    public string? Group { get; init; }

    /// <summary>The id of a member of <see cref="Group"/>.</summary>
    public string? Member { get; init; }

    /// <summary>The client id.</summary>
    public string? Client { get; init; }

    /// <summary>The authenticated user.</summary>
    public string? User { get; init; }

    /// <summary>The client's address, without a port.</summary>
    public string? Address { get; init; }

    public string? TransactionalId { get; init; }

    /// <summary>The affected partitions.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; init => field = value ?? []; } = [];

    /// <summary>The nodes involved, such as the old leader and the new one.</summary>
    public IReadOnlyList<int> Nodes { get; init => field = value ?? []; } = [];

    /// <summary>
    /// The event on one line, without its time: <c>billing lost orders-3: member alice-2 was silent for 45 s; its last heartbeat came from
    /// 10.0.0.7</c>.
    /// </summary>
    public string Sentence => $"{What.Replace(PartitionsMark, PartitionNames, StringComparison.Ordinal)}: {Cause}";

    private string PartitionNames =>
        string.Join(", ", Partitions.Take(PartitionsNamed))
            + (Partitions.Count > PartitionsNamed ? $" and {Partitions.Count - PartitionsNamed} more" : "");

    /// <returns>Null if the bytes are not a valid event.</returns>
    public static CausalEvent? FromJson(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, EventJson.Default.CausalEvent);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>One line, in UTF-8, with the sentence and without the fields that are null.</summary>
    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, EventJson.Default.CausalEvent);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectRequiredConstructorParameters = true,
    RespectNullableAnnotations = true)]
[JsonSerializable(typeof(CausalEvent))]
internal sealed partial class EventJson : JsonSerializerContext;
