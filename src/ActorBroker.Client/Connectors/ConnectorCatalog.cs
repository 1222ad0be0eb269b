using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client.Wire;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Client.Connectors;

/// <summary>
/// The connectors of one worker group. Their state is in compacted topics, the only channel between operators and workers.
/// </summary>
/// <remarks>Thread-safe. Methods fail with <see cref="BrokerException"/>. For concurrent changes, the last write wins.</remarks>
public sealed class ConnectorCatalog
{
    /// <summary>The worker group that broker nodes join.</summary>
    public const string DefaultGroup = "main";

    /// <summary>The client ID with which workers count the records of a lag, so that the lineage map can leave those reads out.</summary>
    internal const string LagClientId = "connect-lag";

    /// <summary>The partition count of the descriptions topic. Workers divide its partitions among themselves, so at most this many workers
    /// have work.</summary>
    private const int WorkersMax = 12;
    private const int NameLengthMax = 40;
    private readonly BrokerClient _client;

    /// <exception cref="ArgumentException">The group name is invalid.</exception>
    public ConnectorCatalog(BrokerClient client, string group = DefaultGroup)
    {
        _client = client;
        GroupId = InternalNames.ConnectPrefix + Checked(group);
        Descriptions = new CompactedTopic(client, DescriptionsOf(group), WorkersMax);
        Statuses = new CompactedTopic(client, StatusesOf(group));
    }

    /// <summary>The workers' consumer group; the names of their topics and transactional ids begin with it.</summary>
    public string GroupId { get; }

    public CompactedTopic Descriptions { get; }

    public CompactedTopic Statuses { get; }

    /// <summary>The topic of a group's connector descriptions, created with its first connector.</summary>
    public static string DescriptionsOf(string group) => InternalNames.ConnectorDescriptionsOf(group);

    internal static string StatusesOf(string group) => $"{InternalNames.ConnectPrefix}{group}.status";

    /// <summary>A connector's offsets topic. Each connector has its own topic, so one connector's open transaction cannot block
    /// another.</summary>
    public CompactedTopic PositionsOf(ConnectorDescription connector) =>
        new(_client, $"{GroupId}.positions.{connector.Name}.{connector.Lineage}");

    /// <summary>Lists connectors by name, skipping records that are not valid descriptions.</summary>
    /// <param name="isWanted">Chooses partitions of <see cref="Descriptions"/>; null: all.</param>
    public async Task<IReadOnlyDictionary<string, ConnectorDescription>> ListAsync(
        Func<int, bool>? isWanted = null, CancellationToken ct = default) =>
        (await ListWithPartitionsAsync(ct).ConfigureAwait(false)).Where(each => isWanted?.Invoke(each.Partition) != false)
        .ToDictionary(each => each.Connector.Name, each => each.Connector);

    /// <summary>Lists connectors with their partition of <see cref="Descriptions"/>, which decides where their tasks run.</summary>
    public async Task<IReadOnlyList<(ConnectorDescription Connector, int Partition)>> ListWithPartitionsAsync(CancellationToken ct) =>
    [
        .. from record in (await Descriptions.ReadAsync(waitsForTransactions: false, ct).ConfigureAwait(false)).Values
           let connector = IsName(record.Key ?? "") ? Parse<ConnectorDescription>(record.Value) : null
           where connector is not null && connector.Name == record.Key
           select (connector, record.Partition),
    ];

    /// <summary>Reads the latest status of each connector, by name. The statuses of a connector's tasks are combined.</summary>
    public async Task<IReadOnlyDictionary<string, ConnectorStatus?>> ReadStatusesAsync(CancellationToken ct = default) =>
        TaskStatuses.Combine(await ReadTaskStatusesAsync(waitsForTransactions: false, ct).ConfigureAwait(false));

    /// <inheritdoc cref="CompactedTopic.ReadAsync"/>
    internal async Task<Dictionary<string, ConnectorStatus?>> ReadTaskStatusesAsync(bool waitsForTransactions, CancellationToken ct) =>
        (await Statuses.ReadAsync(waitsForTransactions, ct).ConfigureAwait(false))
            .ToDictionary(each => each.Key, each => Parse<ConnectorStatus>(each.Value.Value));

