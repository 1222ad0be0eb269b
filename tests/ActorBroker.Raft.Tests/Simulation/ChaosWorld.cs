namespace ActorBroker.Raft.Tests.Simulation;

/// <summary>A deterministic simulation of a Raft group in virtual time, driven by one seed.</summary>
internal sealed class ChaosWorld : World
{
    /// <summary>The length of a tick, in units of virtual time.</summary>
    public const int Tick = 100;

    private readonly PriorityQueue<Action, (long At, long Number)> _events = new();
    private readonly Queue<string> _trace = new();
    private readonly Chaos _chaos;
    private readonly List<SimNode> _nodes;
    private readonly bool _hasSteadyClocks;
    private long _eventCount;
    private bool _haveFaultsEnded;

    public ChaosWorld(int seed, HarnessFault harnessFault = HarnessFault.None, bool isTracing = false)
    {
        (Random, ExtraRandom, StateLossRandom) = (new Random(seed), new Random(~seed), new Random(seed ^ 0x5555));
        (HarnessFault, IsTracing) = (harnessFault, isTracing);
        Network = new Network(this)
        {
            Loss = Random.Next(3) == 0 ? 0 : Random.NextDouble() * 0.15,
            Duplication = Random.Next(2) == 0 ? 0 : Random.NextDouble() * 0.1,
            Slowness = Random.Next(2) == 0 ? 0 : Random.NextDouble() * 0.05,
            DelayMax = Random.Next(5, 150),
        };
        FlushesAtOnce = Random.Next(3) == 0;
        Options = new RaftOptions
        {
            ElectionTicksMax = Random.Next(13, 25),
            HeartbeatTicks = Random.Next(1, 5),
            AppendsInFlightMax = Random.Next(1, 6),
            BytesInFlightMax = Random.Next(100, 2000),
            CatchUpRecordsMax = Random.Next(0, 10),
        };
        var voters = Enumerable.Range(1, Random.Next(1, 6)).Select(node => new ReplicaId(node)).ToArray();
        var learners = Enumerable.Range(voters.Length + 1, Random.Next(0, 3)).Select(node => new ReplicaId(node)).ToArray();
        var nonMembers = Enumerable.Range(voters.Length + learners.Length + 1, Random.Next(0, 3)).Select(node => new ReplicaId(node));
        var membership = new Membership(voters, learners);
        Nodes = _nodes = [.. voters.Concat(learners).Concat(nonMembers).Select(id => new SimNode(this, id, membership))];
        _hasSteadyClocks = Random.Next(3) > 0;
        if (ExtraRandom.Next(3) == 0)
        {
            var appointed = HardState.Appointed(membership, epoch: 1, voters[ExtraRandom.Next(voters.Length)]);
            _nodes.FindAll(node => membership.Contains(node.Id)).ForEach(node => node.Appoint(appointed));
        }

        AcknowledgesUnflushed = ExtraRandom.Next(3) == 0;
        Options = Options with { QuiesceAfterTicks = ExtraRandom.Next(2) == 0 ? 0 : ExtraRandom.Next(1, 20) };
        Links = new Links(this);
        _chaos = new Chaos(this);
    }

    public override Random Random { get; }

    /// <summary>A second random source for optional features and faults, so that drawing them does not change the numbers that a seed
    /// yields from the main source.</summary>
    public Random ExtraRandom { get; }

    /// <summary>The random source for replicas that lose their log and state.</summary>
    public Random StateLossRandom { get; }

    public override bool FlushesAtOnce { get; }

    public override bool AcknowledgesUnflushed { get; }

    public override int ReadMax => _haveFaultsEnded ? 500 : Random.Next(0, 6);

    public override bool ReadsLater => Random.Next(4) == 0;

    public override bool FollowsLogStart => Random.Next(2) == 0;

