using System.Net;
using System.Text.Json.Serialization;

namespace ActorBroker.Cluster;

/// <summary>Whom a quota is for, in the protocol's words (KIP-546).</summary>
/// <param name="Type"><see cref="User"/>, <see cref="ClientId"/> or <see cref="Ip"/>.</param>
/// <param name="Name">Who has logged in, what the client calls itself, or its address; null: each that has no quota of its own.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QuotaEntity(string Type, string? Name)
{
    public const string User = "user";
    public const string ClientId = "client-id";
    public const string Ip = "ip";

    /// <summary>One client id of one user. <see cref="Name"/> is the user. Not a type of the protocol, which lists both parts.</summary>
    internal const string UserAndClientId = "user-client-id";

    private const int NameLettersMax = 1000;

    /// <summary>The client id of a <see cref="UserAndClientId"/>; null: the default.</summary>
    [JsonPropertyName("ClientName")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? ClientName { get; init; }

    internal static QuotaEntity Pair(string? user, string? clientId) => new(UserAndClientId, user) { ClientName = clientId };

    /// <summary>As the protocol lists them.</summary>
    internal QuotaEntity[] Parts() => Type == UserAndClientId ? [new(User, Name), new(ClientId, ClientName)] : [this];

    /// <summary>What is wrong with it, for people; null: nothing.</summary>
    public string? FindProblem() => Type switch
    {
        UserAndClientId => Parts().Select(part => part.FindProblem()).FirstOrDefault(problem => problem is not null),
        not (User or ClientId or Ip) => $"'{Type}' has no quotas; {User}, {ClientId} and {Ip} have",
        _ when Name?.Length > NameLettersMax => $"a name of {Name.Length} characters; the limit is {NameLettersMax}",
        Ip when Name is not null && !IPAddress.TryParse(Name, out _) => $"'{Name}' is not an address: write it in numbers, as 10.0.0.7 or fd00::7",
        _ => null,
    };

    /// <summary>The same client is always called the same.</summary>
    public QuotaEntity Normalized() => Type == Ip && IPAddress.TryParse(Name, out var address)
        ? this with { Name = (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString() }
        : this;

    public override string ToString() => string.Join(", ", Parts().Select(part => $"{part.Type} {part.Name ?? "(default)"}"));
}

/// <summary>What a quota limits. Each limit is above 0, and holds on each node by itself.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class QuotaKey
{
    /// <summary>Bytes of requests a second.</summary>
    public const string ProducerByteRate = "producer_byte_rate";

    /// <summary>Bytes of records a second.</summary>
    public const string ConsumerByteRate = "consumer_byte_rate";

    /// <summary>Time in which the node works on a client's requests: 100 is all of one core.</summary>
    public const string RequestPercentage = "request_percentage";

    /// <summary>Connections a second, of an address.</summary>
    public const string ConnectionCreationRate = "connection_creation_rate";

    /// <summary>Partitions created or deleted a second (KIP-599).</summary>
    internal const string ControllerMutationRate = "controller_mutation_rate";

    private static readonly string[] OfClients = [ProducerByteRate, ConsumerByteRate, RequestPercentage, ControllerMutationRate];
    private static readonly string[] OfAddresses = [ProducerByteRate, ConsumerByteRate, RequestPercentage, ConnectionCreationRate];

    /// <summary>Why an entity cannot have this limit; null: it can.</summary>
    /// <param name="limit">Null: it is removed, which succeeds for any key, as in Kafka.</param>
    public static string? ProblemOf(QuotaEntity entity, string key, double? limit)
    {
        ArgumentNullException.ThrowIfNull(entity);
        var known = entity.Type == QuotaEntity.Ip ? OfAddresses : OfClients;
        return limit is null ? null
            : !known.Contains(key) ? $"{key} is not a quota for {entity.Type}; {string.Join(", ", known)} are"
            : limit is not (> 0 and < double.PositiveInfinity) ? $"{key}: {limit} is not a number above 0"
            : null;
    }
}
