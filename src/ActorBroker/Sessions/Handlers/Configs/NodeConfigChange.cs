using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Messages;
using ActorBroker.Topics;
using ActorBroker.Workarounds;

namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>The requested changes to a node's dynamic configs.</summary>
/// <param name="Nodes">One node, or all nodes for the unnamed resource.</param>
/// <param name="IsDraining">Whether the node is drained, which moves all its partitions to other nodes. Null leaves the setting
/// unchanged.</param>
/// <param name="TopicDefaults">Changes to the cluster-wide topic defaults, under their topic-level names (retention.ms, not
/// log.retention.ms). Empty unless the request is for all nodes.</param>
internal readonly record struct NodeConfigChange(
    ImmutableArray<NodeId> Nodes, bool? IsDraining, ImmutableArray<RateChange> Rates, ImmutableArray<SettingChange> TopicDefaults)
{
    /// <summary>Topic defaults that are not named are reset.</summary>
    private bool ReplacesDefaults { get; init; }

    /// <summary>Reads and validates a request. Even a read-only setting may be deleted or set to its current value, because tools do
    /// both.</summary>
    /// <param name="resource">A node id; empty for the cluster-wide defaults.</param>
    /// <param name="replacesAll">True for AlterConfigs, which resets the dynamic settings that the request omits. <c>broker.drain</c> is
    /// not reset, because Kafka's tools do not know that setting.</param>
    public static (ErrorCode Error, string Message)? Read(
        PendingRequest request, string resource, SettingChange[] configs, bool replacesAll, out NodeConfigChange change)
    {
        var (node, image, isForAll) = (request.Node, request.Node.Metadata.Current, resource.Length == 0);
        change = new NodeConfigChange([], null, [], []) { ReplacesDefaults = replacesAll && isForAll };
        var one = NodeConfigs.Find(image, resource);
        if (one is null && !isForAll)
        {
            return (ErrorCode.InvalidRequest, NodeConfigs.Unknown(image, resource));
        }

        change = change with { Nodes = one is null ? [.. image.Nodes.Keys] : [one.Id] };
        NodeSetting[] described = one is null ? [] : [.. NodeConfigs.Of(node, one)];
        var reset = replacesAll && !isForAll ? NodeConfigs.RateNames.Except(configs.Select(config => config.Name)) : [];
        foreach (var config in configs.Concat(reset.Select(name => new SettingChange(name, SettingOperation.Delete, null))))
        {
            if (isForAll && NodeConfigs.DefaultOf(config.Name) is { } setting && Enum.IsDefined(config.Operation))
            {
                change = change with { TopicDefaults = change.TopicDefaults.Add(config with { Name = setting.Name }) };
                continue;
            }

            var isDynamic = config.Name == NodeConfigs.Drain || NodeConfigs.RateOf(config.Name) is not null;
            if (!Enum.IsDefined(config.Operation)
                || (isDynamic && config.Operation is not (SettingOperation.Set or SettingOperation.Delete)))
            {
                return (ErrorCode.InvalidConfig, $"{config.Name} is not a list: it can be set (operation 0) and deleted (1)");
            }

            var wrong = config.Name == NodeConfigs.Drain && !isForAll ? ReadDrain(config, ref change)
                : NodeConfigs.RateOf(config.Name) is { } rate ? ReadRate(config, rate, ref change)
                : IsDeletion(config) || IsUnchanged(config, described) ? null
                : NodeConfigs.DefaultOf(config.Name) is not null
                ? $"{config.Name} is cluster-wide: set it for the resource without a name (kafka-configs --entity-default)"
                : config.Name == NodeConfigs.Drain ? $"{config.Name} is for one node: name it"
                : $"{config.Name} cannot be changed while the node runs; {NodeConfigs.Changeable}";
            if (wrong is not null)
            {
                var isReadOnly = !isDynamic && NodeConfigs.DefaultOf(config.Name) is null;
                return (isReadOnly ? ClientWorkarounds.ReadOnlySettingError(request.ClientSoftware) : ErrorCode.InvalidConfig, wrong);
            }
        }

        // Rates and defaults are separate commands: the rates must not be applied if the controller will reject the defaults.
        var before = replacesAll ? image.TopicDefaults.Clear() : image.TopicDefaults;
        var invalid = change.Rates.IsEmpty || change.TopicDefaults.IsEmpty ? null
            : SettingChange.Apply(before, change.TopicDefaults, node.TopicDefaults, out var after) ?? node.TopicDefaults.Validate(after);
        return invalid is null ? null : (ErrorCode.InvalidConfig, invalid);
    }

    /// <summary>The controller commands that make the change.</summary>
    public IEnumerable<Func<RequestId, IControllerCommand>> Commands(bool validateOnly)
    {
        var (rates, defaults, replacesAll) = (Rates, TopicDefaults, ReplacesDefaults);
        foreach (var node in validateOnly ? [] : Nodes)
        {
            if (IsDraining is { } isDraining)
            {
                yield return id => new DrainNode(id, node, isDraining);
            }

            if (rates.Length > 0)
            {
                yield return id => new ThrottleNode(id, node, rates);
            }
        }

        if (defaults.Length > 0 || replacesAll)
        {
            yield return id => new ConfigureTopic(id, "", defaults, replacesAll, validateOnly);
        }
    }

    private static bool IsDeletion(SettingChange config) => config.Operation == SettingOperation.Delete;

    private static bool IsUnchanged(SettingChange config, NodeSetting[] described) =>
        config.Operation == SettingOperation.Set && described.Any(each => each.Name == config.Name && each.Value == config.Value);

    private static string? ReadDrain(SettingChange config, ref NodeConfigChange change)
    {
        var isDraining = false;
        if (!IsDeletion(config) && !bool.TryParse(config.Value, out isDraining))
        {
            return $"{config.Name}: '{config.Value}' is neither true nor false";
        }

        change = change with { IsDraining = isDraining };
        return null;
    }

    private static string? ReadRate(SettingChange config, ThrottledRate rate, ref NodeConfigChange change)
    {
        long bytes = 0;
        if (!IsDeletion(config)
            && !(long.TryParse(config.Value, NumberStyles.Integer, CultureInfo.InvariantCulture, out bytes) && bytes > 0))
        {
            return $"{config.Name}: '{config.Value}' is not a whole number of bytes a second above 0";
        }

        change =
            change with { Rates = change.Rates.Add(new RateChange(rate, IsDeletion(config) || bytes == long.MaxValue ? null : bytes)) };
        return null;
    }
}
