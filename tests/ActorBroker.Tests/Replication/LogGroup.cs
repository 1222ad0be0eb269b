using System.Diagnostics.CodeAnalysis;
using ActorBroker.Cluster;
using ActorBroker.Kafka.Wire;
using ActorBroker.Log;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage.Disposal;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Replication;

/// <summary>Replicas of one log on in-memory disks. <see cref="Run"/> executes their effects in order, on the test's thread.</summary>
internal sealed class LogGroup : IDisposable
{
    private readonly Queue<(LogReplica Replica, Action Act)> _work = new();

    public LogGroup(int voters)
    {
        var initialMembers = HardState.New(new Raft.Membership(Enumerable.Range(1, voters).Select(node => new ReplicaId(node))));
        Replicas = [.. Enumerable.Range(1, voters).Select(node => new LogReplica(this, new ReplicaId(node), initialMembers))];
    }

    public List<LogReplica> Replicas { get; }

    public bool StoresControlInHardState { get; set; }

    /// <summary>Transforms the bytes of appends in transit.</summary>
    public Func<byte[], byte[]> Wire { get; set; } = bytes => bytes;

    public LogReplica this[int node] => Replicas.Single(replica => replica.Id.Node == node);

    public LogReplica Add(int node, int of)
    {
        var replica = new LogReplica(this, new ReplicaId(node), HardState.New(this[of].Log.Membership));
        Replicas.Add(replica);
        return replica;
    }

    public void Do(LogReplica replica, Action act) => _work.Enqueue((replica, act));

    /// <summary>Runs until no replica has work left.</summary>
    public void Run()
    {
        while (_work.TryDequeue(out var next))
        {
            next.Act();
        }
    }

    public void Tick(int times)
    {
        for (; times > 0; times--)
        {
            foreach (var replica in Replicas)
            {
                replica.Log.Tick();
                Run();
            }
        }
    }

    public void Elect(int node)
    {
        this[node].Log.Campaign();
        Run();
        Assert.True(this[node].Log.IsLeader);
    }

    public void Dispose() => Replicas.ForEach(replica => replica.Dispose());
}

internal sealed class LogReplica : IReplicatedLogHost, IDisposable
{
    private readonly LogGroup _group;
    private HardState _stored;

    public LogReplica(LogGroup group, ReplicaId id, HardState state)
    {
        (_group, Id, _stored) = (group, id, state);
        Restart();
    }

    public ReplicaId Id { get; }

    public MemoryDisk Disk { get; } = new();

    public PartitionLog Partition { get; private set; }

    public ReplicatedLog Log { get; private set; }

    public bool IsCutOff { get; set; }

    public (long Start, long HighWatermark, long End) Offsets =>
        (Partition.Offsets.Start.Value, Partition.Offsets.HighWatermark.Value, Partition.Offsets.End.Value);

    /// <summary>The batches as they are stored.</summary>
    public byte[] Bytes
    {
        get
        {
            using var batches = Partition.Read(Partition.Offsets.Start, Partition.Offsets.End, int.MaxValue, firstBatchWhole: true).Batches;
            return batches?.Bytes.ToArray() ?? [];
        }
    }

    bool IReplicatedLogHost.StoresControlInHardState => _group.StoresControlInHardState;

    /// <summary>Recovers as after a process crash.</summary>
    [MemberNotNull(nameof(Partition), nameof(Log))]
    public void Restart()
    {
        var written = ReplicaState.Of(Guid.Empty, 0, _stored);
        var read = (ReplicaState)StateSerializer.Read(StateSerializer.ManifestOf(written), StateSerializer.Write(written));
        Partition?.Dispose();
        Partition = PartitionLog.Open(Disk, "log", LogSettings.Default, TimeProvider.System);
        Log = new ReplicatedLog(
            Id, new RaftOptions(), read.ToHardState(), Partition, LogEpochs.Of(Partition), this, TimeProvider.System, new Random(Id.Node));
    }

    /// <summary>Appends a batch with the given number of records.</summary>
    public long Propose(int records)
    {
        var batch = new BatchWriter();
        for (var record = 0; record < records; record++)
        {
            batch.Add(1, NullableBytes.Null, BitConverter.GetBytes(record));
        }

        var offset = Log.Propose(batch.ToArray());
        _group.Run();
        return offset;
    }

    public void Change(ChangeKind kind, ReplicaId replica)
    {
        Assert.Equal(ChangeOutcome.Accepted, Log.Change(new MembershipChange(kind, replica)));
        _group.Run();
    }

    public void Dispose() => Partition.Dispose();

    void IReplicatedLogHost.Persist(HardState state)
    {
        _stored = state;
        _group.Do(this, Log.Persisted);
    }

    void IReplicatedLogHost.Send(RaftMessage message, BatchLease? records)
    {
        var bytes = records?.Bytes.ToArray() ?? [];
        records?.Dispose();
        if (!IsCutOff && _group.Replicas.Find(replica => replica.Id == message.To) is { IsCutOff: false } to)
        {
            using var writer = new WireWriter();
            RaftCoding.Write(writer, Guid.Empty, message);
            var reader = new WireReader(writer.ToArray());
            Deliver(to, RaftCoding.Read(ref reader).Message, _group.Wire(bytes));
        }
    }

    void IReplicatedLogHost.Flush(FlushTicket ticket) => _group.Do(this, () =>
    {
        ticket.Run();
        Log.Flushed(ticket);
    });

    void IReplicatedLogHost.Committed(long end) => Assert.Equal(end, Partition.Offsets.HighWatermark.Value);

    void IReplicatedLogHost.RoleChanged(RaftRole role, int epoch, ReplicaId? leader)
    {
    }

    void IReplicatedLogHost.ResetLog(ReplicaId leader, long startOffset, int epochBefore) => _group.Do(this, () =>
    {
        Partition.StartOver(new Offset(startOffset), new LeaderEpoch(epochBefore));
        Log.WasReset();
    });

    public void Truncate(PartitionLog log, Offset end, Removal reason) => log.TruncateTo(end);

    void IReplicatedLogHost.SafetyViolated(string what) => Assert.Fail(what);

    private void Deliver(LogReplica to, RaftMessage message, byte[] bytes) => _group.Do(to, () =>
    {
        if (to.Log.IsBusy)
        {
            Deliver(to, message, bytes);    // its pending state write must complete first
        }
        else
        {
            to.Log.Step(message, bytes);
        }
    });
}
