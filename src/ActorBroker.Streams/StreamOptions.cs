namespace ActorBroker.Streams;

/// <summary>How one process runs a <see cref="Topology"/>.</summary>
public sealed record StreamOptions
{
    /// <summary>From one commit to the next. With <see cref="Topology.ExactlyOnce"/>, others see results that much later.</summary>
    public TimeSpan CommitInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>A name that this process keeps over restarts, and no other one has. In reports it is known by it. When another one starts with the same, this one ends with a <see cref="Client.ProducerFencedException"/>.</summary>
    public string? InstanceId { get; init; }

    /// <summary>How long a transaction may take: longer than the processing of one record and a commit.</summary>
    public TimeSpan TransactionTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>An operator that has one record for so long is given up: the run ends with a <see cref="StreamException"/>, and others get its partitions. Once the run is asked to stop, five seconds at most.</summary>
    public TimeSpan OperatorTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Where stores are kept: in RocksDB, with no more in memory than is used, and a process that starts again reads only what has changed since. A folder of this process' own. Null: in memory.</summary>
    public string? StateFolder { get; init; }

    /// <summary>Memory for keys of the <see cref="StateFolder"/> that are in use, which its stores share: about 100 bytes for each, and its own and those of its value.</summary>
    public long StateCacheBytes { get; init; } = State.StateFolder.KeyCacheBytesDefault;

    /// <summary>Keeps the state of partitions that others have up to date here, too: if one of them dies, this process goes on in seconds, however much there is. It takes the space of all partitions.</summary>
    public bool IsStandby { get; init; }

    /// <summary>Answers questions for the tables while it runs. Null: nobody can ask here.</summary>
    public StreamStores? Stores { get; init; }

    /// <summary>Names a process that has no name.</summary>
    internal Func<Guid> NewId { get; init; } = Guid.NewGuid;

    /// <summary>How often records are deleted that were sent to another key, and read there.</summary>
    internal TimeSpan SweepInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>For all that takes time here. What happened when is told by the events.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;
}