    /// <summary>Whether leases hold: all nodes tick at the same rate, and no replica is told that its leader is down.</summary>
    public override bool HasSteadyClocks => _hasSteadyClocks && !ReportsDownLeaders;

    /// <summary>Replicas are told that their leader is down: soon after it has crashed, and sometimes while it runs.</summary>
    public bool ReportsDownLeaders { get; init; }

    public override bool FailsToReset => !_haveFaultsEnded && Random.Next(5) == 0;

    public ControlStorage Controls { get; init; }

    public Network Network { get; }

    public Links Links { get; }

    public long Now { get; private set; }

    public override bool HaveFaultsEnded => _haveFaultsEnded;

    public string TraceText => string.Join('\n', _trace);

    public override bool DiesNow() => !_haveFaultsEnded && Random.Next(3000) == 0;

    public override bool DiesBetweenStores() => Controls != ControlStorage.Log && !_haveFaultsEnded && Random.Next(30) == 0;

    public override bool StoresControlInHardState(ReplicaId replica) =>
        Controls == ControlStorage.HardState || (Controls == ControlStorage.Upgrading && Steps > 700 * replica.Node);

    public override Random RandomFor(ReplicaId replica) => new(Random.Next());

    public override void Send(RaftMessage message, SimEntry[] entries) => Network.Send(message, entries);

    public void At(long time, Action action) => _events.Enqueue(action, (time, _eventCount++));

    public override void After(int delay, SimNode node, Action<SimNode> action)
    {
        var generation = node.Generation;
        At(Now + delay, () =>
        {
            if (node.IsAlive && node.Generation == generation)
            {
                action(node);
            }
        });
    }

    public void StartNode(SimNode node)
    {
        if (!node.IsAlive && !node.IsLost)
        {
            node.Start();
            Trace($"{node.Id} starts, log {node.Log.Start}..{node.Log.End}, commit {node.Core.Commit}");
            TickLater(node, Random.Next(1, Tick + 1));
            if (Options.QuiesceAfterTicks > 0) Links.Introduce(node);
        }
    }

    /// <summary>Replaces a node's disk. It restarts as a new incarnation, which is not yet a member.</summary>
    public void LoseDisk(SimNode node)
    {
        node.LoseDisk();
        var next = new SimNode(this, node.Id with { Incarnation = node.Id.Incarnation + 1 }, _nodes[0].KnownMembership);
        _nodes.Add(next);
        StartNode(next);
    }

    /// <summary>Injects faults for a number of steps, then heals everything and checks that the group recovers.</summary>
    public void Run(int steps)
    {
        foreach (var node in Nodes)
        {
            StartNode(node);
        }

        _chaos.Begin();
        if (Options.QuiesceAfterTicks > 0) Links.Begin();
        while (Steps < steps)
        {
            RunNext();
        }

        _haveFaultsEnded = true;
        Network.BecomeReliable();
        foreach (var node in Nodes)
        {
            StartNode(node);
        }

        if (IsStuck)
        {
            return;
        }

        Recover();
        if (Options.QuiesceAfterTicks > 0 && !Nodes.Any(node => node.IsLost && Leader!.Core.Membership.Membership.Contains(node.Id)))
        {
            AwaitQuiescence();
            CrashQuiescedLeader();
            Recover();
        }
    }

    /// <summary>Checks that the idle group quiesces and then sends no messages.</summary>
    private void AwaitQuiescence()
    {
        Advance(ticks: 40);    // until even the slowest earlier messages have arrived

        RunUntil(
            () => Leader is { } leader
                && Nodes.All(node => !node.IsAlive || !leader.Core.Membership.Membership.Contains(node.Id) || node.Core.IsQuiesced),
            ticks: 100,
            "members do not quiesce");
        Count("Quiet");
        var sent = Counts.GetValueOrDefault(nameof(Raft.Send));
        Advance(ticks: 50);
        // A removed replica that is unaware of its removal keeps requesting pre-votes.
        var hasPreCandidate = Nodes.Any(node => node.IsAlive && node.Core.Role == RaftRole.PreCandidate);
        if (!hasPreCandidate && Counts.GetValueOrDefault(nameof(Raft.Send)) != sent)
        {
            throw new GuaranteeViolatedException("a quiesced group sends");
        }
    }