    /// <inheritdoc cref="CompactedTopic.ReadAsync"/>
    public async Task<ImmutableDictionary<string, string>> ReadPositionsAsync(
        ConnectorDescription connector, bool waitsForTransactions = false, CancellationToken ct = default) =>
        (await PositionsOf(connector).ReadAsync(waitsForTransactions, ct).ConfigureAwait(false))
            .ToImmutableDictionary(each => each.Key, each => each.Value.Value);

    /// <inheritdoc cref="CompactedTopic.ReadAsync"/>
    internal async Task<StoredState> ReadStateAsync(
        ConnectorDescription connector, bool waitsForTransactions = false, CancellationToken ct = default) =>
        new(await ReadPositionsAsync(connector, waitsForTransactions, ct).ConfigureAwait(false));

    /// <summary>Creates or updates a connector. Its worker always restarts it.</summary>
    /// <returns>The stored description.</returns>
    /// <exception cref="ArgumentException">The connector name is invalid, or a new or changed setting has a secret instead of a reference
    /// such as <c>{env:CONNECT_PASSWORD}</c>.</exception>
    public async Task<ConnectorDescription> PutAsync(ConnectorDescription connector, CancellationToken ct = default)
    {
        if (connector.Settings.Any(LiteralSecrets.IsIn))
        {
            var stored = (await ListAsync(ct: ct).ConfigureAwait(false)).GetValueOrDefault(connector.Name);
            if (LiteralSecrets.ProblemWith(connector, stored) is { } problem) throw new ArgumentException(problem);
        }

        return await PutBackAsync(connector, ct).ConfigureAwait(false);
    }

    /// <summary>Stores settings that were stored before, also if they have a secret from an earlier release.</summary>
    internal async Task<ConnectorDescription> PutBackAsync(ConnectorDescription connector, CancellationToken ct)
    {
        var revision = ClientSetup.Of(_client.System).NewId().ToString("N")[..8];

        connector = connector with { Revision = revision, Lineage = connector.Lineage.Length > 0 ? connector.Lineage : revision };
        await Descriptions.WriteAsync(
            Checked(connector.Name), JsonSerializer.Serialize(connector, ConnectorJson.Default.ConnectorDescription), ct).ConfigureAwait(
                false);
        return connector;
    }

    /// <summary>
    /// Deletes a connector's description, status and offsets. Resources that it created at its source remain: see
    /// <see cref="ConnectorGoal.Delete"/>.
    /// </summary>
    public async Task ForgetAsync(ConnectorDescription connector, CancellationToken ct = default)
    {
        await PositionsOf(connector).DeleteAsync(ct).ConfigureAwait(false);
        var reported = (await Statuses.ReadAsync(waitsForTransactions: false, ct).ConfigureAwait(false)).Keys;
        foreach (var key in reported.Where(key => key.StartsWith($"{connector.Name}.", StringComparison.Ordinal)).Append(connector.Name))
        {
            await Statuses.WriteAsync(key, null, ct).ConfigureAwait(false);
        }

        await Descriptions.WriteAsync(connector.Name, null, ct).ConfigureAwait(false);
    }

    /// <summary>The record with which a worker reports a status.</summary>
    public ProducerRecord<string, string> RecordOf(string name, ConnectorStatus status) =>
        new(Statuses.Name, name, JsonSerializer.Serialize(status, ConnectorJson.Default.ConnectorStatus));

    /// <returns>Null if it is a valid connector or group name.</returns>
    internal static string? ProblemWith(string name) =>
        IsName(name) ? null : $"'{name}' cannot be a name: use 1 to {NameLengthMax} lowercase letters, digits and hyphens";

    private static bool IsName(string name) =>
        name.Length is > 0 and <= NameLengthMax && name.All(character => character is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-');

    /// <summary>Validates a connector or group name.</summary>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static string Checked(string name) => ProblemWith(name) is { } problem ? throw new ArgumentException(problem) : name;

    private static T? Parse<T>(string json)
        where T : class
    {
        try
        {
            return (T?)JsonSerializer.Deserialize(json, typeof(T), ConnectorJson.Default);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, UseStringEnumConverter = true, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ConnectorDescription))]
[JsonSerializable(typeof(ConnectorStatus))]
internal sealed partial class ConnectorJson : JsonSerializerContext;
