using ActorBroker.Client.Connectors;
using ActorBroker.Messages.Delivery;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Lineage;

/// <summary>Draws the lineage map from the facts. Groups, topologies and connectors take the traffic that is theirs, and the remaining
/// clients appear by user and client ID.</summary>
internal sealed class LineageBuilder
{
    private const int ClientsShown = 10;

    /// <summary>The client ID of a connector worker outside the nodes.</summary>
    private const string WorkerClientId = "connect";

    /// <summary>The client ID of the command-line tool. Outside a group, its reads are one-off, and no schema change breaks them.</summary>
    private const string ToolClientId = "actorbroker";

    private readonly LineageFacts _facts;
    private readonly MapDraft _map;
    private readonly ILookup<(string Topic, ClientRole Role), ClientData> _entries;
    private readonly HashSet<ClientData> _taken = [];
    private readonly ApplicationLinks _applications = new();

    private LineageBuilder(LineageFacts facts, string? selected)
    {
        var schemas = new SchemaVersions(facts.Versions);
        (_facts, _map) = (facts, new MapDraft(schemas));
        _entries = facts.Reports.Values.SelectMany(report => report.Entries)
            .Where(entry => entry is not { ClientId: ConnectorCatalog.LagClientId, Role: (sbyte)ClientRole.Consumer })
            .ToLookup(entry => (entry.Topic, (ClientRole)entry.Role));
        foreach (var topic in facts.Topics.Where(topic => topic == selected || !IsInternal(topic)))
        {
            // The nodes' own clients write what arrives over HTTP, so it is counted twice.
            var rate = Of(topic, ClientRole.Producer).Where(each => each.Path != (sbyte)ClientPath.Http).Sum(each => each.RecordsPerSecond);
            _map.Add(new(LineageMap.IdOfTopic(topic), VertexKind.Topic, topic)
            {
                Rate = facts.Reports.Count == 0 ? null : Math.Round(rate, 2),
                Schemas = schemas.OfTopic(topic),
            });
        }
    }

    /// <param name="topic">Selects what is upstream and downstream of it; null for the whole map.</param>
    /// <returns>Null if there is no such topic.</returns>
    public static LineageMap? Build(LineageFacts facts, string? topic = null)
    {
        var map = new LineageBuilder(facts, topic).Draw();
        if (topic is null) return map;
        var warning = "The nodes do not track the clients of internal topics.";
        return (InternalNames.HasPrefix(topic) ? map with { Warnings = [.. map.Warnings, warning] } : map).Around(topic);
    }

    private static string IdOf(string kind, params string[] names) => $"{kind}:{string.Join('/', names.Select(Uri.EscapeDataString))}";

    private static bool IsWorker(ClientData entry) => entry.Path == (sbyte)ClientPath.Node || entry.ClientId == WorkerClientId;

    private bool IsInternal(string topic) => InternalNames.HasPrefix(topic) || TopologyReader.IsInternal(topic, _facts.Topics.Contains)
        || topic.EndsWith("dead-letters" + InternalNames.ReplayedSuffix, StringComparison.Ordinal);

    private IEnumerable<ClientData> Of(string topic, ClientRole role) => _entries[(topic, role)];

    private List<ClientData> Take(string topic, ClientRole role, Func<ClientData, bool> isOwn)
    {
        List<ClientData> own = [.. Of(topic, role).Where(isOwn)];
        _taken.UnionWith(own);
        return own;
    }

    private LineageMap Draw()
    {
        var sinks = _facts.Connectors.SelectMany(each => each.Reads).CountBy(topic => topic).ToDictionary();
        var written = _entries.Where(same => same.Key.Role == ClientRole.Producer).SelectMany(same => same)
            .ToLookup(entry => entry.Owner?.Split('.') is [_, var workers, var name, ..] ? (workers, name) : default);
        foreach (var connector in _facts.Connectors) AddConnector(connector, written[(connector.Workers, connector.Name)], sinks);
        foreach (var group in _facts.Groups) AddGroup(group);
        foreach (var same in _entries.Where(same => same.Key.Role is ClientRole.Producer or ClientRole.Consumer))
        {
            if (_map.HasTopic(same.Key.Topic)) AddClients(same.Key.Topic, same.Key.Role, [.. same.Except(_taken)]);
        }

        _applications.AddTo(_map);
        var reports = _facts.Reports.Values;
        var limits = reports.Any(report => !report.HasAllNames)
            ? " Other users' clients appear as \"other clients\", because their names need Describe on the cluster."
            : "";
        return new(_map.Vertices, _map.Edges)
        {
            Warnings = reports.Any(report => report.IsRestricted)
                ? [.. _facts.Warnings, $"The map has only what your ACLs allow you to see.{limits}"]
                : _facts.Warnings,
            ObservedSeconds = reports.Min(report => (long?)report.ObservedMs) / 1000,
        };
    }

