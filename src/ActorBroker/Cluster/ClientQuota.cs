using System.Net;
using System.Text.Json.Serialization;

namespace ActorBroker.Cluster;

/// <summary>The entity that a quota applies to (KIP-546).</summary>
/// <param name="Type"><see cref="User"/>, <see cref="ClientId"/> or <see cref="Ip"/>.</param>
/// <param name="Name">The user name, client id or IP address; null for the default entity of the type.</param>
internal sealed record QuotaEntity(
    [property: JsonPropertyName("Type")] string Type,
    [property: JsonPropertyName("Name")] string? Name)
{
    public const string User = "user";
    public const string ClientId = "client-id";
    public const string Ip = "ip";

    /// <summary>The type for one client id of one user, where <see cref="Name"/> is the user. The Kafka protocol has no such type: it lists
    /// the user and the client id as two components.</summary>
    internal const string UserAndClientId = "user-client-id";

    private const int NameLengthMax = 1000;

    /// <summary>The client id of a <see cref="UserAndClientId"/>; null: the default.</summary>
    [JsonPropertyName("ClientName")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? ClientName { get; init; }

    internal static QuotaEntity Pair(string? user, string? clientId) => new(UserAndClientId, user) { ClientName = clientId };

    /// <summary>The components as the protocol lists them.</summary>
    internal QuotaEntity[] Parts() => Type == UserAndClientId ? [new(User, Name), new(ClientId, ClientName)] : [this];

    /// <summary>The validation error; null if valid.</summary>
    public string? FindProblem() => Type switch
    {
        UserAndClientId => Parts().Select(part => part.FindProblem()).FirstOrDefault(problem => problem is not null),
        not (User or ClientId or Ip) => $"'{Type}' has no quotas; {User}, {ClientId} and {Ip} have",
        _ when Name?.Length > NameLengthMax => $"a name of {Name.Length} characters; the limit is {NameLengthMax}",
        Ip when Name is not null && !IPAddress.TryParse(Name, out _) =>
            $"'{Name}' is not an address: write it in numbers, as 10.0.0.7 or fd00::7",
        _ => null,
    };

    /// <summary>Returns the entity with its IP address in canonical form.</summary>
    public QuotaEntity Normalized() => Type == Ip && IPAddress.TryParse(Name, out var address)
        ? this with { Name = (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString() }
        : this;

    public override string ToString() => string.Join(", ", Parts().Select(part => $"{part.Type} {part.Name ?? "(default)"}"));
}

/// <summary>The quota keys. Each limit is above 0 and is enforced per node.</summary>
internal static class QuotaKey
{
    /// <summary>Request bytes per second.</summary>
    public const string ProducerByteRate = "producer_byte_rate";

    /// <summary>Fetched record bytes per second.</summary>
    public const string ConsumerByteRate = "consumer_byte_rate";

    /// <summary>Processing time for a client's requests: 100 is one full core.</summary>
    public const string RequestPercentage = "request_percentage";

    /// <summary>New connections per second from one IP address.</summary>
    public const string ConnectionCreationRate = "connection_creation_rate";

    /// <summary>Partitions created or deleted a second (KIP-599).</summary>
    internal const string ControllerMutationRate = "controller_mutation_rate";

    private static readonly string[] OfClients = [ProducerByteRate, ConsumerByteRate, RequestPercentage, ControllerMutationRate];
    private static readonly string[] OfAddresses = [ProducerByteRate, ConsumerByteRate, RequestPercentage, ConnectionCreationRate];

    /// <summary>Why the limit is invalid for the entity; null if it is valid.</summary>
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