    /// <summary>Crashes the quiesced leader. The others must notice, and elect a new one if they have a majority.</summary>
    private void CrashQuiescedLeader()
    {
        var (leader, voters) = (Leader!, Leader!.Core.Membership.Membership.Voters);
        leader.Crash();
        if (voters.Count(voter => Find(voter) is { IsAlive: true, MayLackTail: false }) >= Quorum.Of(voters.Length))
        {
            RunUntil(() => Leader is not null, ticks: 150, "no failover from a quiesced leader");
            Count("LostQuietLeader");
        }

        StartNode(leader);
    }

    private SimNode? Leader => _nodes.Find(node => node.Leads && node.Core.Epoch == Checker.LastElectedEpoch);

    /// <summary>Whether some node's membership can no longer elect a leader: a voter's disk is lost, and the voters with intact logs are no
    /// majority. That node may be the only one that the others would vote for.</summary>
    private bool IsStuck => _nodes.Exists(node => node.IsAlive
        && node.Core.Membership.Membership is var membership
        && membership.Voters.Any(voter => Find(voter)!.IsLost)
        && membership.Voters.Count(voter => Find(voter) is { IsLost: false, MayLackTail: false }) < Quorum.Of(membership.Voters.Length));

    /// <summary>Checks liveness: a leader is elected soon, and then every member commits a new proposal and all earlier entries.</summary>
    private void Recover()
    {
        SimNode? leader = null;
        RunUntil(() => (leader = Leader) is not null, ticks: 150, "no leader");
        var before = Checker.ProposalsCommitted;
        var isProposed = false;
        RunUntil(() =>
        {
            leader = Leader;
            if (leader is null)
            {
                return false;
            }

            if (!isProposed || leader.Core.LogEnd == leader.Core.Commit && Checker.ProposalsCommitted == before)
            {
                leader.Propose(1);
                isProposed = true;
            }

            return Checker.ProposalsCommitted > before && Nodes.All(node =>
                node.IsLost || !leader.Core.Membership.Membership.Contains(node.Id)
                || (node.Core.Commit == leader.Core.LogEnd && node.Core.Membership.Membership.Equals(leader.Core.Membership.Membership)));
        }, ticks: 250 + (2 * Checker.LastElectedEpoch), "members do not agree");    // a lagging follower gets only one epoch per append
    }

    private void RunUntil(Func<bool> isDone, int ticks, string failure)
    {
        var deadline = Now + (ticks * Tick);
        while (!isDone())
        {
            if (Now > deadline)
            {
                throw new GuaranteeViolatedException($"liveness: {failure} after {ticks} ticks without faults");
            }

            RunNext();
        }
    }

    private void Advance(int ticks)
    {
        for (var end = Now + (ticks * Tick); Now < end;)
        {
            RunNext();
        }
    }

    private void RunNext()
    {
        var hasEvent = _events.TryDequeue(out var action, out var priority);
        if (!hasEvent) throw new InvalidOperationException("The event queue is empty.");
        Now = priority.At;
        action!();
    }

    private void TickLater(SimNode node, int delay) => After(delay, node, ticking =>
    {
        ticking.Tick();
        if (!ticking.IsAlive) return;
        if (_hasSteadyClocks || _haveFaultsEnded) TickLater(ticking, Tick);
        else TickLater(ticking, Random.Next(20) == 0 ? Random.Next(1, 4000) : Random.Next(Tick / 4, Tick * 2));
    });

    protected override void Note(string line)
    {
        _trace.Enqueue($"{Now} {line}");
        if (_trace.Count > 60) _trace.Dequeue();
    }
}