    /// <param name="sinks">The number of connectors that read each topic. They share a client, so only a sole one has a rate.</param>
    private void AddConnector(ConnectorFacts connector, IEnumerable<ClientData> written, Dictionary<string, int> sinks)
    {
        if (connector.Kind == TableNames.Kind && !_map.HasTopic(connector.Reads[0])) return;
        var (kind, name) = connector.Kind switch
        {
            TableNames.Kind => (VertexKind.Table, connector.Reads[0]),
            ConnectorFacts.LinkKind => (VertexKind.Link, connector.Name),
            _ => (VertexKind.Connector, connector.Name),
        };
        var id = _map.Add(new(IdOf("connector", connector.Workers, connector.Name), kind, name)
        {
            Type = kind == VertexKind.Connector ? connector.Kind : null,
            State = connector.State,
            Error = connector.Error,
            Alarm = connector.Alarm,
        });
        if (connector.Writes is { } named && _map.HasTopic(named)) _map.Write(id, named);
        foreach (var entry in written.Where(entry => _map.HasTopic(entry.Topic) && _taken.Add(entry)))
        {
            _map.Write(id, entry.Topic).Counted.Add(entry);
        }

        foreach (var (topic, lag) in connector.Copies.Where(copy => _map.HasTopic(copy.Key)))
        {
            var edge = _map.Write(id, topic);
            edge.Lag = lag;
            edge.Counted.AddRange(Take(topic, ClientRole.Producer, entry => entry.Path == (sbyte)ClientPath.Copy));
        }

        foreach (var topic in connector.Reads.Where(_map.HasTopic))
        {
            var (edge, reads) = (_map.Read(topic, id), Take(topic, ClientRole.Consumer, IsWorker));
            edge.Lag = connector.Reads.Count == 1 || connector.Lag == 0 ? connector.Lag : null;

            // A failing sink fetches the same records again and again, and delivers none.
            var delivers = connector.State == nameof(ConnectorState.Running);
            (delivers ? edge.Counted : edge.Checked).AddRange(sinks[topic] == 1 ? reads : []);
        }
    }

    private void AddGroup(GroupFacts group)
    {
        var topics = group.Lags.Keys.Union(group.Topology?.Reads.Keys ?? []).Where(_map.HasTopic).ToList();
        if (topics.Count == 0) return;
        var committers = topics.SelectMany(topic => Of(topic, ClientRole.Member)).Where(entry => entry.Owner == group.Id).ToList();
        var described = group.Members.Select(member => member.ClientId).ToList();
        var candidates = new ClientSet(committers, described);
        var reads = topics.ToDictionary(topic => topic, topic => Take(topic, ClientRole.Consumer, candidates.Contains));

        // A client that commits without reading is a tool that resets or copies offsets.
        var members = new ClientSet(
            committers.Where(entry => entry.Path == (sbyte)ClientPath.Transaction).Concat(reads.Values.SelectMany(each => each)),
            described);
        var kind = group.IsShare ? VertexKind.ShareGroup
            : TopologyReader.IsTopology(group.Id, _facts.Topics.Contains) ? VertexKind.Topology
            : VertexKind.Group;
        var id = _map.Add(new(IdOf("group", group.Id), kind, group.Id)
        {
            State = group.State,
            Clients = members.ClientIds.Order(StringComparer.Ordinal).Take(ClientsShown).ToList() is [_, ..] clients ? clients : null,
        });
        foreach (var topic in topics)
        {
            var edge = _map.Read(topic, id);
            edge.Lag = group.Lags.GetValueOrDefault(topic);
            edge.Unread = group.Unread.GetValueOrDefault(topic);
            edge.ReportedRate = group.Topology?.Reads.TryGetValue(topic, out var rate) == true ? rate : null;
            edge.Counted.AddRange(Of(topic, ClientRole.Group).Where(entry => entry.Owner == group.Id));
            edge.Checked.AddRange(reads[topic]);
        }

        foreach (var (topic, rate) in group.Topology?.Writes.Where(write => _map.HasTopic(write.Key)) ?? [])
        {
            var edge = _map.Write(id, topic);
            edge.ReportedRate = rate;

            // Topologies in one process share a client ID.
            var isShared = _facts.Groups.Count(each => each.Topology?.Writes.ContainsKey(topic) == true) > 1;
            (isShared ? edge.Checked : edge.Counted).AddRange(Take(topic, ClientRole.Producer, members.Contains));
        }

        AddFailures(id, members, RetryTopics.RetryOf(group.Id), "retries");
        AddFailures(id, members, group.DeadLetterTopic ?? RetryTopics.DeadLettersOf(group.Id), "dead letters");
        if (group.Topology is null) _applications.AddReader(id, members);
    }

