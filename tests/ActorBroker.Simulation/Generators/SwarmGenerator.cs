using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>Each seed turns every workload, setting, fault and operator action on or off, and then draws steps from those that are on.
/// With few of them on, the same ones meet often, and none hides another.</summary>
internal sealed class SwarmGenerator
{
    private const string Restore = "age $N .";
    private const string Flushed = "broker.log.flush-policy=before-ack", Unflushed = "broker.log.flush-policy=os";

    // What happens to a volume in ordinary operation: a late mount, and a migration by two runs of rsync.
    private const string LateMount = "stop $N; unmount $N; start $N; wait 8; write *; stop $N; mount $N; start $N; check";
    private const string Migration = "wait 8; stop $N; leave-over $N partitions; start $N; check";

    /// <summary>In steps, <c>$N</c> stands for the chosen node, <c>$P</c> for a peer, and <c>$T</c> for a topic.</summary>
    private static readonly string[][] LastingFaults =
    [
        ["pause $N", "throw $N", "kill $N", "jump-clock $N", "jump-clock $N way=back"],
        ["isolate $N", "isolate $N way=in", "cut-link $N $P", "cut-link $N $P way=out", "refuse-peers $N", "fail-bucket"],
        ["fill-disk $N", "fail-disk $N", "exhaust-descriptors $N"],
        ["slow-disk $N", "slow-disk $N", "hang-disk $N", "hang-disk $N only=flushes"],
    ];

    private static readonly string[] Endings = ["kill $N", "stop $N", "cut-power $N", "cut-power $N loses=lose-sectors"];

    /// <summary>What happens to a node while it is down.</summary>
    private static readonly string[] OfflineChanges =
    [
        Restore, "age $N metadata", "age $N partitions/$T-0", "delete $N .", "delete $N partitions/$T-0",
        "shorten $N partitions/$T-0/*.log@0", "flip $N partitions/$T-0",
        $"configure $N {Flushed}", $"configure $N {Unflushed}",
        "configure $N broker.log.retention-age=7d", "configure $N broker.partition.idle-timeout=1s broker.log.segment-age=1s",
    ];

    private static readonly string[] Actions =
    [
        "alter $T $S", "delete-records $T", "reassign $T $R", "elect", "scrub", "commit $T", "resend *", "mend *",
        "accept-loss *", "flip $U partitions/$T-0 batch=1", "delete-topic $T; topic $T", "topic late$N", "wait 3",
    ];

    private static readonly string[] Workloads = ["events", "state", "accounts ledger=on", "reminders", "group"];

    private static readonly string[] NodeSettings =
    [
        Unflushed, "broker.partition.idle-timeout=1s", "broker.cluster.records-per-snapshot=10",
        "broker.storage.scrub-interval=15s", "broker.log.segment-age=1s",
    ];

    private readonly Random _random;
    private readonly List<string> _steps = [];
    private readonly HashSet<int> _down = [];
    private readonly int[] _nodes;
    private readonly bool _drains, _upgrades, _erases, _rebootsAfterRestore;
    private readonly string? _mistake, _volumeEvent;
    private readonly string[] _topics = ["a", "b", "c"];
    private readonly string[] _faults, _endings, _changes, _actions, _settings, _ways, _shapes;

    private SwarmGenerator(int seed)
    {
        _random = Draws.From(seed);
        _nodes = [.. Enumerable.Range(1, _random.OneOf(1, 1, 3, 3, 3, 3, 3, 3, 3, 5))];
        _faults = [.. LastingFaults.SelectMany(kind => Some(kind, 2 * kind.Length))];
        (_endings, _changes, _actions) = (Some(Endings, 3), Some(OfflineChanges, 7), Some(Actions, 5));
        (_drains, _upgrades, _erases) = (_random.OneIn(3), seed % 5 == 0, seed % 4 == 3);
        _mistake = seed % 5 == 1 ? UndoGenerator.Mistakes[seed % UndoGenerator.Mistakes.Length] : null;
        _rebootsAfterRestore = seed % 2 == 0;
        _volumeEvent = (seed % 5) switch { 2 when _nodes.Length > 1 => LateMount, 4 => Migration, _ => null };
        _volumeEvent = _volumeEvent?.Replace("$N", $"{_nodes[seed / 5 % _nodes.Length]}", StringComparison.Ordinal);
        (_ways, _shapes) = (Some(TopicChoices.Ways, 4), Some(TopicChoices.Shapes.Except(["large", "limit", "oversized"]), 4));

        // The fault budget goes by the nodes' flush policy.
        _settings = Some(TopicChoices.Settings.Keys.Except(["flush", "size", "table"]), 3);
        _settings = [.. _settings, .. Some(["table"], 10)];
    }

    public static Script Generate(int seed) => Script.Of("swarm", seed, new SwarmGenerator(seed).Steps());

    private string[] Some(IEnumerable<string> all, int oneIn) => [.. all.Where(_ => _random.OneIn(oneIn))];

    private string Any(string[] choices, string otherwise = "") => choices.Length > 0 ? _random.OneOf(choices) : otherwise;

    private string ChoiceOf(string subject) => _random.OneOf(TopicChoices.Settings[subject]);

