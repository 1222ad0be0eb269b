namespace ActorBroker.Connect.Running;

/// <summary>What a topic's first record with a value is.</summary>
internal enum FirstRecord
{
    None,
    Change,
    Other,
}

/// <summary>Decides whether a sink appends a topic's records or updates rows, by the rule of <c>table.mode=auto</c>: change events and
/// compacted topics hold rows, and all others hold events. The decision lasts until a reset, because the target's keys follow it.</summary>
internal sealed class TopicModes(ConnectorContext context)
{
    public const string Setting = "mode", SettingOfTopic = "modes";

    /// <summary>By topic. These are notes of the sink.</summary>
    public static readonly StateFamily<TopicMode?> Stored = new(
        "mode of ", StateFormat.Optional(name => new TopicMode(name), mode => mode.Name), StateLifetime.UntilReset);

    private const string Auto = "auto", Append = "append", Upsert = "upsert";

    private readonly string _mode = context.Settings.Choice(Setting, Auto, Append, Upsert);
    private readonly Dictionary<string, string> _modes = ModesIn(context.Settings);
    private readonly IReadOnlyList<string> _key = context.Settings.List("key");
    private readonly IReadOnlyDictionary<string, string> _keys = context.Settings.Section("keys");

    /// <inheritdoc cref="Stores.IKeyedStore.TakesOpaqueValues"/>
    public bool TakesOpaqueValues { get; init; }

    public static TopicMode? In(StateView state, string topic) => state[SinkState.NoteOf(Stored[topic])];

    /// <summary>Marks the topics that release 1.5.0 has written, which stored no mode.</summary>
    public static void Migrate(StateEditor state, StateView old)
    {
        foreach (var partition in old.KeysOf(SinkState.Next)) state.TryAdd(SinkState.NoteOf(Stored[partition.Topic]), TopicMode.Unchecked);
    }

    /// <summary>The command that writes topics to new targets. The old ones stay, because they may have events that have expired.</summary>
    public static string RefillCommand(CommonSettings common, IEnumerable<string> topics, string options = "") =>
        $"`actorbroker connect offsets {common.Name} --reset{options}"
        + string.Concat(topics.Select(topic => $" --set 'routes.{topic}={common.Transforms.RoutePatternOf(topic)}_new'")) + "`";

    /// <param name="findFirst">Looks at the records that are at hand; only at those with a key if its argument is true.</param>
    /// <exception cref="ConnectorException">The settings contradict what the target has.</exception>
    public async ValueTask<TopicMode> DecideAsync(
        string topic, StateEditor sinkState, CommonSettings common, Func<bool, ValueTask<FirstRecord>> findFirst, CancellationToken ct)
    {
        var (stored, given) = (sinkState[Stored[topic]], _modes.GetValueOrDefault(topic, _mode));
        var wanted = WantedOf(topic, given);
        if (stored is null || stored == TopicMode.Unchecked)
        {
            // Records without a key have never replaced each other.
            var first = await findFirst(stored is not null && wanted is null);
            if (first == FirstRecord.None) return stored ?? wanted ?? TopicMode.Rows;
            stored = await ChooseAsync(first, isNew: stored is null);
        }

        if (stored == TopicMode.MergedEvents && wanted == TopicMode.Rows) stored = wanted;
        if (stored == TopicMode.Changes ? given == Append : wanted is not null && wanted != stored)
        {
            var setting = wanted!.Key is [] ? $"{SettingOfTopic}.{topic}={given}" : $"keys.{topic}={string.Join(',', wanted.Key)}";
            var refill = RefillCommand(common, [topic], $" --set '{setting}'");
            throw new ConnectorException($"the target of {topic} has {Describe(stored)}, and the settings {Setting} and key ask for "
                + $"{Describe(wanted)}. Undo that change, or fill a new target with {refill}");
        }

        sinkState[Stored[topic]] = stored;
        return stored;

        // A target that release 1.5.0 has written has its keys already, whatever the settings ask for.
        async ValueTask<TopicMode> ChooseAsync(FirstRecord first, bool isNew)
        {
            var appendsChanges = isNew && given == Append;
            if (first == FirstRecord.Change && !appendsChanges) return TopicMode.Changes;
            if (isNew && wanted is not null) return wanted;
            if (await HoldsRowsAsync(topic, common, ct)) return TopicMode.Rows;
            return isNew ? TopicMode.Events : TopicMode.MergedEvents;
        }
    }

    /// <summary>With <c>moved-rows=delete</c>, the user has called all keyed records rows.</summary>
    public async ValueTask<bool> HoldsRowsAsync(string topic, CommonSettings common, CancellationToken ct) =>
        common.Transforms.MovesKeyedRecords || await new KeyedTopics(context.Client.Admin).HoldsRowsAsync(topic, exists: true, ct);

    private static Dictionary<string, string> ModesIn(ConnectorSettings settings) => settings.Section(SettingOfTopic).ToDictionary(
        each => each.Key,
        each => each.Value is Auto or Append or Upsert
            ? each.Value
            : throw settings.Wrong($"{SettingOfTopic}.{each.Key}", $"is none of {Auto}, {Append}, {Upsert}"));

    private static string Describe(TopicMode mode) => mode.Key is [_, ..] key ? $"a row for each ({string.Join(", ", key)})"
        : mode.IsOfEvents ? "a row for each record"
        : "a row for each record key";

    /// <returns>Null if the settings leave the choice to the topic.</returns>
    private TopicMode? WantedOf(string topic, string mode) =>
        (_keys.GetValueOrDefault(topic)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? _key) switch
        {
            [_, ..] key => TopicMode.By(key.Distinct()),
            _ => mode == Append ? TopicMode.Events : mode == Upsert ? TopicMode.Rows : null,
        };
}