    private void AddFailures(string group, ClientSet members, string topic, string reason)
    {
        if (!_map.HasTopic(topic)) return;
        var edge = _map.Write(group, topic);
        edge.Reason = reason;
        edge.Counted.AddRange(Take(topic, ClientRole.Producer, members.Contains));
    }

    private void AddClients(string topic, ClientRole role, List<ClientData> entries)
    {
        entries.RemoveAll(entry => role == ClientRole.Consumer && entry is { ClientId: ToolClientId, Path: (sbyte)ClientPath.Kafka });
        var ofNodes = entries.FindAll(entry => entry.Path == (sbyte)ClientPath.Node);
        var named = ClientNames.Of(entries.Except(ofNodes));
        if (role == ClientRole.Consumer)
        {
            // A node reads for the console, and for connectors. The caller may be unable to see those, but should know of a reader.
            var unseen = _facts.Reports.Values.Any(report => report.IsRestricted) ? ofNodes : [];
            foreach (var client in named.Concat(ClientNames.Of(unseen)))
            {
                var id = _map.Add(VertexOf(VertexKind.Consumer, topic, client.Key));
                _map.Read(topic, id).Counted.AddRange(client);
                _applications.AddReader(id, new ClientSet(client, []));
            }

            return;
        }

        foreach (var client in named)
        {
            var id = _map.Add(VertexOf(VertexKind.Producer, topic, client.Key));
            _map.Write(id, topic).Counted.AddRange(client);
            _applications.AddProducer(id, client);
        }

        AddNodeWrites(topic, ofNodes, [.. named.Select(client => client.Key).Where(name => name.Path == ClientPath.Http)]);
    }

    /// <summary>A node writes the records of all HTTP clients with its own client, so that is where their schemas and violations are
    /// seen.</summary>
    private void AddNodeWrites(string topic, List<ClientData> ofNodes, ClientName[] httpClients)
    {
        var forHttp = httpClients.Length == 0 ? [] : ofNodes.FindAll(entry => entry.Owner is null);
        if (httpClients.Length == 1 || forHttp.Exists(entry => entry.Violations > 0 || entry.Schemas.Exists(ClientNames.NamesSchema)))
        {
            var name = httpClients.Length == 1 ? httpClients[0] : new ClientName(ClientPath.Http, null, "all HTTP clients");
            _map.Write(_map.Add(VertexOf(VertexKind.Producer, topic, name)), topic).Checked.AddRange(forHttp);
        }

        foreach (var client in ClientNames.Of(ofNodes.Except(forHttp)))
        {
            _map.Write(_map.Add(VertexOf(VertexKind.Producer, topic, client.Key)), topic).Counted.AddRange(client);
        }
    }

    /// <summary>Clients without a name get a vertex for each topic, because nothing says that they are the same.</summary>
    private static LineageVertex VertexOf(VertexKind kind, string topic, ClientName client)
    {
        var type = client.Path switch
        {
            ClientPath.Http => "http",
            ClientPath.Gateway => "gateway",
            ClientPath.Copy => "copy",
            _ => "kafka",
        };
        var (role, name) = (kind == VertexKind.Producer ? "producer" : "consumer", client.ClientId ?? "other clients");
        var id = client.User is null ? IdOf(role, type, "", name, topic) : IdOf(role, type, client.User, name);
        return new(id, kind, name) { User = client.User, Type = type };
    }
}
