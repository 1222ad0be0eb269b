using ActorBroker.Client;
using ActorBroker.Client.Links;

namespace ActorBroker.Cli.Erasure;

/// <summary>A topic in which <c>erase</c> searches.</summary>
/// <param name="Settings">Null if the user may not read them.</param>
/// <param name="IsNamed">False if only a pattern selects it.</param>
internal sealed record ErasureTarget(TopicDescription Topic, IReadOnlyDictionary<string, string?>? Settings, bool IsNamed)
{
    public string Name => Topic.Name;

    public bool IsDeleted => TrashNames.IsHiddenName(Name);

    public bool MayBeIndexed => Settings is null || IsOn(KeyNames.Index);

    public bool MayHaveTable => Settings is null || IsOn(TableNames.Enable) || ValueOf(TableNames.Offsets).Length > 0;

    public bool IsCompacted => ValueOf("cleanup.policy").Contains("compact", StringComparison.Ordinal);

    private Guid? OriginId => LinkPromotion.Of(Topic.Id, ValueOf(LinkNames.Promotion))?.SourceId;

    /// <summary>The topics of a list of names and patterns, and those from which any of them was restored. A pattern selects deleted
    /// topics too.</summary>
    /// <exception cref="CliException">A name or pattern selects nothing.</exception>
    public static async Task<List<ErasureTarget>> SelectAsync(BrokerAdmin admin, string[] patterns, CancellationToken ct)
    {
        var (all, targets) = (await admin.ListTopicsWithHiddenAsync(ct), new List<ErasureTarget>());
        foreach (var pattern in patterns.OrderBy(IsPattern))
        {
            var isNamed = !IsPattern(pattern);
            var selected = all.Where(topic => isNamed ? topic.Name == pattern : Matches(pattern, topic))
                .OrderBy(topic => topic.Name, StringComparer.Ordinal).ToList();
            if (selected is [] && isNamed && await admin.FindTopicAsync(pattern, ct) is { } named) selected.Add(named);
            if (selected is [])
            {
                throw new CliException($"{(isNamed ? $"topic '{pattern}' does not exist" : $"no topic matches '{pattern}'")}, so nothing "
                    + "is erased: see `actorbroker topics list` and `trash list`");
            }

            foreach (var topic in selected) await AddAsync(topic, isNamed);
        }

        return targets;

        async Task AddAsync(TopicDescription topic, bool isNamed)
        {
            if (targets.Exists(each => each.Name == topic.Name)) return;
            var target = new ErasureTarget(topic, await SettingsOfAsync(admin, topic.Name, ct), isNamed);
            targets.Add(target);
            if (all.FirstOrDefault(each => each.Id == target.OriginId) is { } origin) await AddAsync(origin, isNamed);
        }
    }

    public static bool IsPattern(string text) => text.AsSpan().ContainsAny('*', '?');

    /// <summary>The cluster's own topics have to be named.</summary>
    private static bool Matches(string pattern, TopicDescription topic) =>
        !topic.IsInternal && !InternalNames.HasPrefix(topic.Name) && LinkOptions.Matches([pattern], TrashNames.OwnNameOf(topic.Name));

    private static async Task<Dictionary<string, string?>?> SettingsOfAsync(BrokerAdmin admin, string topic, CancellationToken ct)
    {
        try
        {
            return (await admin.DescribeConfigsAsync(topic, ct: ct)).ToDictionary(each => each.Name, string? (each) => each.Value);
        }
        catch (BrokerException denied) when (denied.Error == SessionError.NotAllowed)
        {
            return null;
        }
    }

    private string ValueOf(string setting) => Settings?.GetValueOrDefault(setting) ?? "";

    private bool IsOn(string setting) => bool.TryParse(ValueOf(setting), out var isOn) && isOn;
}
