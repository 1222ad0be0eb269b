using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Messages;

/// <summary>Something that has happened in a cluster: what, to whom, because of what, in which epoch. A record of <see cref="Topic"/>, as JSON.</summary>
/// <remarks>Names of groups, members and clients are what clients have said: text, never markup.</remarks>
/// <param name="Kind">One of <see cref="EventKinds"/>.</param>
/// <param name="What">For people. <see cref="PartitionsMark"/> in it stands for <see cref="Partitions"/>.</param>
/// <param name="Cause">For people.</param>
public sealed record CausalEvent(string Kind, string What, string Cause)
{
    /// <summary>Has one partition. It is made with the first event, and is not in lists of topics that leave the broker's own ones out.</summary>
    public const string Topic = "__cluster_events";

    /// <summary>See <see cref="What"/>.</summary>
    public const string PartitionsMark = "{partitions}";

    private const int PartitionsNamed = 5;

    /// <summary>By the clock of <see cref="Reporter"/>.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>The node that has taken it down.</summary>
    public int Reporter { get; init; }

    /// <summary>Counts the events of <see cref="Reporter"/> since its start. With it and <see cref="Time"/>, it tells an event that was written twice from another one.</summary>
    public long Sequence { get; init; }

    /// <summary>Of the group (its generation), of the partitions' leader, or of the producer; null: there is none.</summary>
    public int? Epoch { get; init; }

    public string? Group { get; init; }

    /// <summary>The id of a member of <see cref="Group"/>.</summary>
    public string? Member { get; init; }

    /// <summary>What a client calls itself.</summary>
    public string? Client { get; init; }

    /// <summary>Who the client has logged in as.</summary>
    public string? User { get; init; }

    /// <summary>The client's, without a port.</summary>
    public string? Address { get; init; }

    public string? TransactionalId { get; init; }

    /// <summary>That it is about.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; init => field = value ?? []; } = [];

    /// <summary>That it is about, such as the old leader and the new one.</summary>
    public IReadOnlyList<int> Nodes { get; init => field = value ?? []; } = [];

    /// <summary>All of it but the time, in one line: <c>billing lost orders-3: member alice-2 was silent for 45 s; its last heartbeat came from 10.0.0.7</c>.</summary>
    public string Sentence => $"{What.Replace(PartitionsMark, PartitionNames, StringComparison.Ordinal)}: {Cause}";

    private string PartitionNames =>
        string.Join(", ", Partitions.Take(PartitionsNamed)) + (Partitions.Count > PartitionsNamed ? $" and {Partitions.Count - PartitionsNamed} more" : "");

    /// <returns>Null: the bytes are no event.</returns>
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
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, RespectRequiredConstructorParameters = true,
    RespectNullableAnnotations = true)]
[JsonSerializable(typeof(CausalEvent))]
internal sealed partial class EventJson : JsonSerializerContext;
