using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Lineage;

/// <param name="User">Null, like <paramref name="ClientId"/>, for clients that are too many, or that the caller may not see.</param>
internal readonly record struct ClientName(ClientPath Path, string? User, string? ClientId);

/// <summary>Decides under which names the clients of one topic appear.</summary>
internal static class ClientNames
{
    /// <summary>This many client IDs that differ only in generated parts are shown as one.</summary>
    private const int VariantsMin = 4;

    public static List<IGrouping<ClientName, ClientData>> Of(IEnumerable<ClientData> entries) =>
    [
        .. from entry in entries
           group entry by NameOf(entry) with { ClientId = entry.ClientId is null ? null : ClientIdPattern.Of(entry.ClientId) } into alike
           let variants = alike.Select(each => each.ClientId).ToHashSet()
           from entry in alike
           group entry by variants.Count >= VariantsMin || variants.Contains(alike.Key.ClientId) ? alike.Key : NameOf(entry),
    ];

    public static bool NamesSchema(SchemaData schema) => schema.SchemaId > 0 || schema.SchemaGuid != Guid.Empty;

    private static ClientName NameOf(ClientData entry) =>
        new(entry.Path == (sbyte)ClientPath.Node ? ClientPath.Kafka : (ClientPath)entry.Path, entry.User, entry.ClientId);
}

/// <summary>The clients of a group or a consumer. A node may have reported any of them by its pattern.</summary>
internal sealed class ClientSet
{
    private readonly HashSet<(string? User, string ClientId)> _exact = [];
    private readonly HashSet<(string? User, string Pattern)> _patterns = [];

    /// <param name="seen">What the nodes have reported.</param>
    /// <param name="described">A group's description has client IDs, but no users. They match any user, unless a node has reported
    /// one.</param>
    public ClientSet(IEnumerable<ClientData> seen, IEnumerable<string> described)
    {
        foreach (var entry in seen.Where(entry => entry.ClientId is not null))
        {
            _exact.Add((entry.User, entry.ClientId!));
            if (entry.Path == (sbyte)ClientPath.Transaction) Transactional.Add((entry.User, entry.ClientId!));
        }

        _exact.UnionWith([.. described.Except(ClientIds).Select(clientId => ((string?)null, clientId))]);
        _patterns.UnionWith(_exact.Select(each => (each.User, ClientIdPattern.Of(each.ClientId))));
    }

    public IReadOnlyCollection<(string? User, string ClientId)> All => _exact;

    /// <summary>The producers that commit the group's offsets in their transactions.</summary>
    public HashSet<(string? User, string ClientId)> Transactional { get; } = [];

    public IEnumerable<string> ClientIds => _exact.Select(each => each.ClientId).Distinct();

    public bool Contains(ClientData entry)
    {
        if (entry is not { ClientId: { } id, Path: (sbyte)ClientPath.Kafka }) return false;
        var pattern = ClientIdPattern.Of(id);
        return Has(_exact, id) || Has(_exact, pattern) || (id == pattern && Has(_patterns, pattern));

        bool Has(HashSet<(string?, string)> clients, string clientId) =>
            clients.Contains((entry.User, clientId)) || clients.Contains((null, clientId));
    }
}
