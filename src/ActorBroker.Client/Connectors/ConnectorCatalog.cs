using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client.Wire;

namespace ActorBroker.Client.Connectors;

/// <summary>The connectors of one group of workers. All about them is in compacted topics: people and workers meet nowhere else.</summary>
/// <remarks>Any thread. Methods fail with <see cref="BrokerException"/>. Of two changes at a time the later one holds.</remarks>
public sealed class ConnectorCatalog
{
    /// <summary>The group that nodes work in.</summary>
    public const string DefaultGroup = "main";

    /// <summary>Workers share out the partitions of the descriptions: so many can have work.</summary>
    private const int WorkersMax = 12;
    private const int NameLettersMax = 40;
    private readonly BrokerClient _client;

    /// <exception cref="ArgumentException">The group's name is none.</exception>
    public ConnectorCatalog(BrokerClient client, string group = DefaultGroup)
    {
        _client = client;
        GroupId = OwnNames.ConnectPrefix + Checked(group);
        Descriptions = new CompactedTopic(client, DescriptionsOf(group), WorkersMax);
        Statuses = new CompactedTopic(client, $"{GroupId}.status");
    }

    /// <summary>The workers' consumer group; the names of their topics and transactional ids begin with it.</summary>
    public string GroupId { get; }

    public CompactedTopic Descriptions { get; }

    public CompactedTopic Statuses { get; }

    /// <summary>The topic that is there once a group has had a connector.</summary>
    public static string DescriptionsOf(string group) => OwnNames.ConnectorDescriptionsOf(group);

    /// <summary>A topic for each connector: a transaction that one leaves open holds up no other.</summary>
    public CompactedTopic PositionsOf(ConnectorDescription connector) => new(_client, $"{GroupId}.positions.{connector.Name}.{connector.Lineage}");

    /// <summary>By name. Records that are no descriptions are passed over.</summary>
    /// <param name="isWanted">Chooses partitions of <see cref="Descriptions"/>; null: all.</param>
    public async Task<IReadOnlyDictionary<string, ConnectorDescription>> ListAsync(Func<int, bool>? isWanted = null, CancellationToken ct = default) =>
        (await Descriptions.ReadAsync(waitsForTransactions: false, ct).ConfigureAwait(false)).Values
        .Where(record => isWanted?.Invoke(record.Partition) != false && IsName(record.Key ?? ""))
        .Select(record => Parse<ConnectorDescription>(record.Value) is { } read && read.Name == record.Key ? read : null)
        .OfType<ConnectorDescription>().ToDictionary(connector => connector.Name);

    /// <summary>What was said last of each connector, by name.</summary>
    public async Task<IReadOnlyDictionary<string, ConnectorStatus?>> ReadStatusesAsync(CancellationToken ct = default) =>
        (await Statuses.ReadAsync(waitsForTransactions: false, ct).ConfigureAwait(false)).ToDictionary(each => each.Key, each => Parse<ConnectorStatus>(each.Value.Value));

    /// <inheritdoc cref="CompactedTopic.ReadAsync"/>
    public async Task<ImmutableDictionary<string, string>> ReadPositionsAsync(ConnectorDescription connector, bool waitsForTransactions = false, CancellationToken ct = default) =>
        (await PositionsOf(connector).ReadAsync(waitsForTransactions, ct).ConfigureAwait(false)).ToImmutableDictionary(each => each.Key, each => each.Value.Value);

    /// <summary>Creates a connector, or changes it; its worker starts it again in any case.</summary>
    /// <returns>As it is stored.</returns>
    /// <exception cref="ArgumentException">Its name is none.</exception>
    public async Task<ConnectorDescription> PutAsync(ConnectorDescription connector, CancellationToken ct = default)
    {
        var revision = ClientSetup.Of(_client.System).NewId().ToString("N")[..8];
        connector = connector with { Revision = revision, Lineage = connector.Lineage.Length > 0 ? connector.Lineage : revision };
        await Descriptions.WriteAsync(Checked(connector.Name), JsonSerializer.Serialize(connector, ConnectorJson.Default.ConnectorDescription), ct).ConfigureAwait(false);
        return connector;
    }

    /// <summary>Deletes description, status and positions. What it has set up at its source stays: see <see cref="ConnectorGoal.Delete"/>.</summary>
    public async Task ForgetAsync(ConnectorDescription connector, CancellationToken ct = default)
    {
        await PositionsOf(connector).DeleteAsync(ct).ConfigureAwait(false);
        await Statuses.WriteAsync(connector.Name, null, ct).ConfigureAwait(false);
        await Descriptions.WriteAsync(connector.Name, null, ct).ConfigureAwait(false);
    }

    /// <summary>The record by which a worker tells a status.</summary>
    public ProducerRecord<string, string> RecordOf(string name, ConnectorStatus status) =>
        new(Statuses.Name, name, JsonSerializer.Serialize(status, ConnectorJson.Default.ConnectorStatus));

    /// <returns>Null: it can name a connector, or a group.</returns>
    internal static string? ProblemWith(string name) => IsName(name) ? null : $"'{name}' cannot be a name: use 1 to {NameLettersMax} lowercase letters, digits and hyphens";

    private static bool IsName(string name) => name.Length is > 0 and <= NameLettersMax && name.All(letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-');

    /// <summary>The name of a connector, or of a group.</summary>
    /// <exception cref="ArgumentException">It is none.</exception>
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

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ConnectorDescription))]
[JsonSerializable(typeof(ConnectorStatus))]
internal sealed partial class ConnectorJson : JsonSerializerContext;