    private List<string> Steps()
    {
        // The previous release has the other default.
        var settings = Some(NodeSettings, 3).Select(setting => _upgrades && setting == Unflushed ? Flushed : setting);
        _steps.Add($"cluster {_nodes.Length} {(_upgrades ? "release=previous" : "")} {string.Join(' ', settings)}");
        _steps.AddRange(Some(Workloads, 20).Select(workload => $"workload {workload} timeout={_random.OneOf(2, 120)}"));
        var reads = _random.OneIn(4) ? "reads=all" : "";
        foreach (var (at, topic) in _topics.Index())
        {
            _steps.Add($"topic {topic} leader={(at % _nodes.Length) + 1} {reads} {string.Join(' ', _settings.Select(ChoiceOf))}");
        }

        if (_erases) _steps.Add($"alter * {TopicChoices.Settings["keys"][^1]}");
        var linked = string.Join(' ', _settings.Except(["table"]).Select(ChoiceOf));

        // A link rightly stops if its source removes markers or tombstones during an outage of the target.
        linked = linked.Replace("delete.retention.ms=1000", "delete.retention.ms=3600000", StringComparison.Ordinal);
        var isLinked = _random.OneIn(10);
        if (isLinked) _steps.Add($"topic linked cluster=other {linked}; link linked");
        _steps.Add("write *; write *");    // the replicas use the shared log from their third flush on
        Write();
        _steps.Add($"wait {_random.OneOf(2, 8)}; snapshot *");
        Write();
        if (_mistake is not null) _steps.Add($"mistake c kind={_mistake}");    // the next check undoes it
        if (_volumeEvent is not null) _steps.Add(_volumeEvent);
        var hasRandomFaults = _random.OneIn(12);
        if (hasRandomFaults && isLinked && _nodes.Length > 1) _steps.Add("reassign linked 1,2,3; wait 5");    // they replace disks
        if (hasRandomFaults) AddRandomFaults();
        for (var episodes = _random.OneOf(1, 1, 2); episodes > 0; episodes--)
        {
            if (_drains) Add("drain $N", _random.OneOf(_nodes));
            if (_faults.Length > 0 && _random.OneIn(2)) AddSteadyFaults();
            else AddOutage();
            if (_drains) _steps.Add("undrain *");
            if (_upgrades) _steps.Add("finalize");
            if (episodes > 1 && _random.OneIn(2)) _steps.Add("check");
        }

        if (_random.OneIn(3)) AddPowerFailure();
        return _steps;
    }

    private void AddPowerFailure()
    {
        var again = _random.OneOf("", $"again={_random.Next(40)}");
        _steps.Add($"fail-power * {_random.Next(60)} {_random.OneOf(PowerGenerator.Losses)} {again}");
        Work();
    }

    private void AddRandomFaults() => _steps.Add($"random-faults 15 {(_random.OneIn(2) ? "data=damage" : "")}; check; snapshot *");

    private void AddSteadyFaults()
    {
        Work();
        _steps.Add($"wait {_random.OneOf(0, 1, 8)}");    // idle replicas quiesce, and may be passivated
        foreach (var node in _random.Shuffled(_nodes).Take(_random.OneOf(1, 1, 2))) Add(Any(_faults), node);
        _steps.Add($"probe via={_ways.Intersect(["retried", "transaction"]).FirstOrDefault("idempotent")}");
        Work();
        _steps.Add("heal *; start *");
    }

    /// <summary>Some or all nodes go down one after another, and come back in any order.</summary>
    private void AddOutage()
    {
        var nodes = _random.Shuffled(_nodes)[..(_random.OneIn(2) ? _nodes.Length : _random.Next(_nodes.Length) + 1)];
        if (_random.OneIn(4)) Add(Any(_faults), _random.OneOf(_nodes));
        foreach (var node in nodes)
        {
            Work();
            Add(Any(_endings, "kill $N"), node);
            if (_upgrades) _steps.Add($"install {node}");
            _down.Add(node);
        }

        // One mistake often repeats on several nodes.
        foreach (var change in _random.Shuffled(_changes).Take(2))
        {
            // On all nodes, a shorter retention would be the operator's decision.
            var victims = nodes.Where(node => node < _nodes.Length || !change.Contains("retention", StringComparison.Ordinal));
            var steps = change == Restore && _rebootsAfterRestore ? $"{change}; reboot $N" : change;
            foreach (var node in _random.Shuffled(victims).Take(_random.OneOf(1, 1, 2))) Add(steps, node);
        }

        foreach (var node in _random.Shuffled(nodes))
        {
            Work();
            _steps.Add($"start {node}; wait {_random.OneOf(0, 2, 16)}");
            _down.Remove(node);
        }

        Work();
    }

    private void Work()
    {
        if (_down.Count == _nodes.Length || (2 * _down.Count > _nodes.Length && !_random.OneIn(4))) return;
        foreach (var action in _random.Shuffled(Some(_actions, 2))) Add(action, _random.OneOf(_nodes));
        if (_erases && _random.OneIn(2)) _steps.Add($"erase * key=k{_random.Next(5)}");
        Write();
    }

    private void Write() =>
        _steps.Add($"write * via={Any(_ways, "retried")} shape={Any(_shapes, "old")} codec={_random.OneOf(TopicChoices.Codecs)}");

    private void Add(string step, int node) => _steps.Add(new System.Text.StringBuilder(step)
        .Replace("$N", $"{node}").Replace("$P", $"{(node % _nodes.Length) + 1}").Replace("$T", _random.OneOf(_topics))
        .Replace("$S", ChoiceOf(Any(_settings, "retention"))).Replace("$R", string.Join(',', _random.Shuffled(_nodes).Take(3)))
        .Replace("$U", string.Join(',', _nodes.Except(_down))).ToString());
}
